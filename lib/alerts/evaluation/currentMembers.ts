import { lookbackMs } from './dependencies'
import type { StateView } from './states/state'
import type { SampleSeries } from './view'

/**
 * A sample stays valid for five minutes, but a removed member must stop counting immediately. The collector writes the
 * whole member list with one timestamp, so a member that is missing at the latest timestamp has been removed.
 */

const pollMetric = 'etcdscope_members'
const votingMetric = 'etcdscope_member_voting'
export const membershipMetrics = [pollMetric, votingMetric] as const

const newest = (series: SampleSeries, nowMs: number) => series.rows[series.firstAfter(nowMs) - 1]

/** Returns when the member list was last stored. Returns null if there is no recent list, as in imported metrics. */
export function latestPollMs({ series, nowMs }: StateView): number | null {
  const atMs = Math.max(...series(pollMetric).flatMap((one) => newest(one, nowMs)?.atMs ?? []))
  return atMs > nowMs - lookbackMs ? atMs : null
}

/** The values of a metric that the latest poll wrote. */
export function fromLatestPoll(view: StateView, metric: string) {
  const pollMs = latestPollMs(view)
  return view.series(metric).flatMap((series) => {
    const sample = newest(series, view.nowMs)
    return pollMs !== null && sample !== undefined && sample.atMs >= pollMs
      ? [{ labels: series.labels, value: sample.value }]
      : []
  })
}

const membersByView = new WeakMap<StateView, ReturnType<typeof fromLatestPoll>>()

const listedIn = (view: StateView) => membersByView.getOrInsertComputed(view, () => fromLatestPoll(view, votingMetric))

/** Returns the names that several of the current members have. */
export function repeatedNames(view: StateView): string[] {
  const names = listedIn(view).flatMap(({ labels }) => labels.member ?? [])
  return names.filter((name, at) => names.indexOf(name) !== at)
}

/** Returns the ID of the current member that a value of `to` or `from` stands for. */
export function peerIdOf(view: StateView, peer: string | undefined): string | undefined {
  if (peer === undefined) return undefined
  const found = listedIn(view).filter(({ labels }) => labels.member_id === peer || labels.member === peer)
  return found.length === 1 ? found[0]?.labels.member_id : undefined
}

/** Returns the value of `to` and `from` for a current member. */
export function peerLabelIn(view: StateView, id: string): string | undefined {
  const labels = listedIn(view).find((one) => one.labels.member_id === id)?.labels
  return labels?.member && !repeatedNames(view).includes(labels.member) ? labels.member : labels?.member_id
}

export function membershipOf(
  view: StateView,
  memberId: string | undefined,
): 'voter' | 'learner' | 'removed' | 'unknown' {
  const members = listedIn(view)
  if (memberId === undefined || members.length === 0) return 'unknown'
  const member = members.find(({ labels }) => labels.member_id === memberId)
  if (member === undefined) return 'removed'
  return member.value === 1 ? 'voter' : 'learner'
}
