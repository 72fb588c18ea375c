// @module-tag etcd
// @module-tag prometheus

import { afterAll, beforeAll, expect, it } from 'vitest'
import { type EtcdCluster, startEtcd } from '../../support/etcd/etcdServer'
import { freePorts } from '../../support/network/freePorts'
import { type Product, startProduct } from '../../support/product/product'
import { type RunningProgram, startPrometheusProgram } from '../../support/prometheus/prometheusPrograms'
import { until } from '../../support/until'

/** Runs the queries of the Grafana dashboard on a Prometheus that scrapes the product twice, like two replicas. */

let etcd: EtcdCluster
let product: Product
let prometheus: RunningProgram

const getJson = async (url: string) => (await fetch(url)).json()
const dashboard = () => getJson(`${product.address}/api/v1/grafana-dashboard`)

beforeAll(async () => {
  etcd = await startEtcd({ version: '3.5', members: 3 })
  product = await startProduct({ ETCDCTL_ENDPOINTS: etcd.endpoints.join(','), ETCDSCOPE_CLUSTER: 'prod' })
  const static_configs = [{ targets: [new URL(product.address).host] }]
  const scrape_configs = ['one', 'two'].map((job_name) => ({ job_name, honor_labels: true, static_configs }))
  const [port = 0] = await freePorts(1)
  const config = { global: { scrape_interval: '1s' }, scrape_configs }
  prometheus = await startPrometheusProgram('prometheus', port, etcd.folder, config)
  await until('a leader', async () => (await getJson(`${product.address}/api/v1/clusters/prod`)).leader)
})
afterAll(async () => {
  await prometheus?.stop()
  await product?.dispose()
  await etcd?.stop()
})

/** Fills in Grafana's variables and runs `expr` as a range query with one step, which is after the newest scrape. */
async function queryRange(expr: string, stepSeconds: number) {
  const query = expr.replaceAll('$cluster', 'prod').replaceAll(/\$__(rate_)?interval/g, `${stepSeconds}s`)
  const end = String(Date.now() / 1000 + stepSeconds / 2)
  const parameters = new URLSearchParams({ query, start: end, end, step: String(stepSeconds) })
  const { error, data } = await getJson(`${prometheus.url}/api/v1/query_range?${parameters}`)
  if (error !== undefined) throw new Error(`${query}: ${error}`)
  return data.result as { metric: Record<string, string>; values: [number, string][] }[]
}

async function annotations(name: string, stepSeconds = 60) {
  const { list } = (await dashboard()).annotations
  const { expr, titleFormat, textFormat, tagKeys, useValueForTime } = list.find((one) => one.name === name)
  expect(useValueForTime).toBe(true)
  return (await queryRange(expr, stepSeconds)).map(({ metric, values }) => {
    const fill = (format: string) => format.replaceAll(/\{\{(\w+)\}\}/g, (_, label) => metric[label] ?? '')
    const tags = tagKeys.split(',').map((label: string) => metric[label])
    return { title: fill(titleFormat), text: fill(textFormat), tags, timeMs: Number(values[0]?.[1]) }
  })
}

const firstAnnotations = (name: string) =>
  until(name, async () => {
    const found = await annotations(name)
    return found.length > 0 && found
  })

async function statuses() {
  const all = JSON.parse(await etcd.etcdctl('endpoint', 'status', '--write-out=json').then(quoteIds))
  return all as { Endpoint: string; Status: { leader: string; raftTerm: number; header: { member_id: string } } }[]
}
const quoteIds = (json: string) => json.replaceAll(/("(?:member_id|leader)":)(\d+)/g, '$1"$2"')

it('marks a leader change once, at its time', async () => {
  const follower = (await statuses()).find(({ Status }) => Status.leader !== Status.header.member_id)
  await etcd.etcdctl('move-leader', BigInt(follower?.Status.header.member_id ?? 0).toString(16))
  const { name } = etcd.members.find(({ endpoint }) => endpoint === follower?.Endpoint) ?? {}
  const found = await firstAnnotations('Leader changes')
  const term = (await statuses())[0]?.Status.raftTerm
  expect(found).toMatchObject([{ title: `${name} became the leader`, tags: ['prod'] }])
  expect(found[0]?.text).toBe(`Term ${term}, type: planned`)
  const { items } = await getJson(`${product.address}/api/v1/clusters/prod/leader-changes`)
  expect(Math.round(found[0]?.timeMs ?? 0)).toBe(Date.parse(items[0].at))
  // The annotation must also appear in a dashboard that shows months. There, one query step is longer than the time for
  // which the series has existed.
  expect(await annotations('Leader changes', 6 * 3600)).toEqual(found)
})

it('marks rollouts, but not scaling', async () => {
  const put = async (generation: number, replicas: number, image: string) => {
    const deployment = {
      apiVersion: 'apps/v1',
      kind: 'Deployment',
      metadata: { name: 'web', namespace: 'shop', uid: 'uid-web', generation },
      spec: { replicas, template: { spec: { containers: [{ name: 'web', image }] } } },
    }
    const key = '/registry/deployments/shop/web'
    return JSON.parse(await etcd.etcdctl('put', key, JSON.stringify(deployment), '--write-out=json')).header.revision
  }
  const created = await put(1, 1, 'web:1')
  await put(2, 3, 'web:1')
  const updated = await put(3, 3, 'web:2')
  const found = await until('the second rollout', async () => {
    const all = await annotations('Rollouts')
    return all.some(({ text }) => text.endsWith(` ${updated})`)) && all.sort((a, b) => a.text.localeCompare(b.text))
  })
  const rollout = { title: 'Rollout of deployments/web', tags: ['prod', 'shop'] }
  expect(found).toMatchObject([
    { ...rollout, text: expect.stringMatching(`^created.*revision ${created}\\)$`) },
    { ...rollout, text: `image web: 1 → 2 (revision ${updated})` },
  ])
})

it('has only panels whose query Prometheus accepts', async () => {
  const series = new Map<string, number>()
  for (const { title, targets } of (await dashboard()).panels) {
    for (const { expr } of targets) series.set(title, (await queryRange(expr, 60)).length)
  }
  expect(series.get('Healthy members')).toBeGreaterThan(0)
})
