import { createBoundedCache } from '../core/boundedCache'
import type { ObjectFacts } from '../kubernetes/kinds/facts'

/**
 * The facts of every workload object stay in memory, and most of their parts repeat. For example, the Pods of a
 * ReplicaSet have the same owner, labels and status. Equal parts therefore share one copy, which must not be modified.
 */

const recentParts = createBoundedCache<string, unknown>(4 * 1024 * 1024)

export function shareFacts(facts: ObjectFacts): ObjectFacts {
  const { group, owner, status, health, replicaCounts, desired, run, pod } = facts
  return {
    ...facts,
    group: shared(group),
    owner: shared(owner),
    status: shared(status),
    health: shared(health),
    replicaCounts: shared(replicaCounts),
    desired: shared(desired),
    run: shared(run),
    pod: pod && { node: shared(pod.node), claims: shared(pod.claims), state: shared(pod.state) },
  }
}

function shared<T>(part: T): T {
  if (part === null) return part
  const text = JSON.stringify(part)
  // The parts are plain data, so two with the same JSON are interchangeable.
  const known = recentParts.get(text) as T | undefined
  if (known === undefined) recentParts.set(text, part, text.length)
  return known ?? part
}
