// @module-tag etcd
// @module-tag prometheus

import { expect, it, onTestFinished } from 'vitest'
import { checkPrometheus } from '@/lib/archive/prometheus/checkPrometheus'
import { loadSettings } from '@/lib/config/loadSettings'
import { startEtcd } from '../../support/etcd/etcdServer'
import { startPrometheus } from '../../support/prometheus/prometheusServer'

it.each([
  [undefined, 'passed', 'keeps the classic histograms'],
  ['.*_bucket', 'failed', 'no buckets for etcd_disk_wal_fsync_duration_seconds'],
])('checks the histograms of a Prometheus that drops %s', async (dropped, outcome, text) => {
  const etcd = await startEtcd({ version: '3.5' })
  onTestFinished(() => etcd.stop())
  const prometheus = await startPrometheus({ targets: [new URL(etcd.endpoints[0]).host], intervalSeconds: 1, dropped })
  onTestFinished(() => prometheus.stop())
  const env = { ETCDCTL_ENDPOINTS: etcd.endpoints[0], ETCDSCOPE_PROMETHEUS_URL: `http://127.0.0.1:${prometheus.port}` }
  const [cluster] = loadSettings(env, { cwd: import.meta.dirname }).clusters
  const stepOf = async () => (await checkPrometheus(cluster)).steps.find(({ step }) => step === 'metrics')
  await expect.poll(stepOf).toMatchObject({ outcome, detail: expect.stringContaining(text) })
})
