import type { ObjectVersion } from './version'

/** A change to an object or, if `state` is set, a state that the object entered at this revision. */
export interface CausalStep {
  readonly key: string
  readonly revision: bigint
  readonly state?: string
}

/** The steps that lead to a symptom, earliest first. `isRooted` is true if the first step is the root cause. */
export interface Chain {
  readonly steps: readonly CausalStep[]
  readonly isRooted: boolean
}

/** A problem of an object. Its cause is searched for only on demand, because most findings never need one. */
export interface ObjectFinding {
  readonly state: 'problem' | 'progressing' | 'deleted'
  readonly reason: string
  /** A sentence without its subject, such as "has no ready endpoints". */
  readonly summary: string
  /** The revision at which the symptom began. */
  readonly since: bigint
  readonly subject: Pick<ObjectVersion, 'key'>
  cause(): Promise<Chain>
}

export const noCause: Chain = { steps: [], isRooted: false }

export const rootedAt = (step: CausalStep): Chain => ({ steps: [step], isRooted: true })

export const leadingTo = (chain: Chain, ...steps: CausalStep[]): Chain => ({
  ...chain,
  steps: [...chain.steps, ...steps],
})

export const stateOf = ({ key }: Pick<CausalStep, 'key'>, revision: bigint, state: string): CausalStep => ({
  key,
  revision,
  state,
})

export const rootOf = (chain: Chain): CausalStep | undefined => (chain.isRooted ? chain.steps[0] : undefined)

export function problem(
  subject: Pick<ObjectVersion, 'key'>,
  since: bigint,
  reason: string,
  summary: string,
  cause: () => Promise<Chain> = async () => noCause,
): ObjectFinding {
  return { state: 'problem', reason, summary, since, subject, cause }
}

/** Returns the chain of causes that ends with the finding. A cause that began after the finding is dropped. */
export async function chainTo(finding: ObjectFinding): Promise<Chain> {
  const chain = await finding.cause()
  const isInOrder = (chain.steps[0]?.revision ?? 0n) <= finding.since
  return leadingTo(isInOrder ? chain : noCause, stateOf(finding.subject, finding.since, finding.summary))
}

/** Tries the rules in order. Returns the first chain that has a root cause, or else the longest chain. */
export async function firstRooted(...rules: readonly (() => Promise<Chain>)[]): Promise<Chain> {
  let longest = noCause
  for (const rule of rules) {
    const chain = await rule()
    if (chain.isRooted) return chain
    if (chain.steps.length > longest.steps.length) longest = chain
  }
  return longest
}
