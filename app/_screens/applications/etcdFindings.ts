import { formatClock, formatMetric } from '@/app/_client/format'
import type { HolderChange, Incident, LeaderChange, SeriesResponse } from '@/lib/contract'
import { classificationText } from '@/lib/format/leaderChangeText'
import { severityTone } from '@/lib/format/severity'
import type { StatusTone } from '@/lib/format/statusTone'

/** How far back to look for the cause of a leader change. A lease can expire up to a minute after a failed renewal. */
const lookBackMs = 90_000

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
 * Reports etcd's elections, incidents and disk latency before an application changed its leader. The stored incidents
 * judge the disks. If there are no disk samples, the members were not observed, so an empty list means "unknown".
 */
export function etcdFindings(
  elections: readonly Pick<LeaderChange, 'at' | 'toName' | 'classification' | 'isPresumed'>[],
  incidents: readonly Pick<Incident, 'title' | 'severity'>[] | null,
  disks: readonly (readonly [name: string, p99: SeriesResponse])[],
): EtcdFinding[] {
  const peaks = disks.map(([name, { series }]): EtcdFinding => {
    const values = series.flatMap(({ points }) => points.flatMap(([, value]) => value ?? []))
    return values.length === 0
      ? { tone: 'unknown', text: `${name} was not measured` }
      : { tone: 'info', text: `${name}: p99 up to ${formatMetric(Math.max(...values), 'seconds')}` }
  })
  const wasObserved = peaks.some(({ tone }) => tone !== 'unknown')
  function orNone(found: readonly EtcdFinding[] | undefined, noun: string): readonly EtcdFinding[] {
    if (found?.length) return found
    return wasObserved && found
      ? [{ tone: 'ok', text: `etcd had no ${noun}` }]
      : [{ tone: 'unknown', text: `Whether etcd had an ${noun} is unknown` }]
  }
  const elected = elections.map(
    ({ at, toName, ...type }): EtcdFinding => ({
      tone: 'warn',
      text: `etcd elected ${toName} at ${formatClock(Date.parse(at))} (${classificationText(type)})`,
    }),
  )
  const troubles = incidents?.map(({ title, severity }) => ({ tone: severityTone[severity], text: title }))
  return [...orNone(elected, 'election'), ...orNone(troubles, 'incident'), ...peaks]
}
