import { type ChangeRecord, maxRecentChanges } from '../../contract'
import type { FedChange } from '../../history/changes/feed/readFeed'
import { detailsOf } from './changeLabels'
import type { TallyOptions } from './changeTally'
import { type Details, type Labels, labelsKey, type Measured } from './measured'
import type { RuleState } from './ruleState'

/** The limit is per author, field manager and resource, so that a flood of writes cannot displace the edit of someone else. */
export const maxOpenPerAuthor = 1_000
/** A flood from many authors ends at this many times that limit. Grants get one more, so that it cannot displace them. */
const maxFloods = 5
/** The `author` label of the last overflow, which takes the changes of everyone. */
export const otherAuthors = 'other authors'

export type AnnouncedChange = FedChange & Pick<ChangeRecord, 'widensAccess'>

export interface AnnouncedSeries {
  readonly series: Measured[]
  /** The new changes of the series that can have more than one, by `labelsKey`. */
  readonly records: ReadonlyMap<string, readonly ChangeRecord[]>
}

const sourceOf = ({ author, manager, resource }: Details = {}) => JSON.stringify([author, manager, resource])

const recordOf = (
  { atMs, atSource, widensAccess }: AnnouncedChange,
  { changeId = '', author = '' }: Details,
  number: number,
) => ({
  id: changeId,
  number,
  atMs,
  atSource,
  author,
  ...(widensAccess && { widensAccess }),
})

/** Collects the records of one evaluation. */
export class RecordedChanges {
  readonly bySeries = new Map<string, ChangeRecord[]>()

  /** Returns the series' recent changes with the new one. `own` differs from `labels` if the series is an overflow. */
  add(labels: Labels, recent: readonly ChangeRecord[], change: AnnouncedChange, details: Details, own: Labels) {
    const number = (recent.at(-1)?.number ?? 0) + 1
    const record = { ...recordOf(change, details, number), ...(own !== labels && { labels: own }) }
    const records = this.bySeries.get(labelsKey(labels)) ?? []
    records.push(record)
    this.bySeries.set(labelsKey(labels), records)
    return [...recent, record].slice(-maxRecentChanges)
  }
}

/**
 * Returns the series of a rule that reports each change: one for each new change, and those whose alert is younger than
 * the window. An author's changes beyond the limit share one series, the overflow, which has the label `omitted`.
 */
export function eventSeries(
  { groupOf, windowMs }: TallyOptions,
  previous: RuleState | null,
  changes: readonly AnnouncedChange[],
  nowMs: number,
  limit = maxOpenPerAuthor,
): AnnouncedSeries {
  const series = new Map<string, Measured>()
  const taken = new Set<string>()
  const open = new Map<string, number>()
  const count = (source: string) => open.set(source, (open.get(source) ?? 0) + 1)
  for (const { labels, details, value, activeMs, supersededBy, changes: known } of previous?.alerts ?? []) {
    taken.add(labelsKey(labels))
    if (Math.abs(nowMs - activeMs) >= windowMs || supersededBy !== null) continue
    series.set(labelsKey(labels), { labels, details, value: value ?? 1, changes: known })
    count(sourceOf(details))
  }
  const overflows = new Map(
    [...series.values()].flatMap((known) => (known.labels.omitted ? [[sourceOf(known.details), known]] : [])),
  )
  // An earlier release can have reported a few changes after the last time that it stored.
  const reported = new Set(previous?.alerts.map(({ details }) => details.changeId))
  const recorded = new RecordedChanges()
  for (const change of changes) {
    const details = detailsOf(change)
    const { author = '', changeId = '', manager = '', resource } = details
    if (reported.has(changeId)) continue
    const source = sourceOf(details)
    const own = { ...groupOf(change, author), revision: String(change.revision) }
    // The keys of one transaction have the same revision.
    const labels = taken.has(labelsKey(own)) ? { ...own, change: changeId } : own
    let next: Measured = { labels, details, value: 1, changes: { recent: [recordOf(change, details, 1)] } }
    const isFull = series.size >= (maxFloods + (change.widensAccess ? 1 : 0)) * limit
    if (isFull || (open.get(source) ?? 0) >= limit) {
      const common =
        isFull && !overflows.has(source) ? { author: otherAuthors } : { author, manager, ...(resource && { resource }) }
      const overflow: Measured = overflows.get(sourceOf(common)) ?? {
        labels: { author: common.author, omitted: changeId },
        details: common,
        value: 0,
      }
      const recent = recorded.add(overflow.labels, overflow.changes?.recent ?? [], change, details, own)
      next = { ...overflow, value: overflow.value + 1, changes: { recent } }
      overflows.set(sourceOf(common), next)
    }
    count(source)
    taken.add(labelsKey(next.labels))
    series.set(labelsKey(next.labels), next)
  }
  return { series: [...series.values()], records: recorded.bySeries }
}
