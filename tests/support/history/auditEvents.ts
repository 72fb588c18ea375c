import { requestOf } from '@/lib/audit/requestOf'
import type { AuditRequest } from '@/lib/store'

export interface EventOptions {
  readonly user: string
  readonly verb: string
  readonly atMs: number
  /** The object's name. Pass an empty string for a `generateName` request. */
  readonly name?: string
  /** The user agent, which is also the field manager. It defaults to the user's name followed by `-cli`. */
  readonly agent?: string
  readonly subresource?: string
  readonly code?: number
  /** The resourceVersion that an update specifies. */
  readonly replaces?: number
  /** The resourceVersion in the response. Setting it raises the audit level to RequestResponse. */
  readonly returns?: number
  /** The body of a delete request. Setting it raises the audit level to Request. */
  readonly deleteOptions?: object
}

/** A request for a ConfigMap in the namespace `shop` that takes 10 ms. */
export function configMapRequest(options: EventOptions): AuditRequest {
  const { user, verb, atMs, name = 'menu', agent = `${user}-cli`, subresource, replaces, returns } = options
  const { namespace = 'shop' } = options
  const request = requestOf({
    level: returns ? 'RequestResponse' : options.deleteOptions ? 'Request' : 'Metadata',
    requestObject: options.deleteOptions,
    auditID: `${user}-${verb}-${atMs}`,
    stage: 'ResponseComplete',
    verb,
    requestURI: `/api/v1/namespaces/${namespace}/configmaps`,
    user: { username: user },
    userAgent: `${agent}/v1`,
    objectRef: { resource: 'configmaps', namespace, name, subresource, resourceVersion: replaces?.toString() },
    responseStatus: {
      code: options.code ?? (verb === 'create' ? 201 : 200),
      details: verb === 'delete' ? { uid: 'u-1' } : undefined,
    },
    responseObject: returns && { kind: 'ConfigMap', metadata: { name, resourceVersion: String(returns) } },
    requestReceivedTimestamp: new Date(atMs).toISOString(),
    stageTimestamp: new Date(atMs + 10).toISOString(),
  })
  if (request === null) throw new Error('The audit event was not accepted.')
  return request
}
