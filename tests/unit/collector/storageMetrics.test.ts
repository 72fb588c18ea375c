import { readFileSync } from 'node:fs'
import { gunzipSync } from 'node:zlib'
import { describe, expect, it } from 'vitest'
import { createStorageSampler } from '@/lib/collector/apiserver/storageSampler'
import { storageScrape } from '@/lib/collector/apiserver/storageScrape'

/** The fixtures are two scrapes of one real API server. The expected totals were added up with awk. */

const fixture = (name: string) =>
  gunzipSync(
    readFileSync(new URL(`../../fixtures/metrics/kube-apiserver-1.34.3-${name}.txt.gz`, import.meta.url)),
  ).toString()
const [first, later] = [fixture('first'), fixture('later')]
const requestsBetween = 582 - 567
const gib = 1024 ** 3

const without = (text: string, name: string) => text.replace(new RegExp(`^(# \\w+ )?${name}[ {].*\n`, 'gm'), '')
const startedAt = (text: string, start: number) => text.replace(/^(process_start_time_seconds) .*/m, `$1 ${start}`)
const sized = (bytes: number) => `apiserver_storage_size_bytes{storage_cluster_id="etcd-0"} ${bytes}\n`

/** Scrapes the texts 30 seconds apart, and returns the result of each. */
function sampled(texts: readonly string[], version = '1.34.3', quotaBytes?: number) {
  const sample = createStorageSampler(quotaBytes)
  return texts.map((text, i) => sample(storageScrape(text, i * 30_000), version))
}
const totalOf = ({ samples }, metric: string) =>
  samples.some((one) => one.metric === metric)
    ? samples.reduce((sum, one) => sum + (one.metric === metric ? one.value : 0), 0)
    : null
const requestsOf = (result) => totalOf(result, 'etcd_request_duration_seconds')

describe('requests to etcd', () => {
  it('are added up by operation', () => {
    const results = sampled([first, later])
    expect(results.map(requestsOf)).toEqual([null, requestsBetween])
    const creates = results[1].samples.find(({ labels, histogram }) => histogram && labels.operation === 'create')
    expect(creates).toMatchObject({ labels: { operation: 'create' }, value: 192 - 190, spanMs: 30_000 })
    expect(results[1].samples.length).toBeLessThan(50)
  })

  it('are compared only between scrapes of the same process', () => {
    const results = sampled([startedAt(first, 1), startedAt(later, 2), startedAt(later, 1), startedAt(later, 2)])
    expect(results.map(requestsOf)).toEqual([null, null, requestsBetween, 0])
  })

  it('are not compared if the process is unknown', () => {
    const texts = [first, later].map((text) => without(text, 'process_start_time_seconds'))
    expect(sampled(texts).map(requestsOf)).toEqual([null, null])
  })

  it('have an error count of 0 until a request fails, or null if the API server does not count errors', () => {
    const errorsOf = (texts: string[]) => totalOf(sampled(texts)[1], 'etcd_request_errors_total')
    const failed = (resource: string) => `etcd_request_errors_total{operation="get",resource="${resource}"} 2\n`
    expect(errorsOf([first, later])).toBe(0)
    expect(errorsOf([first, later + failed('pods') + failed('leases')])).toBe(4)
    expect(errorsOf([first, later].map((text) => without(text, 'etcd_requests_total')))).toBeNull()
  })
})

describe('renamed metrics', () => {
  it.each(['apiserver_storage_size_bytes', 'apiserver_storage_db_total_size_in_bytes', 'etcd_db_total_size_in_bytes'])(
    'give the size as %s',
    (name) => {
      const [{ storage }] = sampled([later.replaceAll('apiserver_storage_size_bytes', name)])
      expect(storage?.dbSizeBytes).toBe(286_720)
    },
  )

  const current = 'apiserver_resource_objects{group="apps",resource="deployments"} 7\n'
  const deprecated = 'apiserver_storage_objects{resource="deployments.apps"} 7\n'
  it.each([
    current,
    current + deprecated,
    `${deprecated}apiserver_storage_objects{resource="pods"} -1\n`,
    'etcd_object_counts{resource="deployments.apps"} 7\n',
  ])('give each readable object count once: %j', (text) => {
    expect(sampled([text])[0].samples).toMatchObject([
      { metric: 'apiserver_storage_objects', labels: { resource: 'deployments.apps' }, value: 7 },
    ])
  })
})

describe('the database', () => {
  it('has the largest size that any scrape reported in the last 15 minutes', () => {
    const sizes = sampled([900, ...Array(30).fill(500)].map(sized)).map(({ storage }) => storage?.dbSizeBytes)
    expect(sizes.slice(-2)).toEqual([900, 500])
  })

  it.each([
    ['1.34.3', 1, 2 * gib],
    ['1.34.3', 2.01, 2 * gib],
    ['1.34.3', 3, 8 * gib],
    ['1.34.3', 9, null],
    ['1.33.5-eks-3025e55', 1, 8 * gib],
    ['1.33.5-gke.1201000', 1, 6 * gib],
  ])('of version %s with %d GiB has the assumed quota %d', (version, size, quotaBytes) => {
    const [{ storage }] = sampled([sized(size * gib)], version)
    expect(storage).toMatchObject({ quotaBytes, quotaAssumed: quotaBytes !== null })
  })

  it('has the configured quota', () => {
    const [result] = sampled([sized(3 * gib)], '1.34.3', 4 * gib)
    expect(result.storage).toEqual({ dbSizeBytes: 3 * gib, quotaBytes: 4 * gib, quotaAssumed: false })
    expect(totalOf(result, 'etcd_server_quota_backend_bytes')).toBe(4 * gib)
  })
})
