import type { Remedy } from './remedy'
import type { ObjectVersion } from './version'

/** A change to an object or, if `state` is set, a state that the object entered at this revision. */
export interface CausalStep {
  readonly key: string
  readonly revision: bigint
  readonly state?: string
  /** Set for a state that lasts until someone takes this step. */
  readonly remedy?: Remedy
}

/** A reason for a suspicion or, if its weight is negative, against it. Weights order suspects and are never shown. */
export type Reason = readonly [weight: number, text: string]

export interface Suspicion {
  readonly step: CausalStep
  readonly reasons: readonly Reason[]
  /** The time between the change and the failure. It decides between suspects of equal weight. */
  readonly distanceMs?: number
  /** Set if the failure is one that Kubernetes itself derives from the changed field. */
  readonly isDecisive?: boolean
}

/** The steps that lead to a symptom, earliest first. `isRooted` is true if the first step is the root cause. */
export interface Chain {
  readonly steps: readonly CausalStep[]
  readonly isRooted: boolean
  /** The changes that may have started a chain that has no root cause. */
  readonly suspects?: readonly Suspicion[]
}

/** A problem of an object. Its cause is searched for only on demand, because most findings never need one. */
export interface ObjectFinding {
  readonly state: 'problem' | 'progressing' | 'deleted'
  readonly reason: string
  /**
   * A sentence without its subject, such as "has no ready endpoints". The error of another program must follow a colon,
   * so that `symptomForMessage` keeps it out of notifications.
   */
  readonly summary: string
  /** The revision at which the symptom began. */
  readonly since: bigint
  /** Set if the problem began at another time: without a write, or with an earlier run. */
  readonly sinceMs?: number
  readonly subject: Pick<ObjectVersion, 'key'>
  readonly remedy?: Remedy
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

export const weightOf = (reasons: readonly Reason[]): number => reasons.reduce((sum, [weight]) => sum + weight, 0)

export const reasonIf = (applies: unknown, weight: number, text: string): Reason[] => (applies ? [[weight, text]] : [])

/** The weight of having provably broken something on which the failing object may depend. */
const provenWeight = 5

/** Turns a chain's root cause, or its suspects, into suspects of a failure that the chain may have caused. */
export function suspectsOf(chain: Chain, text: string): Suspicion[] {
  const root = rootOf(chain)
  return root === undefined
    ? (chain.suspects ?? []).map(({ step, reasons }) => ({ step, reasons: [[1, text], ...reasons] }))
    : [{ step: root, reasons: [[provenWeight, text]] }]
}

export const unproven = (suspects: readonly Suspicion[]): Chain => ({ ...noCause, suspects })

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
  return leadingTo(
    isInOrder ? chain : unproven((chain.suspects ?? []).filter(({ step }) => step.revision <= finding.since)),
    { ...stateOf(finding.subject, finding.since, finding.summary), ...(finding.remedy && { remedy: finding.remedy }) },
  )
}

/** Returns the first chain that has a root cause, or else the longest chain with the suspects of all rules. */
export async function firstRooted(...rules: readonly (() => Promise<Chain>)[]): Promise<Chain> {
  let longest = noCause
  const suspects: Suspicion[] = []
  for (const rule of rules) {
    const chain = await rule()
    if (chain.isRooted) return chain
    suspects.push(...(chain.suspects ?? []))
    if (chain.steps.length > longest.steps.length) longest = chain
  }
  return { ...longest, suspects }
}
