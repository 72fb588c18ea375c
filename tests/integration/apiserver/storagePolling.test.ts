// @module-tag gate

import { once } from 'node:events'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { createServer } from 'node:http'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { apiLimits } from '@/lib/apiserver'
import { createApiView } from '@/lib/collector/apiserver/apiView'
import { pollStorageMetrics } from '@/lib/collector/apiserver/watchStorage'
import { systemClock } from '@/lib/core/clock'

const metricsOf = (processStart: number, requests: number) => `apiserver_storage_size_bytes 1000000
process_start_time_seconds ${processStart}
# TYPE etcd_request_duration_seconds histogram
etcd_request_duration_seconds_bucket{operation="get",le="+Inf"} ${requests}
etcd_request_duration_seconds_sum{operation="get"} ${requests}
etcd_request_duration_seconds_count{operation="get"} ${requests}
`

async function poll(metrics: () => string, rounds: number, metricsUrls: string[] = [], user?: object) {
  const server = createServer(({ url }, response) => response.end(url === '/metrics' ? metrics() : '{}'))
  await once(server.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => void server.close())
  const folder = await mkdtemp(path.join(tmpdir(), 'etcdscope-storage-'))
  onTestFinished(() => rm(folder, { recursive: true }))
  const kubeconfig = path.join(folder, 'kubeconfig')
  const clusters = [
    { name: 'test', cluster: { server: `${user ? 'https' : 'http'}://127.0.0.1:${server.address().port}` } },
  ]
  const contexts = [{ name: 'test', context: { cluster: 'test', user: user && 'test' } }]
  await writeFile(kubeconfig, JSON.stringify({ clusters, contexts, users: [{ name: 'test', user }] }))
  const view = createApiView()
  view.identified({ clusterId: null, version: '1.34.3', revision: 1n })

  const [abort, seconds] = [new AbortController(), [] as number[]]
  let nowMs = 0
  async function sleep(ms: number, signal?: AbortSignal) {
    if (ms === apiLimits.responseTimeoutMs || signal !== abort.signal) return systemClock.sleep(ms, signal)
    nowMs += ms
    if (seconds.push(ms / 1_000) === rounds) abort.abort()
  }
  await pollStorageMetrics({
    kubernetes: { kubeconfig, context: 'test' },
    settings: { metricsIntervalMs: 60_000, metricsUrls },
    cluster: { id: 1, name: 'test' },
    view,
    writer: { writeSamples: async () => undefined },
    clock: { nowMs: () => nowMs, sleep },
    signal: abort.signal,
    log: () => undefined,
  })
  return { seconds, restrictions: view.view().restrictions }
}

it.each([
  [1, [2, 60, 60, 60]],
  [3, [2, 4, 8, 60]],
])('scrapes %i API servers in quick succession only until it has a rate', async (servers, expectedSeconds) => {
  let scrapes = 0
  const { seconds } = await poll(() => metricsOf(1 + (scrapes % servers), ++scrapes), expectedSeconds.length)
  expect(seconds).toEqual(expectedSeconds)
})

it('reports a missing database size only if the members do not supply it', async () => {
  const withoutSize = () => 'process_start_time_seconds 1\n'
  expect((await poll(withoutSize, 1)).restrictions).toMatchObject([
    { what: expect.stringContaining('no database size') },
  ])
  expect((await poll(withoutSize, 1, ['http://etcd.test:2381'])).restrictions).toEqual([])
})

it('keeps trying while a plugin fails, so that its error ends with the sign-in', async () => {
  const exec = { apiVersion: 'client.authentication.k8s.io/v1', command: 'false', interactiveMode: 'Never' }
  const { seconds, restrictions } = await poll(() => '', 4, [], { exec })
  expect(restrictions).toMatchObject([{ what: expect.stringContaining('credential plugin') }])
  expect(seconds).toEqual([2, 2, 2, 2])
})
