import { isGone } from '../../kubernetes/dependencies/paths'
import { podSpecOf, replicasOf, serviceAccountOf } from '../../kubernetes/dependencies/podSpec'
import type { ChangeRow } from '../../store/store'
import { type Chain, chainTo, firstRooted, leadingTo, noCause, stateOf } from '../chain'
import { originOf, podsProblemOf } from '../follow'
import { lastBreakOf, specOf } from '../lastBreak'
import type { ObjectHistory } from '../objectHistory'
import { denialFinding } from './permissions'

/**
 * Explains why a controller stopped working. `write` is an earlier write by the controller. The audit log names the
 * service account that made the write. The workload that used this account at the time is taken to be the controller.
 */
export async function controllerOutageCause(history: ObjectHistory, write: ChangeRow, at: bigint): Promise<Chain> {
  const request = await history.requestOf(write.revision)
  const [, namespace, account = ''] =
    /^system:serviceaccount:([^:]+):(.+)$/.exec(request?.actingAs || (request?.user ?? '')) ?? []
  if (namespace === undefined) return noCause
  const lists = await Promise.all(
    ['deployments', 'statefulsets'].map((one) => history.all(one, namespace, write.revision)),
  )
  const [controller, ...others] = lists.flat().filter(({ object }) => serviceAccountOf(podSpecOf(object)) === account)
  if (controller === undefined || others.length > 0) return noCause
  const stop = await lastBreakOf(
    history,
    specOf(controller),
    at,
    (object) => isGone(object) || replicasOf(object) === 0,
  )
  if (stop !== null)
    return leadingTo(await originOf(history, stop), stateOf(controller, stop.revision, 'no longer runs its controller'))
  const current = await history.at(controller.key, at)
  if (current === null) return noCause
  const findings = [await podsProblemOf(history, current, at), await denialFinding(history, current, account, at)]
  return firstRooted(...findings.map((one) => async () => (one?.state === 'problem' ? chainTo(one) : noCause)))
}
