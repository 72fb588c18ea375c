import { kinds } from '../kube/kinds'
import type { ObjectWrite, OnWritten } from '../kube/objectStore'
import type { DemoRequest } from './auditLog'
import { requesterOf } from './requester'

/** Maps storage paths to API resource names where they differ. */
const plurals: Readonly<Record<string, string>> = {
  minions: 'nodes',
  'services/specs': 'services',
  'services/endpoints': 'endpoints',
}

/** Builds the audit request for a write that etcd has committed. */
export function requestForWrite(
  { verb, object, kind, actor }: ObjectWrite,
  { revision, tookMs }: Parameters<OnWritten>[0],
): DemoRequest {
  const { path, apiVersion } = kinds[kind]
  const group = apiVersion.includes('/') ? (apiVersion.split('/')[0] ?? '') : ''
  const { namespace, name } = object.metadata
  const by = requesterOf(actor, object)
  // The API server sets the deletion timestamp itself, in response to a delete request.
  const startsDeletion = actor.manager === 'kube-apiserver'
  return {
    by,
    verb: startsDeletion ? 'delete' : verb,
    resource: plurals[path] ?? path.slice(path.indexOf('/') + 1),
    group,
    ...(actor.subresource === undefined ? {} : { subresource: actor.subresource }),
    namespace,
    name,
    code: verb === 'create' ? 201 : 200,
    tookMs,
    ...(verb === 'delete' ? {} : { revision }),
    reason: by.groups.includes('platform') ? 'RBAC: allowed by ClusterRoleBinding "platform"' : '',
  }
}
