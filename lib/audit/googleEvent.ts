import type { JsonObject } from '../core/json/jsonObject'
import { listIn, objectIn, textIn } from './json'

/**
 * Converts a Google Cloud Audit Logs entry to an API server audit event. The entry has no level, stage or objectRef, so
 * the request is parsed from its method and resource names.
 */
export function googleEvent(entry: JsonObject): JsonObject {
  const payload = objectIn(entry, 'protoPayload')
  const verb = textIn(payload, 'methodName').split('.').at(-1)
  const resourcePath = textIn(payload, 'resourceName').split('/')
  // Read the group from the resource name. The method name abbreviates it, as in `io.k8s.authorization.rbac`.
  const group = resourcePath[0] === 'core' ? '' : resourcePath[0]
  const namespaced = resourcePath[2] === 'namespaces' && resourcePath.length > 4
  const [resource = '', name = '', subresource = ''] = resourcePath.slice(namespaced ? 4 : 2)
  const client = objectIn(payload, 'requestMetadata')
  const status = objectIn(payload, 'status')
  const response = objectIn(payload, 'response')
  const at = textIn(entry, 'timestamp')
  return {
    auditID: textIn(objectIn(entry, 'operation'), 'id') || textIn(entry, 'insertId'),
    stage: 'ResponseComplete',
    verb,
    user: { username: textIn(objectIn(payload, 'authenticationInfo'), 'principalEmail') },
    sourceIPs: [textIn(client, 'callerIp')].filter((ip) => ip !== ''),
    userAgent: textIn(client, 'callerSuppliedUserAgent'),
    objectRef: { apiGroup: group, resource, name, subresource, ...(namespaced ? { namespace: resourcePath[3] } : {}) },
    responseStatus: { code: codeOf(status.code, listIn(payload, 'authorizationInfo')) },
    ...(Object.keys(response).length === 0 ? {} : { responseObject: response }),
    requestReceivedTimestamp: at,
    stageTimestamp: at,
    annotations: entry.labels,
    sourceCluster: textIn(objectIn(entry.resource, 'labels'), 'cluster_name'),
  }
}

/** Maps gRPC status codes to HTTP status codes. */
const codes: Readonly<Record<number, number>> = { 3: 400, 5: 404, 6: 409, 7: 403, 8: 429, 10: 409, 16: 401 }

function codeOf(code: unknown, authorizations: readonly unknown[]): number {
  if (typeof code === 'number' && code !== 0) return codes[code] ?? 500
  return authorizations.length === 0 ? 0 : 200
}
