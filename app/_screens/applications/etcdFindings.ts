import { formatClock, formatMetric } from '@/app/_client/format'
import type { HolderChange, LeaderChange, SeriesResponse } from '@/lib/contract'
import type { StatusTone } from '@/lib/format/statusTone'

/** How far back to look for the cause of a leader change. A lease can expire up to a minute after a failed renewal. */
const lookBackMs = 90_000
/** Disk latency is reported as slow from this value. Lower latency is harmless, as client timeouts last seconds. */
const slowSeconds = 0.1

export function windowBefore({ at, leaderlessMs, unavailableAtMostMs }: HolderChange) {
  const toMs = Date.parse(at)
  return {
    fromMs: Math.round(toMs - Math.max(leaderlessMs ?? 0, unavailableAtMostMs ?? 0) - lookBackMs),
    toMs: toMs + 5_000,
  }
}

export interface EtcdFinding {
  readonly tone: StatusTone
  readonly text: string
}

/**
 * Reports etcd's elections and disk latency before an application changed its leader. If there are no disk samples, the
 * members were not observed, so an empty list of elections is reported as "unknown".
 */
export function etcdFindings(
  elections: readonly Pick<LeaderChange, 'at' | 'toName' | 'classification'>[],
  disks: readonly (readonly [name: string, p99: SeriesResponse])[],
): EtcdFinding[] {
  const peaks = disks.map(([name, { series }]) => {
    const values = series.flatMap(({ points }) => points.flatMap(([, value]) => value ?? []))
    return { name, peak: values.length === 0 ? null : Math.max(...values) }
  })
  const wasObserved = peaks.some(({ peak }) => peak !== null)
  const noElection: EtcdFinding = wasObserved
    ? { tone: 'ok', text: 'etcd had no election' }
    : { tone: 'unknown', text: 'Whether etcd had an election is unknown' }
  return [
    ...(elections.length === 0
      ? [noElection]
      : elections.map(
          ({ at, toName, classification }): EtcdFinding => ({
            tone: 'warn',
            text: `etcd elected ${toName} at ${formatClock(Date.parse(at))} (${classification})`,
          }),
        )),
    ...peaks.map(({ name, peak }): EtcdFinding => {
      if (peak === null) return { tone: 'unknown', text: `${name} was not measured` }
      const isSlow = peak >= slowSeconds
      return {
        tone: isSlow ? 'warn' : 'ok',
        text: `${name} was ${isSlow ? 'slow' : 'not slow'}: p99 up to ${formatMetric(peak, 'seconds')}`,
      }
    }),
  ]
}
