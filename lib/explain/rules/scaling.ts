import { replicasOf } from '../../kubernetes/dependencies/podSpec'
import { type Chain, noCause, unproven } from '../chain'
import { provenMs, workedAt } from '../inference/exposure'
import { editsOf } from '../lastBreak'
import type { ObjectHistory } from '../objectHistory'
import { podsOf, workloadOf } from '../ownership'
import { suspecting } from '../suspects'
import type { ObjectChange, ObjectVersion } from '../version'
import { latentMs } from './demand'

const addedBy = ({ before, after }: ObjectChange) =>
  before === null || after === null ? 0 : replicasOf(after.object) - replicasOf(before.object)

/**
 * Suspects the scaling that created a Pod which fails from its start. More Pods can exhaust anything, inside or outside
 * the cluster, but can also just reveal another fault. The scaling therefore ranks below an edit that no Pod has tested.
 */
export async function scalingSuspects(history: ObjectHistory, pod: ObjectVersion, since: bigint): Promise<Chain> {
  const workload = await workloadOf(history, pod, pod.revision)
  const pods = await podsOf(history, workload, 0n, pod.revision)
  const own = pods.findLast(({ key }) => key === pod.key)
  const [created, failed] = await Promise.all([own && history.at(pod.key, own.created), history.at(pod.key, since)])
  if (!own || !created) return noCause
  const worked = workedAt(own)
  if (worked !== undefined && (failed ?? pod).atMs - worked.atMs >= provenMs) return noCause
  const edits = await editsOf(history, workload.key, await history.revisionBefore(created, latentMs), own.created)
  // Any later Pod replaces another one.
  const scaling = edits.findLast((edit) => {
    const earlier = pods.filter((one) => one.created > edit.revision && one.created < own.created)
    return earlier.length < addedBy(edit)
  })
  return unproven(
    suspecting([scaling ?? null], [2, `It scaled ${workload.name} up, and a Pod that it added does not work.`]),
  )
}
