import type { FedChange } from '../../history/changes/feed/readFeed'
import { detailsOf } from './changeLabels'
import { seriesOf, type TallyOptions } from './changeTally'
import { seriesLimit } from './evaluate'
import { type AnnouncedChange, type AnnouncedSeries, otherAuthors, RecordedChanges } from './eventSeries'
import { type Details, type Labels, labelsKey, type Measured } from './measured'
import type { RuleState } from './ruleState'

/** An alert keeps its counts in this many parts of its window, so a flood takes no more space than a trickle. */
const windowParts = 100

/** The last series are kept for grants and for authors who have only a few, so that a flood cannot displace someone else's edit. */
const maxSeriesInFlood = seriesLimit - 100
const fewSeries = 10
/** The very last ones count what is left out, by author. */
const maxOwnSeries = seriesLimit - 20

/** Returns the series of a rule that counts from its first change. Its alerts carry the counts across a restart. */
export function countedSeries(
  options: TallyOptions,
  previous: RuleState | null,
  changes: readonly AnnouncedChange[],
  nowMs: number,
): AnnouncedSeries {
  const { windowMs } = options
  const series = new Map<string, Measured>()
  for (const { labels, details, value, changes: known } of previous?.alerts ?? []) {
    // An alert without counts gets a whole window, because its rule's new feed has yet to catch up with it.
    const counts = known?.counts ?? [[nowMs, value ?? 0]]
    series.set(labelsKey(labels), { labels, details, value: 0, changes: { recent: [], ...known, counts } })
  }
  const seriesByAuthor = new Map<string, number>()
  const noteSeries = ({ author = '' }: Details = {}) =>
    seriesByAuthor.set(author, (seriesByAuthor.get(author) ?? 0) + 1)
  for (const { details } of series.values()) noteSeries(details)

  function withinLimit(labels: Labels, author: string, isGrant = false): Labels {
    const limit = isGrant || (seriesByAuthor.get(author) ?? 0) < fewSeries ? maxOwnSeries : maxSeriesInFlood
    if (series.size < limit || series.has(labelsKey(labels))) return labels
    const ofAuthor = { author, omitted: 'true' }
    const hasRoom = series.size < seriesLimit - 1 || series.has(labelsKey(ofAuthor))
    return hasRoom ? ofAuthor : { author: otherAuthors, omitted: 'true' }
  }

  const recorded = new RecordedChanges()
  const partOf = (ms: number) => Math.floor((ms * windowParts) / windowMs)
  for (const change of changes) {
    const details = detailsOf(change)
    const own = seriesOf(options, change, details)
    const labels = withinLimit(own, details.author ?? '', change.widensAccess)
    const known = series.get(labelsKey(labels))
    if (isAtOrBefore(change, known?.changes?.talliedThrough)) continue
    if (known === undefined) noteSeries(details)
    const counts = [...(known?.changes?.counts ?? [])]
    const [, count = 0] = (partOf(counts.at(-1)?.[0] ?? 0) === partOf(nowMs) && counts.pop()) || []
    counts.push([nowMs, count + 1])
    // The changes of an unknown author share a series, but silences and channels still match their own labels.
    const ofChange = options.groupOf(change, details.author ?? '')
    const isShared = labelsKey(ofChange) !== labelsKey(labels)
    const recent = recorded.add(labels, known?.changes?.recent ?? [], change, details, isShared ? ofChange : labels)
    series.set(labelsKey(labels), {
      labels,
      // Each channel hears of other changes of an overflow, so its texts must not describe any of them.
      details: labels === own ? details : { author: labels.author ?? '' },
      value: 0,
      changes: { ...known?.changes, recent, counts },
    })
  }
  const measured = [...series.values()].flatMap(({ changes: known, ...rest }): Measured[] => {
    const counts = known?.counts?.filter(([atMs]) => Math.abs(nowMs - atMs) < windowMs) ?? []
    const value = counts.reduce((sum, [, count]) => sum + count, 0)
    return value === 0 || known === undefined ? [] : [{ ...rest, value, changes: { ...known, counts } }]
  })
  const isZero = measured.length === 0 && options.zeroIfEmpty
  return { series: isZero ? [{ labels: {}, value: 0 }] : measured, records: recorded.bySeries }
}

function isAtOrBefore({ epoch, revision, ordinal }: FedChange, changeId = ''): boolean {
  const [, lastEpoch, lastRevision, lastOrdinal = 0] = /^e(\d+)-(\d+)(?:\.(\d+))?$/.exec(changeId) ?? []
  if (lastRevision === undefined) return false
  return (epoch - Number(lastEpoch) || Number(revision - BigInt(lastRevision)) || ordinal - Number(lastOrdinal)) <= 0
}
