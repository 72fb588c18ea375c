import type { ChangeRecord, Wording } from '@/lib/contract'
import { isApplicationResource } from '@/lib/core/cluster/resourceLabel'
import type { EarlierSubject } from '../../../interfaces/alerts'
import { int, text } from '../../engine/columns'
import type { Statements } from '../../engine/statements'

/** Up to release 1.6, alerts had recorded text in their sentences. These move to a table of their own (ADR 0170). */

export type Texts = Record<string, string>

export interface OldState {
  details?: Texts
  changes?: { recent: ChangeRecord[]; counts?: unknown } | null
  labels?: Texts
}

export const oldAlertColumns = {
  id: text,
  rule: text,
  phase: text,
  activeMs: int,
  evaluatedMs: int,
  clusterId: int,
  cluster: text("coalesce((SELECT name FROM cluster WHERE cluster.id = alert.cluster_id), '')"),
  labels: text,
  summary: text,
  annotations: text,
  groupKey: text,
  state: text,
}

/** Returns what the texts of an alert can quote, or null if they have no recorded text. */
export function subjectOf(labels: Texts, details: Texts, changeId: string | undefined): EarlierSubject | null {
  const { key, summary, gains, message, field } = details
  const { root, namespace, name, kind = labels.object_kind } = labels
  if (summary !== undefined || (key !== undefined && changeId !== undefined))
    return { quotes: gains === undefined ? 'change' : 'gains', changeId, key }
  if (root !== undefined) return { quotes: 'application', root }
  if (message !== undefined && kind !== undefined) return { quotes: 'error', key, namespace, name }
  return field === undefined ? null : { quotes: 'field', namespace, name }
}

/** An earlier text of an alert can be about another change than its last one, and about another key. */
export function earlierSubjectOf(last: EarlierSubject, labels: Texts, changeId?: string): EarlierSubject {
  if (last.quotes !== 'change' && last.quotes !== 'gains') return last
  const { resource = `${labels.kind}s`.toLowerCase(), namespace, name } = labels
  const object = `/${resource.split('.')[0]}/${namespace === undefined ? '' : `${namespace}/`}${name}`
  const isOneKey = labels.key !== undefined || labels.revision !== undefined || last.key?.endsWith(object)
  const key = isOneKey || (changeId && changeId === last.changeId) ? last.key : undefined
  return { quotes: last.quotes, changeId, key }
}

/** Returns the last part of the key, if a profile can have taken this name from the value. Vault's names are fixed words. */
export function nameInKeyOf({ key = '', resource = null }: { key?: string; resource?: string | null }, name?: string) {
  if (name === undefined || !isApplicationResource(resource) || resource?.startsWith('vault/')) return null
  const parts = key.split(/[./]/)
  return name.split(/[./]/).every((part) => parts.includes(part)) ? null : (key.split('/').findLast(Boolean) ?? '/')
}

/** What an alert says if its text is hidden. The labels of a rule that counts may name no object, so `quotedKey` does. */
export function plainSummaryOf(cluster: string, rule: string, labels: Texts, quotedKey?: string): string {
  const { application, namespace, name, key = quotedKey } = labels
  const object = application ?? (name === undefined ? key : [namespace, name].filter(Boolean).join('/'))
  return [cluster, rule, object].filter(Boolean).join(': ')
}

/** Returns a function that stores a text of this alert once, and returns the wording that refers to it. */
export function textMover(statements: Statements, alertId: string, sinceMs: number, isWithheld = false) {
  const insert = statements.insert('earlier_text', 'alert_id, at_ms, subject, text')
  const ids = new Map<string, number>()
  return (text: string, subject: EarlierSubject, atMs: number, otherwise: string): Wording => {
    const id =
      ids.get(text) ?? Number(insert.run(alertId, atMs, JSON.stringify({ ...subject, sinceMs }), text).lastInsertRowid)
    ids.set(text, id)
    return [{ source: { type: 'earlier', id, isWithheld }, field: 'text', otherwise }]
  }
}

const ownAnnotation = /^(change_(ids?|at|at_source|author|count)|end_reason|removed_members|run|reminders|problem)$/

/** Replaces each text that a template has filled with `move(text, otherwise)`. */
export function withMovedTexts(
  texts: { summary: string; annotations: Texts },
  summary: string,
  move: (text: string, otherwise: string) => Wording | undefined,
) {
  const annotations = { ...texts.annotations }
  const wordings: Record<string, Wording | undefined> = {}
  for (const [name, text] of Object.entries({ ...annotations, summary: texts.summary })) {
    if (ownAnnotation.test(name)) continue
    const otherwise = name === 'summary' ? summary : 'The details are not available.'
    wordings[name] = move(text, otherwise)
    if (name in annotations) annotations[name] = otherwise
  }
  return { summary, annotations, wordings }
}

/**
 * Releases up to 1.5 stored changes only as annotations. They have no time for any change but the newest, so the others
 * get the start of their alert.
 */
export function recordsIn(annotations: Texts, activeMs: number): ChangeRecord[] {
  const { change_id: id = '', change_at: at, change_at_source: atSource = '', change_author: author = '' } = annotations
  if (at === undefined) return []
  const number = Number(annotations.change_count) || 1
  const ids = annotations.change_ids?.split(' ').slice(0, -1) ?? []
  return [
    ...ids.map((id, index) => ({
      id,
      number: number - ids.length + index,
      atMs: activeMs,
      atSource: 'bound',
      author: '',
    })),
    { id, number, atMs: Date.parse(at) || activeMs, atSource, author },
  ]
}

/** A record has no key that would show whether its name was taken from a value. */
export function withoutName(record: ChangeRecord): ChangeRecord {
  const { name, ...labels } = record.labels ?? {}
  const isOfKubernetes = labels.namespace !== undefined || (labels.resource && !isApplicationResource(labels.resource))
  return name === undefined || isOfKubernetes ? record : { ...record, labels }
}
