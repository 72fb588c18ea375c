import { bytesOfText } from '../../core/text/keyBytes'
import type { JsonObject } from '../../kubernetes/decode/decodeObject'
import { withDefaults } from '../../kubernetes/dependencies/limitRange'
import { objectIn } from '../../kubernetes/dependencies/paths'
import { amountOf, demandOf, templateOf } from '../../kubernetes/dependencies/podSpec'
import { type Chain, leadingTo, noCause, stateOf, unproven } from '../chain'
import { originOf } from '../follow'
import { lastBreakOf, specOf } from '../lastBreak'
import type { ObjectHistory } from '../objectHistory'
import { createdAt } from '../ownership'
import { soleCause, suspecting, suspectsIn } from '../suspects'
import type { ObjectChange } from '../version'
import { largestGrowth, latentMs } from './demand'
import { resourceBreak } from './limitRange'
import type { PodRejection } from './rejection'

/** Sums of fractional CPUs are not exact. */
const tolerance = 1e-9

/** Explains an exceeded quota: its limit was tightened, a default or overhead was raised, or a workload grew into it. */
export async function quotaCause(
  history: ObjectHistory,
  rejection: PodRejection,
  [name = '']: readonly string[],
): Promise<Chain> {
  const { workload, message, onset } = rejection
  const [, resource, requested] = /requested: ([^=]+)=([^,\s]+)/.exec(message) ?? []
  const quota = await history.get('resourcequotas', workload.namespace, name, onset.revision)
  if (quota === null || resource === undefined) return noCause
  const limitOf = (object: JsonObject | null) => {
    const limit = objectIn(object, 'spec.hard')[resource]
    return limit === undefined ? Number.POSITIVE_INFINITY : amountOf(limit)
  }
  const limit = limitOf(quota.object)
  const used = amountOf(/used: [^=]+=([^,\s]+)/.exec(message)?.[1])
  const fitsUnder = (object: JsonObject | null, demand: number) => used + demand <= limitOf(object) + tolerance
  const full = stateOf(quota, onset.revision, `has no room left for ${resource}`)
  const enlarged = await resourceBreak(
    history,
    rejection,
    name,
    (one) => !fitsUnder(one.quota, demandOf(withDefaults(one.spec, one.ranges), resource)),
  )
  if (enlarged?.row.resource === 'limitranges' || enlarged?.row.resource === 'runtimeclasses')
    return leadingTo(await originOf(history, enlarged), full)
  // Lowering the quota counts only if the Pod would have fit under the previous limit.
  const tightening = await lastBreakOf(
    history,
    specOf(quota),
    onset.revision,
    (object) => !fitsUnder(object, amountOf(requested)),
  )
  const growth = await largestGrowth(history, workload, resource, {
    after: tightening?.revision ?? 0n,
    onset,
    namespaces: [workload.namespace ?? ''],
  })

  /** Whether the Pod exceeded the quota right after this change. The usage is read from the quota's next version. */
  async function leftNoRoom({ key, revision }: ObjectChange): Promise<boolean> {
    const [next] = await history.changes({ key: bytesOfText(key), fromRevision: revision + 1n }, 1, 'asc')
    const then = objectIn((await history.at(key, next?.revision ?? revision))?.object, 'status.used')[resource ?? '']
    return amountOf(then) + amountOf(requested) > limit + tolerance
  }

  async function blame(...suspects: (ObjectChange | null)[]): Promise<Chain> {
    if (suspects.length > 0) return leadingTo(await soleCause(history, suspects), full)
    const isSurging = objectIn(workload.object, 'spec.strategy').type === 'RollingUpdate'
    if (!isSurging || rejection.admitted === null) return leadingTo(noCause, full)
    const edits = await suspectsIn(history, workload.key, rejection.admitted, onset.revision, templateOf)
    return leadingTo(unproven(suspecting(edits, [3, 'It started a rollout, which needs room for new Pods.'])), full)
  }

  // Growth by other workloads is irrelevant if the Pod exceeds even an unused quota.
  const isOversized = amountOf(requested) > limit + tolerance
  const grown = growth.filter(({ key }) => key === workload.key || !isOversized)
  if (tightening === null) return blame(...grown)
  const isLowered = Number.isFinite(limitOf(tightening.before?.object ?? null))
  const isImposed = tightening.revision > (await createdAt(history, workload))
  if (!isLowered && !isImposed) return blame(...grown)
  if (grown.every(({ revision }) => revision < tightening.revision)) return blame(tightening)
  if (onset.atMs - tightening.atMs > latentMs) return blame(...grown)
  // If the Pod still fit under the new limit, the later growth is a suspect too.
  return (await leftNoRoom(tightening)) ? blame(tightening) : blame(isLowered ? tightening : null, ...grown)
}
