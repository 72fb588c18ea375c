import type { CauseKind, IncidentFault } from '../contract'
import { overlaps } from '../core/time/timeSpan'
import { hasSubject } from './faultEnds'
import type { DetectorFinding } from './finding'
import type { Symptom } from './symptoms'

/**
 * A full quota and the absence of a member never share an incident, whatever their times are (ADR 0140). Each has its
 * own repair. What is on no track, such as a flood of writes, can join either.
 */
export type Track = 'quota' | 'members' | null

/** The signs of an absence begin and end within this time of it. */
const marginMs = 10_000
/** These causes are about the members even if none of them is seen to be absent. */
const memberKinds: readonly CauseKind[] = ['membership-change', 'unreachable', 'stall']

export function trackOf(one: DetectorFinding | Symptom, symptoms: readonly Symptom[]): Track {
  if (one.kind === 'quota-exceeded') return 'quota'
  // Either fault makes requests fail.
  if (one.kind === 'errors' || one.kind === 'rejected-requests') return null
  if (memberKinds.some((kind) => kind === one.kind)) return 'members'
  // The load of the whole cluster is no sign of an absence that came later.
  const sign = 'detector' in one && one.detector.isClusterWide ? { fromMs: one.fromMs, toMs: one.fromMs } : one
  const isAbsence = ({ kind }: Symptom) => kind === 'outage' || kind === 'leaderless' || kind === 'quorum'
  return symptoms.some((other) => isAbsence(other) && overlaps(other, sign, marginMs)) ? 'members' : null
}

export const mayShare = (a: Track, b: Track) => a === null || b === null || a === b

/** An incident of an earlier version can have faults of both tracks. It continues with both, until they have ended. */
export function trackOfFaults(faults: readonly IncidentFault[] = []): Track {
  const tracks = new Set(faults.filter(hasSubject).map(({ id }) => (id === 'quota-exceeded' ? 'quota' : 'members')))
  return tracks.size === 1 ? ([...tracks][0] ?? null) : null
}
