import { requestOf } from '@/lib/audit/requestOf'
import type { AuditRequest } from '@/lib/store'

export interface EventOptions {
  readonly user: string
  readonly verb: string
  readonly atMs: number
  /** Empty for a `generateName` request. */
  readonly name?: string
  /** Defaults to `USER-cli`, which is also the field manager. */
  readonly agent?: string
  readonly subresource?: string
  readonly code?: number
  /** The resourceVersion that an update specifies. */
  readonly replaces?: number
  /** The resourceVersion in the response, at the RequestResponse level. */
  readonly returns?: number
  /** The body of a deletion, at the Request level. */
  readonly deleteOptions?: object
}

/** A request for a ConfigMap in the namespace `shop` that takes 10 ms. */
export function configMapRequest(options: EventOptions): AuditRequest {
  const { user, verb, atMs, name = 'menu', agent = `${user}-cli`, subresource, replaces, returns } = options
  const request = requestOf({
    level: returns ? 'RequestResponse' : options.deleteOptions ? 'Request' : 'Metadata',
    requestObject: options.deleteOptions,
    auditID: `${user}-${verb}-${atMs}`,
    stage: 'ResponseComplete',
    verb,
    requestURI: '/api/v1/namespaces/shop/configmaps',
    user: { username: user },
    userAgent: `${agent}/v1`,
    objectRef: { resource: 'configmaps', namespace: 'shop', name, subresource, resourceVersion: replaces?.toString() },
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
