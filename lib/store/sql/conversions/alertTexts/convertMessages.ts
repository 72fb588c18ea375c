import type { ChangeRecord } from '@/lib/contract'
import { int, text } from '../../engine/columns'
import type { Statements } from '../../engine/statements'
import type { Conversion } from '../conversion'
import { unlessCorrupt } from '../unlessCorrupt'
import {
  earlierSubjectOf,
  nameInKeyOf,
  type OldState,
  oldAlertColumns,
  plainSummaryOf,
  recordsIn,
  subjectOf,
  type Texts,
  textMover,
  withMovedTexts,
  withoutName,
} from './oldAlert'
import { type OldCopy, type OldGroup, withStatements } from './oldGroup'

const rowsPerStep = 20

interface OldMessage {
  reason: string
  alerts?: OldCopy[]
  groupLabels: Texts
  withholdsValues?: boolean
}

/** Moves the texts of the alerts' copies in groups and in the outbox. A converted copy has a `clusterId`. */
export const convertMessages: Conversion = {
  subject: 'the notifications',
  tables: 'coordinator',
  *steps(statements) {
    const groups = statements.select({ channelId: text, groupKey: text }).from('notify_group').all()
    const ids = statements.select(int('id')).from('notification').all()
    const work = [
      ...groups.map((group) => () => convertGroup(statements, group.channelId, group.groupKey)),
      ...ids.map((id) => () => convertMessage(statements, id)),
    ]
    for (const [at, convert] of work.entries()) {
      convert()
      if (at % rowsPerStep === rowsPerStep - 1) yield at / work.length
    }
  },
}

function convertGroup(statements: Statements, ...key: [channelId: string, groupKey: string]): void {
  const here = 'channel_id = ? AND group_key = ?'
  const stored = statements
    .select(text('document'))
    .from(`notify_group WHERE ${here}`)
    .get(...key)
  const group = unlessCorrupt(() => withStatements(JSON.parse(stored ?? '') as OldGroup))
  if (group === undefined) return
  const members = group.members.map((member) => {
    if (member.alert.clusterId !== undefined) return member
    const { copy, isQuoting } = convertCopy(statements, member.alert, false)
    // A resolution then gets the alert's own summary.
    const told = member.told && isQuoting ? { ...member.told, summary: undefined } : member.told
    const changes = member.changes ?? changesOf(copy, member.told)
    return { ...member, told, alert: copy, changes: changes && { ...changes, recent: changes.recent.map(withoutName) } }
  })
  statements
    .run(`UPDATE notify_group SET document = ? WHERE ${here}`)
    .run(JSON.stringify({ ...group, members }), ...key)
}

/** Releases up to 1.5 stored the changes of a member only as annotations, and how many of them were sent. */
function changesOf({ change, annotations, activeMs, startsMs }: OldCopy, told: { changes?: number } | null) {
  if (change === undefined) return undefined
  const unsent = Math.max(0, change.number - (told ? (told.changes ?? 1) : 0))
  return { through: change.number, recent: recordsIn(annotations, activeMs ?? startsMs), total: change.number, unsent }
}

function convertMessage(statements: Statements, id: number): void {
  const row = statements.select({ document: text, endedMs: int.orNull }).from('notification WHERE id = ?').get(id)
  const { withholdsValues = false, ...message }: Partial<OldMessage> =
    unlessCorrupt(() => JSON.parse(row?.document ?? '')) ?? {}
  if (row?.endedMs !== null) {
    // Only the reason of a finished message is read again.
    const reduced = JSON.stringify({ reason: message.reason })
    statements.run("UPDATE notification SET document = ?, group_key = '' WHERE id = ?").run(reduced, id)
  } else if (message.alerts?.some(({ clusterId }) => clusterId === undefined)) {
    const alerts = message.alerts.map((copy) => convertCopy(statements, copy, withholdsValues).copy)
    const groupLabels = { ...message.groupLabels, ...(message.groupLabels?.name && { name: alerts[0]?.labels.name }) }
    statements
      .run('UPDATE notification SET document = ? WHERE id = ?')
      .run(JSON.stringify({ ...message, groupLabels, alerts }), id)
  }
}

function convertCopy(statements: Statements, old: OldCopy, isWithheld: boolean): { copy: OldCopy; isQuoting: boolean } {
  const { quotedSummary, quotedError, ...rest } = withChangeFields(old, old.startsMs)
  const alert = statements.select(oldAlertColumns).from('alert WHERE id = ?').get(old.id)
  const { details = {} } = unlessCorrupt((): OldState | null => JSON.parse(alert?.state ?? '')) ?? {}
  const copy = { ...rest, clusterId: alert?.clusterId ?? 0 }
  const subject = subjectOf(old.labels, details, details.changeId ?? copy.changeId)
  // Nothing can decide on the texts of an alert that was deleted with its cluster.
  const isOrphan = alert === undefined && Boolean(quotedSummary || quotedError || copy.changeId || old.labels.root)
  if (subject === null && !isOrphan) return { copy, isQuoting: false }

  const name = nameInKeyOf(details, old.labels.name)
  const labels = name === null ? old.labels : { ...old.labels, name }
  const move = textMover(statements, old.id, old.activeMs ?? old.startsMs, isWithheld)
  const earlier = subject && alert && earlierSubjectOf(subject, old.labels, copy.changeId)
  const texts = withMovedTexts(old, plainSummaryOf(old.cluster, old.rule, labels, earlier?.key), (text, otherwise) =>
    earlier ? move(text, earlier, old.evaluatedMs ?? old.startsMs, otherwise) : undefined,
  )
  // The message gets its explanation, its operation and its other changes when it is sent.
  const earlierChanges = old.earlierChanges?.map((entry) => {
    const { changeId, change } = withChangeFields(entry, old.startsMs)
    const { omitted } = entry.labels
    const summary = `${old.cluster}: a change by ${change?.author || 'an unknown author'}, which History lists`
    return omitted ? entry : { summary, labels: {}, annotations: entry.annotations, changeId, change }
  })
  const brief = old.brief && { health: old.brief.health, stillFiring: old.brief.stillFiring }
  const withoutQuotes = {
    labels,
    earlierChanges,
    brief,
    surroundings: undefined,
    operation: undefined,
    needsDescription: undefined,
  }
  return { copy: { ...copy, ...texts, ...withoutQuotes }, isQuoting: true }
}

function withChangeFields<
  Copy extends { annotations: Texts; changeId?: string | undefined; change?: ChangeRecord | undefined },
>(copy: Copy, atMs: number): Copy {
  if (copy.change !== undefined) return { ...copy, change: withoutName(copy.change) }
  if (copy.changeId !== undefined) return copy
  return { ...copy, changeId: copy.annotations.change_id, change: recordsIn(copy.annotations, atMs).at(-1) }
}
