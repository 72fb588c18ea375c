import { goDurationMs } from '../../core/parse/goText'
import { formatDuration, formatMetric } from '../../format/units'
import { type Check, etcdDocs, lackOfMetrics, lackOfSettings, passedIfSeen, startedOf, warning } from '../check'
import type { MemberFacts } from '../facts'

const defaultTimeoutMs = 1_000
const minRoundTrips = 10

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
      hasRoundTrips ? lackOfSettings(facts) : lackOfMetrics(facts),
      `The longest round trip takes ${formatMetric(slowestSeconds, 'seconds')}.`,
    )
  },
}
