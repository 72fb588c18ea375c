import type { ServerResponse } from 'node:http'
import type { Interceptor } from './fakeApiserver'

/** Ways in which one resource fails. The statuses and messages are those of Kubernetes 1.34. */

export interface Breakage {
  /** The reason that etcdscope must report. */
  readonly reason: string
  readonly interceptor: Interceptor
}

function fail(response: ServerResponse, code: number, message: string): true {
  response.writeHead(code, { 'content-type': 'application/json', ...(code === 429 && { 'retry-after': '1' }) })
  response.end(JSON.stringify({ kind: 'Status', apiVersion: 'v1', status: 'Failure', message, code }))
  return true
}

/** The first object is readable, so only a complete list names the cause. The watch cache cannot fill. */
const oneBadObject =
  (message: string): Interceptor =>
  ({ watch, url }, response) =>
    watch
      ? fail(response, 429, 'storage is (re)initializing')
      : url.searchParams.get('limit') !== '1' && fail(response, 500, message)

export const breakages = {
  undecryptable: {
    reason: 'decryption',
    interceptor: oneBadObject(
      'Internal error occurred: unable to transform key "/registry/secrets/vault/retired": no matching key was found for the provided AES transformer',
    ),
  },
  undecodable: {
    reason: 'decoding',
    interceptor: oneBadObject(
      "couldn't get version/kind; json parse error: invalid character 'g' looking for beginning of value",
    ),
  },
  deadWebhook: {
    reason: 'conversion',
    interceptor: oneBadObject(
      'conversion webhook for db.acme.example/v1beta1, Kind=Database failed: Post "https://hook.operators.svc:443/convert?timeout=30s": dial tcp 10.96.7.7:443: connect: connection refused',
    ),
  },
  throttled: {
    reason: 'flow-control',
    interceptor(_request, response) {
      response.writeHead(429, { 'retry-after': '1' }).end('Too many requests, please try again later.\n')
      return true
    },
  },
  unavailable: {
    reason: 'server-error',
    interceptor: (_request, response) => fail(response, 503, 'service unavailable'),
  },
  hanging: { reason: 'no-response', interceptor: () => true },
  forbidden: { reason: 'forbidden', interceptor: (_request, response) => fail(response, 403, 'forbidden') },
  itemsWithoutRevision: {
    reason: 'unsupported',
    interceptor({ watch, url }, response) {
      const object = '{"metadata":{"name":"aggregated"}}'
      if (url.searchParams.get('limit') === '1') return false
      response.end(watch ? `{"type":"ADDED","object":${object}}\n` : `{"metadata":{},"items":[${object}]}`)
      return true
    },
  },
} satisfies Record<string, Breakage>
