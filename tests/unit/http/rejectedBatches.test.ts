import { EventEmitter } from 'node:events'
import { expect, it } from 'vitest'
import { RejectedBatches } from '@/lib/http/rejectedBatches'

function observed(...posts: [cluster: string, statusCode: number, headers?: object][]) {
  const log: string[] = []
  const batches = new RejectedBatches((line) => log.push(line))
  for (const [cluster, statusCode, headers = {}] of posts) {
    const response = Object.assign(new EventEmitter(), { statusCode })
    batches.observe({ method: 'POST', url: `/api/v1/clusters/${cluster}/audit-events?timeout=30s`, headers }, response)
    response.emit('close')
  }
  return { log, rejected: batches.of('prod') }
}

it('counts rejected batches per cluster and logs each reason once', () => {
  const { log, rejected } = observed(['prod', 200], ['prod', 403], ['prod', 403], ['test', 403])
  expect(rejected).toMatchObject([{ status: 403, batches: 2 }])
  expect(log).toHaveLength(2)
})

it.each<[string, number, object, string]>([
  ['prod', 401, {}, 'only to an https:// URL'],
  ['prod', 401, { authorization: 'Bearer x' }, 'invalid, expired or revoked'],
  ['prod', 400, { 'content-length': '20000000' }, '--audit-webhook-truncate-enabled'],
  ['prdo', 404, {}, 'cluster name in the webhook URL'],
])('explains a post to %s with status %i and headers %j', (cluster, status, headers, reason) => {
  expect(observed([cluster, status, headers]).rejected[0].reason).toContain(reason)
})
