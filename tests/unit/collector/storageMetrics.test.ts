import { readFileSync } from 'node:fs'
import { gunzipSync } from 'node:zlib'
import { describe, expect, it } from 'vitest'
import { providerQuotaBytes } from '@/lib/collector/apiserver/providerQuota'
import { createStorageSampler } from '@/lib/collector/apiserver/storageSampler'
import { storageScrape } from '@/lib/collector/apiserver/storageScrape'
import { AppError } from '@/lib/core/errors'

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
function sampled(texts: readonly string[], providerBytes: number | null = null, quotaBytes?: number) {
  const sample = createStorageSampler(quotaBytes)
  return texts.map((text, i) => sample(storageScrape(text, i * 30_000), providerBytes))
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
    expect(results[1].samples.length).toBeLessThan(80)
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

describe('the load by resource', () => {
  const loads = ({ samples }, metric: string) =>
    samples.filter((one) => one.metric === metric).map(({ labels, value }) => [...Object.values(labels), value])
  const fetched = (labels: string, count: number) =>
    `apiserver_storage_list_fetched_objects_total{${labels}} ${count}\n`
  const start = 'process_start_time_seconds 1\n'

  it('keeps the ten largest increases, not the largest totals', () => {
    const scrape = (factor: number) =>
      start + Array.from({ length: 12 }, (_, i) => fetched(`resource="r${i}"`, 1000 * (12 - i) + factor * i)).join('')
    const listed = loads(sampled([scrape(0), scrape(1)])[1], 'etcdscope_storage_listed_objects_total')
    expect(listed).toEqual([11, 10, 9, 8, 7, 6, 5, 4, 3, 2].map((i) => [`r${i}`, i]))
  })

  it('takes the estimated size as the total of a resource', () => {
    const size = 'apiserver_resource_size_estimate_bytes{group="apps",resource="deployments"} 900\n'
    const count = 'apiserver_resource_objects{group="apps",resource="deployments"} 3\n'
    expect(loads(sampled([size + count])[0], 'etcdscope_storage_estimated_bytes')).toEqual([['deployments.apps', 900]])
  })

  it('leaves out the lists that the cache serves', () => {
    const lists = fetched('resource="pods",storage="etcd"', 3) + fetched('resource="pods",storage="watchcache"', 900)
    expect(loads(sampled([start, start + lists])[1], 'etcdscope_storage_listed_objects_total')).toEqual([['pods', 3]])
  })

  it('has the time of servers before 1.34, which name the resource in `type`', () => {
    const older = (text: string) =>
      text.replace(/(duration_seconds_\w+\{)group="",(operation="\w+"),resource=/g, '$1$2,type=')
    const times = (texts: string[]) => loads(sampled(texts)[1], 'etcdscope_storage_request_seconds_total')
    expect(older(later)).toContain('operation="create",type="configmaps"')
    expect(times([first, later].map(older))).toEqual(times([first, later]))
    expect(times([first, later])).toHaveLength(10)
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
    [null, 1, 2 * gib, true],
    [null, 2.01, 2 * gib, true],
    [null, 3, 8 * gib, true],
    [null, 9, null, undefined],
    [6 * gib, 1, 6 * gib, undefined],
    [6 * gib, 7, 8 * gib, true],
  ])('with the provider limit %d and %d GiB has the assumed quota %d', (limit, size, quotaBytes, quotaGuessed) => {
    const [result] = sampled([sized(size * gib)], limit)
    expect(result.storage).toEqual({
      dbSizeBytes: size * gib,
      quotaBytes,
      quotaAssumed: quotaBytes !== null,
      quotaGuessed,
    })
    expect(totalOf(result, 'etcdscope_quota_guessed')).toBe(quotaGuessed ? 1 : 0)
  })

  it.each([
    ['1.33.5-eks-3025e55', {}, 8 * gib],
    ['1.33.5-gke.1201000', {}, 6 * gib],
    ['1.33.5', { 'kubernetes.azure.com/cluster': 'MC_prod' }, 8 * gib],
    ['1.33.5', { 'node.openshift.io/os_id': 'rhcos' }, 8 * gib],
    ['1.33.5', { 'kubernetes.io/os': 'linux' }, null],
    ['1.33.5', new AppError('PERMISSION_DENIED', 'Forbidden'), null],
    ['1.33.5', new AppError('UNREACHABLE', 'No response'), undefined],
  ])('of version %s whose Nodes give %j has the provider limit %d', async (version, labels, bytes) => {
    const json = async () => (labels instanceof Error ? Promise.reject(labels) : { items: [{ metadata: { labels } }] })
    expect(await providerQuotaBytes({ json }, version, new AbortController().signal)).toBe(bytes)
  })

  it('has the configured quota', () => {
    const [result] = sampled([sized(3 * gib)], null, 4 * gib)
    expect(result.storage).toEqual({ dbSizeBytes: 3 * gib, quotaBytes: 4 * gib, quotaAssumed: false })
    expect(totalOf(result, 'etcd_server_quota_backend_bytes')).toBe(4 * gib)
  })
})
