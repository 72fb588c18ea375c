import { clusterWideMemberId } from '@/lib/contract'
import { dayMs } from '@/lib/core/time/lengths'
import { formatSpan } from '@/lib/format/units'
import { overloadedStaleAfterMs } from '@/lib/history/common/recordedSnapshot'
import { fromLatestPoll, membershipOf, repeatedNames } from '../currentMembers'
import { lookbackMs } from '../dependencies'
import { currentValue } from '../latestValue'
import { labelsKey, type Measured } from '../measured'
import type { SampleSeries } from '../view'
import type { SampledState, StateView } from './state'

/** Rule inputs ("states") that the collector stores as samples, so that they are also available for past times. */

/** Builds a state from the newest sample of each series. If `value` returns null, the series is omitted. */
function newestOf(
  metric: string,
  value: (newest: number, nowMs: number) => number | null,
  labels: readonly string[],
): SampledState {
  return {
    kind: 'samples',
    metrics: () => ({ [metric]: lookbackMs }),
    at(view) {
      const found = new Map<string, Measured>()
      const repeated = labels.includes('member') ? repeatedNames(view) : []
      for (const series of view.series(metric)) {
        const newest = currentValue(metric, series, view)
        const mapped = newest === null ? null : value(newest, view.nowMs)
        if (mapped === null) continue
        const { member = '', member_id = '' } = series.labels
        // The label is added only where it is needed, because it is part of the identity of every alert that has it.
        const selected = repeated.includes(member)
          ? { ...labelsOf(series, labels), member_id }
          : labelsOf(series, labels)
        const known = found.get(labelsKey(selected))
        // Several series can have the same labels, for example one endpoint in several scrapes. The lowest value wins.
        if (known === undefined || mapped < known.value) {
          found.set(labelsKey(selected), { labels: selected, value: mapped, details: series.labels })
        }
      }
      return [...found.values()]
    },
  }
}

const labelCache = new WeakMap<SampleSeries, Readonly<Record<string, string>>>()

function labelsOf(series: SampleSeries, names: readonly string[]): Readonly<Record<string, string>> {
  const known = labelCache.get(series)
  if (known !== undefined) return known
  const labels = Object.fromEntries(names.flatMap((name) => (series.labels[name] ? [[name, series.labels[name]]] : [])))
  labelCache.set(series, labels)
  return labels
}

const nameIn = ({ target }: StateView, { labels }: Measured) => target?.displayNameOf(labels.member_id) ?? labels.member

const asIs = (value: number) => value

/** Leaves out removed members, and learners, which are expected to lag while they catch up. */
function votersOnly(state: SampledState): SampledState {
  return {
    ...state,
    at: (view, windowMs) => {
      const counts = ({ labels }: SampleSeries) => ['voter', 'unknown'].includes(membershipOf(view, labels.member_id))
      return state.at({ nowMs: view.nowMs, series: (metric) => view.series(metric).filter(counts) }, windowMs)
    },
  }
}

export const appliedLag = votersOnly(newestOf('etcdscope_raft_lag_entries', asIs, ['member']))

/** 1 for each active alarm. A cleared alarm is sampled as 0 and omitted. */
const raised = newestOf('etcdscope_alarm', (value) => (value > 0 ? 1 : null), ['member', 'type'])
/**
 * Adds the member's name as `raisedBy`, or "etcd" if the alarm has no member. A CORRUPT alarm has no member when etcd
 * cannot tell which member's data is wrong.
 */
