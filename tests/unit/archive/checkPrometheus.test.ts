import { expect, it } from 'vitest'
import { checkPrometheus } from '@/lib/archive/prometheus/checkPrometheus'
import { loadSettings } from '@/lib/config/loadSettings'
import { startHttpReceiver } from '../../support/alerts/httpReceiver'

const success = (...result: object[]) => ({ body: JSON.stringify({ status: 'success', data: { result } }) })
const member = { metric: { server_id: 'a1', instance: 'etcd-1:2379' }, values: [[1, '1']] }
const count = { metric: {}, value: [1, '1'] }
const found = [success(), success(), success(member)]

it.each([
  ['query', [], ['query failed']],
  ['members', [success()], ['query passed', 'members failed']],
  ['metrics', found, ['query passed', 'members passed', 'metrics failed']],
  [
    'hosts',
    [...found, success(count), success(count)],
    ['query passed', 'members passed', 'metrics passed', 'hosts failed'],
  ],
])('reports a failure of the %s step under that step', async (_step, successes, expected) => {
  const prometheus = await startHttpReceiver()
  prometheus.responses.push(...successes, { status: 500 })
  const env = { ETCDCTL_ENDPOINTS: prometheus.url, ETCDSCOPE_PROMETHEUS_URL: prometheus.url }
  const [cluster] = loadSettings(env, { cwd: import.meta.dirname }).clusters
  const checked = await checkPrometheus({ ...cluster, endpoints: [] })
  expect(checked?.steps.map(({ step, outcome }) => `${step} ${outcome}`)).toEqual(expected)
})
