import { problemText } from '../../../format/explanation'
import { clusterOf, type Scope } from '../../../query/common/scope'
import { currentProblems } from '../../../query/problems/currentProblems'

/** Gives the cause of a problem and everything that it affects. Returns null if the problem has ended. */
export async function problemContext(scope: Scope, cluster: string, id: string): Promise<string | null> {
  // The previous search of this reader can be hours old, so wait for a new one.
  const { items } = await currentProblems(scope, await clusterOf(scope, cluster))
  const problem = items.find((one) => one.id === id)
  // The explanation of a single workload says more, because it includes the symptom.
  const isSingle = problem?.symptoms.length === 1 && problem.symptoms[0]?.type === 'workload'
  return problem === undefined || isSingle ? null : problemText(problem)
}