export const alarm: SampledState = {
  ...raised,
  at(view, windowMs) {
    // A complete reading always has the cluster's own series. After a restart, it lacks that of a removed member.
    const newestMs = (series: SampleSeries) => series.rows[series.firstAfter(view.nowMs) - 1]?.atMs ?? 0
    const ofCluster = view.series('etcdscope_alarm').filter(({ labels }) => labels.member_id === clusterWideMemberId)
    const readMs = Math.max(0, ...ofCluster.map(newestMs))
    const series = (metric: string) =>
      view.series(metric).filter((one) => metric !== 'etcdscope_alarm' || newestMs(one) >= readMs)
    return raised.at({ nowMs: view.nowMs, series }, windowMs).map((one) => {
      return { ...one, details: { ...one.details, raisedBy: nameIn(view, one) ?? 'etcd' } }
    })
  },
}
const differing = votersOnly(newestOf('etcdscope_hash_agrees', (agrees) => (agrees === 0 ? 1 : 0), ['member']))
/** If no majority decides, one value without a member replaces the members' older ones. `finding` has the sentence. */
export const hashDivergence: SampledState = {
  ...differing,
  at(view, windowMs) {
    const isDisputed = fromLatestPoll(view, 'etcdscope_hash_agrees').some(({ labels }) => labels.member === undefined)
    return differing
      .at(view, windowMs)
      .filter(({ labels }) => (labels.member === undefined) === isDisputed)
      .map((one) => {
        const finding = isDisputed
          ? 'the members have different data, and no majority shows which is right'
          : `the data on ${nameIn(view, one)} differs from the other members`
        return { ...one, details: { ...one.details, finding } }
      })
  },
}
export const votingMembers = newestOf('etcdscope_members', asIs, [])
const unhealthy = newestOf('etcdscope_members_unhealthy', asIs, [])
const unresponsive = votersOnly(newestOf('up', (up) => (up === 0 ? 1 : null), ['member_id']))
/** As in etcd's monitoring mixin, members without a leader count only if all respond. Otherwise they are the survivors. */
export const membersDown: SampledState = {
  ...unhealthy,
  at(view, windowMs) {
    const down = unresponsive.at(view, windowMs).length
    return unhealthy.at(view, windowMs).map((one) => (down > 0 && down < one.value ? { ...one, value: down } : one))
  },
}
export const quorumLost = newestOf('etcdscope_has_quorum', (hasQuorum) => 1 - hasQuorum, [])
export const clusterIdMismatch: SampledState = {
  kind: 'samples',
  metrics: () => ({ etcdscope_foreign_endpoint: lookbackMs }),
  at: (view) =>
    fromLatestPoll(view, 'etcdscope_foreign_endpoint').map(({ labels, value }) => {
      return { labels: { endpoint: labels.endpoint ?? '' }, value, details: labels }
    }),
}
export const failuresTolerated = newestOf('etcdscope_failures_tolerated', asIs, [])

/** A collector is down after this long without a sample, or after `downAfterIntervals` sample intervals if longer. */
const downAfterMs = 15_000
const downAfterIntervals = 3
/** This metric has a sample only while the collector is overloaded. */
const overloadMetric = 'etcdscope_collector_overloaded'
/** How far back to search for the last sample of a collector that is down. */
const downLookbackMs = 6 * 3_600_000

/** Builds a state from a collector's own metric. While the collector is down, `whenDown` supplies the value. */
function collectorState(metric: string, whenDown: (last: number, ageMs: number) => number): SampledState {
  return {
    kind: 'samples',
    metrics: () => ({ [metric]: downLookbackMs, [overloadMetric]: lookbackMs }),
    at: (view) =>
      view.series(metric).flatMap((series) => {
        const index = series.firstAfter(view.nowMs) - 1
        const [before, newest] = [series.rows[index - 1], series.rows[index]]
        if (newest === undefined || newest.atMs <= view.nowMs - downLookbackMs) return []
        const ageMs = view.nowMs - newest.atMs
        const intervalMs = before === undefined ? 0 : newest.atMs - before.atMs
        const wasOverloaded = view
          .series(overloadMetric)
          .some((one) => one.rows[one.firstAfter(view.nowMs) - 1]?.atMs === newest.atMs)
        const isDown =
          ageMs > Math.max(wasOverloaded ? overloadedStaleAfterMs : downAfterMs, downAfterIntervals * intervalMs)
        return [{ labels: {}, value: isDown ? whenDown(newest.value, ageMs) : newest.value }]
      }),
  }
}

/** The cluster counts as unreachable while the collector is down. */
export const sourceReachable = collectorState('etcdscope_source_reachable', () => 0)
/** Nothing is recorded while the collector is down, so the lag grows with the downtime. */
const growingLag = collectorState('etcdscope_recording_lag_seconds', (lastSeconds, ageMs) => lastSeconds + ageMs / 1000)
/** Has no value while the collector is running but reports no lag, which means that the lag is unknown. */
export const recordingLag: SampledState = {
  kind: 'samples',
  metrics: (windowMs) => ({ ...growingLag.metrics(windowMs), ...sourceReachable.metrics(windowMs) }),
  at(view, windowMs) {
    const lastSampleMs = (metric: string) =>
      Math.max(0, ...view.series(metric).map((series) => series.rows[series.firstAfter(view.nowMs) - 1]?.atMs ?? 0))
    const isKnown = lastSampleMs('etcdscope_recording_lag_seconds') >= lastSampleMs('etcdscope_source_reachable')
    return isKnown ? growingLag.at(view, windowMs) : []
  },
}
const daysLeft = newestOf(
  'etcdscope_certificate_expiry_time_seconds',
  (seconds, nowMs) => (seconds * 1000 - nowMs) / dayMs,
  ['endpoint'],
)
export const certificateDaysLeft: SampledState = {
  ...daysLeft,
  at: (view, windowMs) =>
    daysLeft.at(view, windowMs).map((one) => {
      const span = formatSpan(one.value * dayMs)
      return {
        ...one,
        details: { ...one.details, expiry: one.value < 0 ? `expired ${span} ago` : `expires in ${span}` },
      }
    }),
}
