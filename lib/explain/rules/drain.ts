import { groupBy } from '../../core/groupBy'
import { maxBigInt } from '../../core/int64'
import type { JsonObject } from '../../kubernetes/decode/decodeObject'
import { isCordoned } from '../../kubernetes/dependencies/nodeFit'
import { labelsOf, numberIn, objectIn } from '../../kubernetes/dependencies/paths'
import { replicasOf, templateOf } from '../../kubernetes/dependencies/podSpec'
import { matchesSelector } from '../../kubernetes/dependencies/selectors'
import { type Chain, chainTo, leadingTo, noCause, type ObjectFinding, problem, stateOf } from '../chain'
import { originOf } from '../follow'
import { lastBreak, onsetOf, specOf, specsUnder } from '../lastBreak'
import type { ObjectHistory } from '../objectHistory'
import { livePodsOf } from '../ownership'
import type { ObjectVersion } from '../version'
import { cordonOf, nodeFailure } from './nodeState'
import { podsFinding } from './workload'

/** Explains a cordoned Node, and a drain that a PodDisruptionBudget blocks. */

const maxBudgets = 30

const allowsNone = (budget: JsonObject) =>
  (numberIn(budget, 'status.disruptionsAllowed') ?? 0) === 0 && (numberIn(budget, 'status.expectedPods') ?? 0) > 0

/** Whether the budget allows no disruption even if all Pods are healthy. Percentages are rounded up. */
function isTooStrict(budget: JsonObject | null, pods: number): boolean {
  const { minAvailable, maxUnavailable } = objectIn(budget, 'spec')
  const count = (value: unknown) =>
    typeof value === 'string' ? Math.ceil((Number.parseFloat(value) * pods) / 100) : Number(value)
  return maxUnavailable === undefined ? count(minAvailable) >= pods : count(maxUnavailable) === 0
}

const covers = (budget: JsonObject | null, workload: JsonObject | null) =>
  budget !== null &&
  workload !== null &&
  // A budget without a selector covers nothing, and one with an empty selector covers everything.
  objectIn(budget, 'spec').selector !== undefined &&
  matchesSelector(objectIn(budget, 'spec.selector'), labelsOf(templateOf(workload)))

/** The workloads under the budget, and the Nodes that their Pods run on. */
async function coverageOf(history: ObjectHistory, budget: ObjectVersion, at: bigint) {
  const lists = await Promise.all(['deployments', 'statefulsets'].map((one) => history.all(one, budget.namespace, at)))
  const workloads = lists.flat().filter(({ object }) => covers(budget.object, object))
  const pods = (await Promise.all(workloads.map((one) => livePodsOf(history, one, at)))).flat()
  return { workloads, nodes: new Set(pods.flatMap(({ node }) => node ?? [])) }
}

async function budgetCause(
  history: ObjectHistory,
  budget: ObjectVersion,
  workloads: readonly ObjectVersion[],
  at: bigint,
): Promise<Chain> {
  const change = await lastBreak(history, [budget, ...workloads].map(specOf), at, ({ get }) => {
    const pods = workloads.reduce(
      (sum, { key }) => sum + (covers(get(budget.key), get(key)) ? replicasOf(get(key)) : 0),
      0,
    )
    return pods > 0 && isTooStrict(get(budget.key), pods)
  })
  if (change !== null) return originOf(history, change)
  for (const workload of workloads) {
    const finding = await podsFinding(history, workload, at)
    if (finding !== null) return chainTo(finding)
  }
  return noCause
}

async function blockedDrain(
  history: ObjectHistory,
  subject: ObjectVersion,
  node: ObjectVersion,
  budget: ObjectVersion,
  at: bigint,
): Promise<ObjectFinding | null> {
  const { workloads, nodes } = await coverageOf(history, budget, at)
  if (!nodes.has(node.name)) return null
  const [cordoned, exhausted] = [await onsetOf(history, node, isCordoned), await onsetOf(history, budget, allowsNone)]
  const since = maxBigInt(cordoned.revision, exhausted.revision)
  const summary =
    subject === node
      ? `cannot be drained, because PodDisruptionBudget ${budget.namespace}/${budget.name} allows no disruption`
      : `blocks the drain of Node ${node.name}`
  return problem(subject, since, 'DrainBlocked', summary, async () =>
    leadingTo(
      await budgetCause(history, budget, workloads, at),
      stateOf(budget, exhausted.revision, 'allows no disruption'),
      { key: node.key, revision: cordoned.revision },
    ),
  )
}

/** Reports Pods that several budgets cover. The eviction API rejects such a Pod, even if each budget allows it. */
async function overlapFinding(
  history: ObjectHistory,
  node: ObjectVersion,
  budgets: readonly ObjectVersion[],
  at: bigint,
): Promise<ObjectFinding | null> {
  const shared = [...groupBy(budgets, ({ namespace }) => namespace).values()].filter(({ length }) => length > 1)
  if (shared.length > maxBudgets) history.isIncomplete = true
  for (const group of shared.slice(0, maxBudgets)) {
    const namespace = group[0]?.namespace ?? null
    const lists = await Promise.all(['deployments', 'statefulsets'].map((one) => history.all(one, namespace, at)))
    for (const workload of lists.flat()) {
      const names = group.filter(({ object }) => covers(object, workload.object)).map(({ name }) => name)
      if (names.length < 2 || !(await livePodsOf(history, workload, at)).some((pod) => pod.node === node.name)) continue
      const prefix = history.keyOf('poddisruptionbudgets', namespace)
      const overlap = await lastBreak(
        history,
        [specsUnder(prefix), specOf(workload)],
        at,
        ({ get, under }) => under(prefix).filter((one) => covers(one, get(workload.key))).length > 1,
      )
      const cordoned = await onsetOf(history, node, isCordoned)
      const since = maxBigInt(cordoned.revision, overlap?.revision ?? 0n)
      const summary = `cannot be drained, because more than one PodDisruptionBudget covers ${namespace}/${workload.name}: ${names.join(', ')}`
      return problem(node, since, 'DrainBlocked', summary, () => originOf(history, overlap))
    }
  }
  return null
}

export async function nodeFinding(
  history: ObjectHistory,
  node: ObjectVersion,
  at: bigint,
): Promise<ObjectFinding | null> {
  const failure = await nodeFailure(history, node)
  if (failure !== null || !isCordoned(node.object)) return failure
  const all = await history.all('poddisruptionbudgets', null, at)
  const overlap = await overlapFinding(history, node, all, at)
  if (overlap !== null) return overlap
  const budgets = all.filter(({ object }) => allowsNone(object))
  if (budgets.length > maxBudgets) history.isIncomplete = true
  for (const budget of budgets.slice(0, maxBudgets)) {
    const blocked = await blockedDrain(history, node, node, budget, at)
    if (blocked !== null) return blocked
  }
  const { revision } = await onsetOf(history, node, isCordoned)
  return problem(node, revision, 'Cordoned', 'is cordoned', async () =>
    originOf(history, await cordonOf(history, node, at)),
  )
}

/** A budget that allows no disruption is a problem only while one of its Pods is on a cordoned Node. */
export async function budgetFinding(
  history: ObjectHistory,
  budget: ObjectVersion,
  at: bigint,
): Promise<ObjectFinding | null> {
  if (!allowsNone(budget.object)) return null
  const names = [...(await coverageOf(history, budget, at)).nodes]
  const node = (await Promise.all(names.map((name) => history.get('nodes', null, name, at)))).find((one) =>
    isCordoned(one?.object ?? null),
  )
  return node ? blockedDrain(history, budget, node, budget, at) : null
}
