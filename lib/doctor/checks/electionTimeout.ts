import { goDurationMs } from '../../core/parse/goText'
import { formatDuration, formatMetric } from '../../format/units'
import { type Check, etcdDocs, lackOfSettings, passedIfSeen, startedOf, unknown, warning } from '../check'
import type { MemberFacts } from '../facts'

const defaultTimeoutMs = 1_000
const minRoundTrips = 10
/** etcd reports a moving average, in which the probes that waited for a starting peer linger for minutes. */
const settleMs = 10 * 60_000

const timeoutOf = ({ settings }: MemberFacts) => goDurationMs(settings?.['election-timeout'])

export const electionTimeout: Check = {
  id: 'election-timeout',
  topic: 'Settings',
  title: 'Election timeout',
  why: 'With less than ten round trips, an ordinary delay of the network starts an election.',
  source: `${etcdDocs}/tuning/#time-parameters`,
  run(facts) {
    const members = startedOf(facts)
    if (members.length === 1 && facts.isComplete) return null
    const starts = members.flatMap(({ startedMs }) => startedMs ?? [])
    if (starts.some((startedMs) => facts.nowMs - startedMs < settleMs))
      return unknown('A member started less than ten minutes ago, and etcd overstates round trips after a start.')
    const slowestSeconds = Math.max(...members.map(({ roundTripSeconds = 0 }) => roundTripSeconds))
    const details = members.flatMap((member) => {
      const { name, roundTripSeconds = 0 } = member
      const timeoutMs = timeoutOf(member)
      if (minRoundTrips * roundTripSeconds * 1000 <= (timeoutMs ?? defaultTimeoutMs)) return []
      const timeout =
        timeoutMs === undefined
          ? 'Its election timeout is not visible, but the default of 1 s would be too short.'
          : `Its election timeout is ${formatDuration(timeoutMs)}.`
      return `The round trip from ${name} to a peer takes ${formatMetric(roundTripSeconds, 'seconds')}. ${timeout}`
    })
    if (details.length > 0) {
      const heartbeatMs = Math.max(100, Math.ceil(slowestSeconds * 10) * 100)
      const flags = `--heartbeat-interval=${heartbeatMs} --election-timeout=${minRoundTrips * heartbeatMs}`
      return warning(details, `Set \`${flags}\` on every member, and restart one at a time.`)
    }
    const hasRoundTrips = members.some(({ roundTripSeconds }) => roundTripSeconds !== undefined)
    return passedIfSeen(
      facts,
      (member) => member.roundTripSeconds !== undefined && timeoutOf(member) !== undefined,
      hasRoundTrips ? lackOfSettings(facts) : 'No round trip between the members was measured.',
      `The longest round trip takes ${formatMetric(slowestSeconds, 'seconds')}.`,
    )
  },
}
