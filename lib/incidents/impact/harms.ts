import type { CauseKind, Incident } from '../../contract'

export type Harm = NonNullable<Incident['impact']['harm']>

/** No measurement of requests shows these harms. */
export const harms: Partial<Record<CauseKind, Harm>> = {
  restore: 'missing-writes',
  'cluster-mismatch': 'wrong-cluster',
}

export const harmTexts: Record<Harm, string> = {
  'missing-writes': 'Recent writes can be missing.',
  'wrong-cluster': 'Clients can reach the wrong data.',
  'wrong-data': 'Clients can read wrong data.',
  'rejected-writes': 'The cluster rejects writes.',
}
export const rejectedWritesText = 'The cluster rejected writes.'

/** A stored impact can be older than its cause, which later evidence may have found. It must not reassure then. */
export function withHarmOfCause({ impact, causes: [cause] }: Pick<Incident, 'impact' | 'causes'>): Incident['impact'] {
  const harm = cause && harms[cause.kind]
  if (harm === undefined || impact.harm !== undefined) return impact
  const isHarmless = impact.level === 'none'
  const summary = isHarmless ? harmTexts[harm] : `${harmTexts[harm]} ${impact.summary}`
  return { ...impact, harm, summary, ...(isHarmless && { level: 'unknown' }) }
}
