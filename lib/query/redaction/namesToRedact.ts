import { escapeRegExp } from '../../applications/keyPattern'
import { engineAnnotation } from '../../contract'
import { groupBy } from '../../core/groupBy'
import { kindLabelOfResource } from '../../format/kindLabel'
import type { AcknowledgeableAlert } from '../../store'
import type { NotifiedCopy } from '../../store/interfaces/purge'
import type { NamedKey } from '../../store/interfaces/redaction'
import { asWord, redactedName } from './leadersToRedact'
import type { Masker } from './masker'

/** Removes the object names that a profile took from redacted fields from the texts of an alert (ADR 0003). */
export interface AlertNameMask {
  /** `field` is `summary`, or the name of a label or an annotation. */
  text(field: string, text: string): string
  /** Whether the name identifies the alert or its group. */
  readonly isIdentity: boolean
}

interface Rename {
  readonly kind: string
  readonly before: string
  readonly after: string
}

interface EarlierTexts {
  /** The summaries of the alert's transitions. */
  readonly transitions?: readonly { readonly summary: string; readonly atMs: number }[]
  readonly copies?: readonly NotifiedCopy[]
}

/** These come from the key or the engine, and can equal a name only by chance. */
const ownLabels = ['alertname', 'severity', 'cluster', 'key', 'resource', 'manager', 'author', 'revision', 'op']

/** Returns each text of a copy together with its field. */
export function fieldsOfCopy({ summary, labels, annotations, brief, earlierChanges = [] }: NotifiedCopy) {
  const { impact = '', next = '' } = brief ?? {}
  return [{ summary, impact, next }, labels, annotations, ...earlierChanges.flatMap(fieldsOfChange)].flatMap((fields) =>
    Object.entries(fields ?? {}),
  )
}

const fieldsOfChange = ({ summary = '', labels, annotations }: NonNullable<NotifiedCopy['earlierChanges']>[number]) => [
  { summary },
  labels,
  annotations,
]

/** Returns null if no text names an object whose name is redacted. */
export async function namesToRedact(
  masker: Masker,
  alert: AcknowledgeableAlert,
  { transitions = [], copies = [] }: EarlierTexts,
): Promise<AlertNameMask | null> {
  const { namedObject, labels, evaluatedMs } = alert
  if (!masker.hasOwnRules || namedObject === undefined) return null
  const objects: NamedKey[] = [namedObject, ...copies.flatMap(objectsOfCopy)]
  const earlier = [
    ...transitions.map(({ summary }) => summary),
    ...copies.flatMap(fieldsOfCopy).map(([, text]) => text),
  ]
  const otherTexts = earlier.filter((text) => text !== alert.summary).join('\n')
  // An alert that is not grouped by name can have been about any other object before.
  if (labels.name === undefined && otherTexts !== '') {
    const stored = await masker.namesFromValues(evaluatedMs)
    objects.push(...stored.filter(({ name }) => name !== null && otherTexts.includes(name)))
  }
  const renames: Rename[] = []
  for (const object of objects) {
    const after = await masker.renameOf(object)
    if (after !== null)
      renames.push({ kind: kindLabelOfResource(object.resource ?? ''), before: `${object.name}`, after })
  }
  if (renames.length === 0) return null

  const own = renames.filter(({ before }) => before === namedObject.name).slice(0, 1)
  const ownTexts = new Set([alert.summary, ...Object.values(labels), ...Object.values(alert.annotations)])
  function text(field: string, text: string): string {
    if (ownLabels.includes(field) || engineAnnotation.test(field)) return text
    const quoted = ownTexts.has(text) ? own : renames
    // A name can be an ordinary word or a number, so the new name is inserted only where it is certain to be one.
    if (quoted.some(({ before }) => before === text)) return replaced(text, quoted)
    const isDefault =
      field === 'summary' && alert.annotations.summary === undefined && text.includes(`: ${alert.rule}: `)
    if (!isDefault) return replaced(text, quoted.map(asRedacted))
    const asLabel = labels.name === undefined ? [] : own.map(asRedacted)
    return replaced(text, [...quoted.map(withKind), ...asLabel])
  }
  return { text, isIdentity: Object.entries(labels).some(([label, value]) => text(label, value) !== value) }
}

const asRedacted = ({ before }: Rename) => ({ before, after: redactedName })
/** The default summary names an object after its kind. */
const withKind = ({ kind, before, after }: Rename) => ({ before: `${kind} ${before}`, after: `${kind} ${after}` })

const objectsOfCopy = ({ earlierChanges = [] }: NotifiedCopy): NamedKey[] =>
  earlierChanges.map(({ labels: { key = '', resource = null, name = null } }) => ({
    key: Buffer.from(key),
    resource,
    name,
  }))

function replaced(text: string, renames: readonly Pick<Rename, 'before' | 'after'>[]): string {
  if (renames.length === 0) return text
  const byName = groupBy(renames, ({ before }) => before)
  const names = [...byName.keys()].sort((a, b) => b.length - a.length).map(escapeRegExp)
  return text.replace(new RegExp(asWord(names.join('|')), 'gu'), (name) => {
    const [first, ...others] = new Set(byName.get(name)?.map(({ after }) => after))
    // Several objects can have had this name.
    return first === undefined || others.length > 0 ? redactedName : first
  })
}

export const withMaskedFields = (
  fields: Readonly<Record<string, string>>,
  { text }: AlertNameMask,
): Record<string, string> =>
  Object.fromEntries(Object.entries(fields).map(([field, value]) => [field, text(field, value)]))

export function withMaskedNames(alert: AcknowledgeableAlert, mask: AlertNameMask | null): AcknowledgeableAlert {
  if (mask === null) return alert
  const { summary, labels, annotations } = alert
  return {
    ...alert,
    summary: mask.text('summary', summary),
    labels: withMaskedFields(labels, mask),
    annotations: withMaskedFields(annotations, mask),
    shownGroupKey: Object.entries(labels).reduce(
      (key, [label, value]) =>
        key.replaceAll(JSON.stringify([label, value]), () => JSON.stringify([label, mask.text(label, value)])),
      alert.groupKey,
    ),
  }
}
