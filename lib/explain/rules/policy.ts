import { maxBigInt } from '../../core/int64'
import type { JsonObject } from '../../kubernetes/decode/decodeObject'
import { labelsOf } from '../../kubernetes/dependencies/paths'
import { podSpecOf, templateOf } from '../../kubernetes/dependencies/podSpec'
import { type Difference, differences } from '../../kubernetes/describe/differences'
import { type Chain, noCause, reasonIf, unproven } from '../chain'
import { mentions } from '../inference/fieldEvidence'
import { editsOf } from '../lastBreak'
import type { ObjectHistory } from '../objectHistory'
import { createdAt } from '../ownership'
import { soleCause, suspecting, unreverted } from '../suspects'
import type { ObjectChange } from '../version'
import { latentMs } from './demand'
import type { PodRejection } from './rejection'

/**
 * Decides whether to blame a policy or the Pod template that it rejects, when etcdscope cannot evaluate the policy. The
 * template passed the policy when the last Pod was admitted, so only later changes can be the cause.
 */

export interface Policy {
  /** The change that made the policy apply to the Pods. Earlier edits of the policy did not affect them. */
  readonly start?: ObjectChange | null
  /** The edits after a revision that can alter the policy's decision. */
  edits?(after: bigint): Promise<ObjectChange[]>
  /** Whether the policy can depend on a field of the template. By default, it can depend on any. */
  reads?(difference: Difference): boolean
  /** Set for a webhook, whose decision can change without any recorded change. */
  readonly isExternal?: boolean
}

export async function policyOrTemplate(
  history: ObjectHistory,
  rejection: PodRejection,
  policy: Policy,
): Promise<Chain> {
  const { workload, message, onset, admitted } = rejection
  const success = admitted ?? (await history.revisionBefore(onset, latentMs))
  const start = policy.start && policy.start.revision > success ? [policy.start] : []
  const imposed = [...start, ...((await policy.edits?.(maxBigInt(success, start[0]?.revision ?? 0n))) ?? [])]
  const edits = await editsOf(history, workload.key, admitted ?? 0n, onset.revision)
  if (admitted === null) {
    const created = await createdAt(history, workload)
    // No Pod of this workload was ever admitted. Blame a recent policy change if it is newer than the workload, or if
    // the namespace already had Pods when the policy changed. Otherwise, blame the creation of the workload.
    const applies = await Promise.all(imposed.map((one) => one.revision > created || hadPods(history, rejection, one)))
    const suspects = imposed.filter((_, index) => applies[index])
    return soleCause(history, suspects.length > 0 ? suspects : edits.filter(({ revision }) => revision === created))
  }
  const labels = (object: JsonObject | undefined) => labelsOf(templateOf(object ?? null))
  const changed = unreverted(
    edits.map((change) => ({
      change,
      found: [
        ...(change.before
          ? differences(podSpecOf(change.before.object), podSpecOf(change.after?.object ?? null), [], 50)
          : []),
        ...differences(labels(change.before?.object), labels(change.after?.object), ['labels'], 20),
      ].filter((one) => policy.reads?.(one) ?? true),
    })),
  )
  const named = changed.filter(({ found }) => found.some((one) => mentions(message, one)))
  // If the policy's history is not visible, it may have changed as well.
  if (imposed.length === 0 && named.length === 0 && history.isIncomplete) return noCause
  const inTemplate = (named.length > 0 ? named : changed).map(({ change }) => change)
  const chain = await soleCause(history, [...imposed, ...inTemplate])
  if (chain.isRooted && (!policy.isExternal || start.length > 0)) return chain
  return unproven([
    ...suspecting(imposed, [4, 'It changed the policy that rejects the Pods, or made it apply.']),
    ...suspecting(
      inTemplate,
      [2, 'No Pod has been admitted since it changed the template.'],
      ...reasonIf(named.length > 0, 3, 'The rejection names the changed field.'),
    ),
  ])
}

async function hadPods(
  history: ObjectHistory,
  { workload }: PodRejection,
  { revision }: ObjectChange,
): Promise<boolean> {
  const filter = { resources: ['pods'], namespaces: [workload.namespace ?? ''], toRevision: revision }
  return (await history.changes(filter, 1)).length > 0
}
