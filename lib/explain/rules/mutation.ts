import { prefixRange } from '../../core/text/keyBytes'
import type { JsonObject } from '../../kubernetes/decode/decodeObject'
import { controllerOf } from '../../kubernetes/decode/identity'
import { isSame, labelsOf, numberIn, objectIn } from '../../kubernetes/dependencies/paths'
import { containersOf, podSpecOf, templateOf } from '../../kubernetes/dependencies/podSpec'
import { differences } from '../../kubernetes/describe/differences'
import { dotted } from '../../kubernetes/describe/phrases'
import { withoutValues } from '../../kubernetes/describe/withheldValues'
import { type Chain, leadingTo, type ObjectFinding, problem, stateOf } from '../chain'
import { onsetOf, readObjectChange } from '../lastBreak'
import type { ObjectHistory } from '../objectHistory'
import { createdAt, hasSameTemplate } from '../ownership'
import { limitRangeEdits, soleCause } from '../suspects'
import type { ObjectVersion } from '../version'
import { type Admitted, interceptionStart, intercepts, webhooksOf } from './webhookMatch'

/** Explains objects that differ from their template because they were altered at admission. */

/** The lowest `status.collisionCount` that is reported. A single template hash collision can happen by chance. */
const minCollisions = 3

/**
 * Finds the changes after revision `after` that made a mutating webhook intercept the object. If `after` is 0 and such
 * a change is not recorded for one of the matching webhooks, the result is empty.
 */
async function webhookStarts(history: ObjectHistory, admitted: Admitted, after: bigint, at: bigint) {
  const namespace = await history.get('namespaces', null, admitted.namespace ?? '', at)
  const webhooks = (await webhooksOf(history, ['mutating'], at)).filter(({ webhook }) =>
    intercepts(webhook, admitted, namespace?.object ?? null),
  )
  const starts = await Promise.all(webhooks.map((one) => interceptionStart(history, one, admitted, [], at)))
  const recent = starts.filter((one) => one !== null && one.revision > after)
  return after > 0n || recent.length === starts.length ? recent : []
}

/**
 * Finds the webhook or LimitRange change that began to alter Pods after revision `after`. A LimitRange default counts
 * only if the request or limit that it sets differs between `pod` and the working Pod `good`.
 */
export async function injectionCause(
  history: ObjectHistory,
  pod: ObjectVersion,
  after: bigint,
  good?: ObjectVersion,
): Promise<Chain> {
  const at = await createdAt(history, pod)
  const admitted = { resources: ['pods'], namespace: pod.namespace, labels: labelsOf(pod.object) }
  const amountsOf = ({ object }: ObjectVersion, kind: string, name: string) =>
    containersOf(podSpecOf(object)).map((one) => objectIn(one, `resources.${kind}`)[name])
  const appliedDefaults = (range: JsonObject | null) =>
    Object.entries({ requests: 'defaultRequest', limits: 'default' }).map(([kind, field]) =>
      Object.entries(objectIn(range, `spec.limits.${field}`)).filter(
        ([name]) => good && !isSame(amountsOf(good, kind, name), amountsOf(pod, kind, name)),
      ),
    )
  return soleCause(history, [
    ...(await limitRangeEdits(history, pod.namespace, { after, at }, appliedDefaults)),
    ...(await webhookStarts(history, admitted, after, at)),
  ])
}

/** Reports a Deployment that keeps creating ReplicaSets, because admission makes each differ from the template. */
export async function runawayFinding(
  history: ObjectHistory,
  deployment: ObjectVersion,
  at: bigint,
): Promise<ObjectFinding | null> {
  const collisions = numberIn(deployment.object, 'status.collisionCount') ?? 0
  if (deployment.resource !== 'deployments' || collisions < minCollisions) return null
  const keyRange = prefixRange(history.keyOf('replicasets', deployment.namespace, `${deployment.name}-`))
  const rows = await history.changes({ keyRange, ops: ['create'], toRevision: at }, 10)
  const newest = (await Promise.all(rows.map((row) => readObjectChange(history, row))))
    .map(({ after }) => after)
    .find((one) => one !== null && controllerOf(one.object)?.name === deployment.name)
  const then = newest && (await history.at(deployment.key, newest.revision))
  if (!newest || !then || hasSameTemplate(newest.object, then.object)) return null
  const versions = [then, newest].map(({ object }) => ({ template: templateOf(object) }))
  const field = differences(versions[0], versions[1], [], 5)
    .map((one) => dotted(withoutValues(one, versions, null).path))
    .find((path) => !path.includes('pod-template-hash'))
  const { revision } = await onsetOf(
    history,
    deployment,
    (object) => (numberIn(object, 'status.collisionCount') ?? 0) > 0,
  )
  const admitted = { resources: ['replicasets'], namespace: deployment.namespace, labels: labelsOf(newest.object) }
  const summary = `creates ReplicaSets without end (collisionCount ${collisions})`
  return problem(deployment, revision, 'RunawayReplicaSets', summary, async () =>
    leadingTo(
      await soleCause(history, await webhookStarts(history, admitted, 0n, revision)),
      stateOf(
        newest,
        newest.revision,
        `was altered at admission, so its ${field ?? 'template'} differs from the Deployment`,
      ),
    ),
  )
}
