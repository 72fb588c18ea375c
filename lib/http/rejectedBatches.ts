import type { IncomingMessage, ServerResponse } from 'node:http'
import type { Log } from '../core/log'

/** The largest accepted audit batch. The API server sends at most 10 MiB per batch if truncation is enabled. */
export const auditBatchBytes = 16 * 1024 * 1024

export interface BatchRejection {
  readonly status: number
  readonly reason: string
  readonly batches: number
  readonly lastMs: number
}

const route = /^\/api\/v1\/clusters\/([^/?]+)\/audit-events(?:\?|$)/
/** Bounds memory, because unauthenticated clients can put any cluster name in the URL. */
const maxEntries = 500

/**
 * Counts the audit webhook batches that this process has rejected. The API server drops a rejected batch, so the
 * changes that it describes get no authors. Counting happens in the HTTP server instead of the route, because the Host
 * check rejects requests before any route runs.
 */
export class RejectedBatches {
  readonly #entries = new Map<string, BatchRejection & { readonly cluster: string }>()
  readonly #log: Log

  constructor(log: Log) {
    this.#log = log
  }

  observe(request: IncomingMessage, response: ServerResponse): void {
    const cluster = request.method === 'POST' ? route.exec(request.url ?? '')?.[1]?.slice(0, 100) : undefined
    if (cluster === undefined) return
    response.once('close', () => {
      const { statusCode: status } = response
      if (status < 400) return
      const reason = reasonOf(status, request)
      const key = `${cluster} ${status} ${reason}`
      const batches = (this.#entries.get(key)?.batches ?? 0) + 1
      if (batches === 1 && this.#entries.size >= maxEntries) return
      if (batches === 1)
        this.#log(`${cluster}: rejected a batch of audit events with status ${status}. ${reason}`, 'warn')
      this.#entries.set(key, { cluster, status, reason, batches, lastMs: Date.now() })
    })
  }

  /** Lists a cluster's rejections, plus those for unknown cluster names, because such names are probably typos. */
  of(cluster: string): BatchRejection[] {
    return [...this.#entries.values()]
      .filter((entry) => entry.cluster === cluster || entry.status === 404)
      .sort((a, b) => b.lastMs - a.lastMs)
  }
}

const reasons: Readonly<Record<number, string>> = {
  400: 'The request is not a valid audit.k8s.io EventList.',
  401: 'The token is invalid, expired or revoked.',
  403: 'The token lacks the sender role for this cluster.',
  404: 'The cluster name in the webhook URL is unknown.',
  421: 'The host name in the webhook URL is unknown. Add it to ETCDSCOPE_EXTERNAL_URL.',
  429: 'The sender exceeded the request limit.',
}

function reasonOf(status: number, { headers }: IncomingMessage): string {
  if (status === 401 && headers.authorization === undefined) {
    return headers['x-forwarded-proto'] === 'https'
      ? 'The request has no token.'
      : 'The request has no token. The API server sends its token only to an https:// URL.'
  }
  if (status === 400 && Number(headers['content-length']) > auditBatchBytes) {
    return 'The batch is larger than 16 MiB. Start the API server with --audit-webhook-truncate-enabled.'
  }
  return reasons[status] ?? 'The batch could not be stored. See the etcdscope log.'
}
