import type { InputOf, ResponseOf } from '../contract'
import { runKinds } from '../core/cluster/runs'
import { timeOf } from '../core/time/instant'
import { clusterOf, type Scope } from '../query/common/scope'
import { workloadLanes } from '../query/workloads/lanes'
import { spanOf } from '../query/workloads/span'

type Steps = Awaited<ReturnType<Scope['reader']['workloadSteps']>>
type Lane = ResponseOf<'workloadLanes'>['items'][number]

/** An autoscaled workload can have many thousands of transitions in a long range. */
const maxSteps = 500

/** The counts of a run are its completions, and not replicas. */
const isRun = ({ kind, series }: Lane) => series !== undefined || kind === 'CronJob' || runKinds.includes(kind)

/** Adds the replica counts to the named lanes. The merged lane has none, because a sum hides a shortage. */
export async function lanesWithReplicas(
  scope: Scope,
  input: InputOf<'workloadLanes'>,
): Promise<ResponseOf<'workloadLanes'>> {
  const lanes = await workloadLanes(scope, input)
  if (lanes.items.length === 0) return lanes
  const cluster = await clusterOf(scope, input.cluster)
  const { epoch, from, to } = await spanOf(scope, cluster, input)
  const withReplicas = async (lane: Lane): Promise<Lane> => {
    const { kind, namespace, name } = lane
    const found = isRun(lane)
      ? null
      : await scope.reader.findTracked(cluster, epoch, { kind, group: null, namespace, name })
    if (found === null) return lane
    const steps = await scope.reader.workloadSteps(cluster, epoch, found.keyId, { from, to, limit: maxSteps })
    return { ...lane, replicas: changesOf(steps), ...(steps.length === maxSteps && { replicasTruncated: true }) }
  }
  return { ...lanes, items: await Promise.all(lanes.items.map(withReplicas)) }
}

function changesOf(steps: Steps): NonNullable<Lane['replicas']> {
  return steps
    .map(({ atMs, status, desired, ready, updated }) =>
      status === 'gone' || status === 'unrecorded'
        ? { at: timeOf(atMs), desired: null, ready: null, updated: null }
        : { at: timeOf(atMs), desired, ready, updated },
    )
    .filter(({ desired, ready, updated }, index, all) => {
      const previous = all[index - 1]
      return previous?.desired !== desired || previous.ready !== ready || previous.updated !== updated
    })
}
