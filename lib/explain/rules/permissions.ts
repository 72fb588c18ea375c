import { groupBy } from '../../core/groupBy'
import { maxBigInt } from '../../core/int64'
import { builtInResources } from '../../kubernetes/decode/builtInResources'
import { type AccessRequest, isAllowed } from '../../kubernetes/dependencies/rbac'
import type { AuditRequest } from '../../store'
import { type Chain, noCause, type ObjectFinding, problem } from '../chain'
import { originOf } from '../follow'
import { lastBreak } from '../lastBreak'
import type { ObjectHistory } from '../objectHistory'
import type { ObjectVersion } from '../version'

/** Explains a denied request by the change to a role or binding that took the permission away. */

const deniedWindowMs = 900_000
const maxDeniedKinds = 3

export async function permissionCause(history: ObjectHistory, request: AccessRequest, at: bigint): Promise<Chain> {
  const prefixes = (cluster: string, namespaced: string) => [
    history.keyOf(cluster, null),
    ...(request.namespace === '' ? [] : [history.keyOf(namespaced, request.namespace)]),
  ]
  const [bindings, roles] = [prefixes('clusterrolebindings', 'rolebindings'), prefixes('clusterroles', 'roles')]
  const sources = [...bindings, ...roles].map((key) => ({ key, isPrefix: true, isSpecOnly: true }))
  const change = await history.cached(`permission ${at} ${JSON.stringify(request)}`, () =>
    lastBreak(history, sources, at, ({ under }) => !isAllowed(request, bindings.flatMap(under), roles.flatMap(under))),
  )
  return originOf(history, change)
}

function accessRequestOf(request: AuditRequest): AccessRequest {
  const [plural = '', ...domain] = request.resource.split('.')
  const group =
    [...builtInResources.values()].find(({ resource }) => resource === request.resource)?.group ?? domain.join('.')
  const { groups, verb, namespace, name, subresource } = request
  const resource = subresource === '' ? plural : `${plural}/${subresource}`
  return { user: request.actingAs || request.user, groups, verb, group, resource, namespace, name }
}

/** The requests that were denied shortly before `history.now`, newest first. */
export async function recentDenials(history: ObjectHistory): Promise<AuditRequest[]> {
  const { scope, cluster, now } = history
  const query = {
    kind: 'refused',
    fromMs: now.atMs - deniedWindowMs,
    toMs: now.atMs,
    limit: 1_000,
    before: null,
  } as const
  return (await history.cached('denied', () => scope.reader.notableRequests(cluster, query))).map(
    ({ request }) => request,
  )
}

/** Reports the recent requests of a service account that were denied because it lost a permission. */
export async function denialFinding(
  history: ObjectHistory,
  subject: ObjectVersion,
  account: string,
  at: bigint,
): Promise<ObjectFinding | null> {
  const denied = (await recentDenials(history)).filter(
    ({ user, actingAs, code }) =>
      code === 403 && (actingAs || user) === `system:serviceaccount:${subject.namespace}:${account}`,
  )
  const kinds = groupBy(denied, ({ verb, resource, subresource, namespace }) =>
    [verb, resource, subresource, namespace].join(),
  )
  for (const requests of [...kinds.values()].slice(0, maxDeniedKinds)) {
    const access = accessRequestOf(requests[0] as AuditRequest)
    const chain = await permissionCause(history, access, at)
    const last = chain.steps.at(-1)
    const row = last && (await history.rowAt(last.key, last.revision))
    // Allow one second of slack. etcdscope sees a change after it takes effect, so the first denial can appear earlier.
    const first = row && requests.findLast(({ atMs }) => atMs >= row.atMs - 1_000)
    if (!row || !first) continue
    const revision = await history.revisionBefore(first, 0)
    const summary = `is denied permission to ${access.verb} ${access.resource}`
    return problem(subject, maxBigInt(revision, row.revision), 'RequestsDenied', summary, async () => chain)
  }
  return null
}

export async function deniedRequestCause(history: ObjectHistory, request: AuditRequest): Promise<Chain> {
  return request.code === 403 ? permissionCause(history, accessRequestOf(request), history.now.revision) : noCause
}
