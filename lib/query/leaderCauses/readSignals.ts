import { median } from '../../core/median'
import type { ClusterRef, LeaderChangeInput, StoreReader } from '../../store/store'
import { readMembers } from './readMembers'
import { readWrites } from './readWrites'
import {
  type MemberSignals,
  type Reading,
  type SignalName,
  type Signals,
  type Span,
  signalNames,
  signalSources,
} from './signals'

/** Reads a leader change's signals: each scrape of the last minute, and per-minute values of the hour before. */

const minuteMs = 60_000
const baselineMs = 60 * minuteMs
/** The baseline ends this long before the last minute, because the problem may have started earlier. */
const baselineMarginMs = 30_000
const scrapeMs = 5_000
/** Samples are read for this long past an interval, because a scrape reports events slightly after they happen. */
const scrapeLagMs = 3 * scrapeMs
/** A member that was down for less than this had one slow response, not an outage. */
const minOutageMs = 2_000

export async function readSignals(
  reader: StoreReader,
  cluster: ClusterRef,
  change: LeaderChangeInput,
): Promise<Signals> {
  const lastLedMs = change.atMs - change.leaderlessMs
  const members = await readMembers(reader, cluster, change)
  const before = { fromMs: lastLedMs - minuteMs, toMs: change.atMs }
  const usual = { fromMs: before.fromMs - baselineMarginMs - baselineMs, toMs: before.fromMs - baselineMarginMs }
  const readings = new Map<SignalName, readonly Reading[]>()
  for (const name of signalNames) {
    const source = signalSources[name]
    const query = { metric: source.metric, agg: source.agg }
    const [now, earlier] = await Promise.all([
      reader.series(cluster, { ...query, fromMs: before.fromMs, toMs: before.toMs + scrapeLagMs, stepMs: scrapeMs }),
      reader.series(cluster, { ...query, ...usual, stepMs: minuteMs }),
    ])
    const usualBy = new Map(
      earlier.map(({ labels, points }) => [seriesKey(labels), median(points.map(([, value]) => value))]),
    )
    const counted = source.counted === true
    readings.set(
      name,
      now.flatMap(({ labels, points }) => {
        const memberId = labels.member_id ?? ''
        // Links to learners and removed members cannot cause an election.
        if (labels.to !== undefined && !members.some(({ name }) => name === labels.to)) return []
        const outages = outagesOf(members, memberId, labels.to)
        const values = points
          .filter(([t]) => !outages.some((span) => t >= span.fromMs && t < span.toMs))
          .map(([, v]) => v)
        if (values.length === 0) return []
        return {
          memberId,
          member: labels.member ?? memberId,
          to: labels.to ?? null,
          before: counted ? values.reduce((sum, value) => sum + value, 0) : Math.max(...values),
          usual: usualBy.get(seriesKey(labels)) ?? null,
        }
      }),
    )
  }
  return { change, lastLedMs, members, readings, writes: await readWrites(reader, cluster, before, usual) }
}

/**
 * Returns the intervals in which a member or its peer was down. Samples from them are effects of the outage, not
 * causes. Each interval is extended, because the first scrape after recovery includes the entire outage.
 */
function outagesOf(members: readonly MemberSignals[], memberId: string, peer: string | undefined): Span[] {
  return members
    .filter((one) => one.memberId === memberId || one.name === peer)
    .flatMap((one) => one.down)
    .filter((span) => span.toMs - span.fromMs >= minOutageMs)
    .map((span) => ({ fromMs: span.fromMs, toMs: span.toMs + scrapeLagMs }))
}

const seriesKey = ({ member_id, to }: Readonly<Record<string, string>>) => `${member_id} ${to}`
