import { problemText } from '../../../format/explanation'
import { clusterOf, type Scope } from '../../../query/common/scope'
import { stepsForMessage } from '../../../query/explain/stepsForMessage'
import { currentProblems } from '../../../query/problems/currentProblems'

/** Gives the cause of a problem and everything that it affects. Returns null if the problem has ended. */
export async function problemContext(
  scope: Scope,
  cluster: string,
  id: string,
  quoteValues = false,
): Promise<string | null> {
  const row = await clusterOf(scope, cluster)
  // The previous search of this reader can be hours old, so wait for a new one.
  const { items } = await currentProblems(scope, row)
  const problem = items.find((one) => one.id === id)
  // The explanation of a single workload says more, because it includes the symptom.
  const isSingle = problem?.symptoms.length === 1 && problem.symptoms[0]?.type === 'workload'
  if (problem === undefined || isSingle) return null
  return problemText(quoteValues ? problem : await stepsForMessage(scope, row, { ...problem, evidence: [] }))
}
