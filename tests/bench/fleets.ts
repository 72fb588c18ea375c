import { readFile } from 'node:fs/promises'
import { startEtcd } from '../support/etcd/etcdServer'
import { startControlPlane } from '../support/kubernetes/controlPlane'
import { freePorts } from '../support/network/freePorts'
import { type Heartbeat, jsonHeartbeat, leaseRenewal, writeHeartbeats } from './heartbeats'
import type { Monitored } from './mixinPrometheus'

/** One cluster of three members, which `clusters.bench.ts` configures under many names. */
export interface Fleet {
  /** The settings of each cluster, except for its name. */
  readonly connection: object
  /** Where Prometheus scrapes the members. */
  readonly scraped: Omit<Monitored, 'name'>
  /** The target for etcdscope's CPU time over that of Prometheus. */
  readonly maxCpuRatio: number
  /** Makes a change that is not a heartbeat, and returns its revision. */
  change(): Promise<number>
}

type Defer = (cleanup: () => unknown) => void

const longLived = { version: '3.5', members: 3, certificateDays: 365 } as const

async function withHeartbeats(heartbeat: Heartbeat, maxCpuRatio: number, defer: Defer): Promise<Fleet> {
  const etcd = await startEtcd({ ...longLived, tls: 'mutual' })
  defer(() => etcd.stop())
  const put = async (key: string) => JSON.parse(await etcd.etcdctl('put', key, '1', '-w', 'json')).header.revision
  await put('/system/first')
  const { caFile, clientCertFile: certFile, clientKeyFile: keyFile } = etcd.certificates
  const [rootCertificate, certChain, privateKey] = await Promise.all(
    [caFile, certFile, keyFile].map((one) => readFile(one)),
  )
  const credentials = { rootCertificate, certChain, privateKey }
  defer(writeHeartbeats({ hosts: etcd.endpoints[0], credentials }, heartbeat))
  const connection = { endpoints: etcd.endpoints, tls: { caFile, certFile, keyFile } }
  return { connection, scraped: connection, maxCpuRatio, change: async () => Number(await put('/system/second')) }
}

/** The controller manager and the scheduler renew their Leases every two seconds. There are no Nodes. */
async function withControlPlane(through: 'direct' | 'kubeconfig', defer: Defer): Promise<Fleet> {
  const metricsUrls = (await freePorts(3)).map((port) => `http://127.0.0.1:${port}`)
  const memberArgs = metricsUrls.map((url) => ['--listen-metrics-urls', url])
  const etcd = await startEtcd({ ...longLived, tls: 'server', memberArgs })
  const plane = await startControlPlane({ etcd, withScheduler: true, electsLeaders: true })
  defer(() => plane.stop())
  const change = ['create', 'configmap', 'system', '-o', 'jsonpath={.metadata.resourceVersion}']
  return {
    connection:
      through === 'direct'
        ? { endpoints: etcd.endpoints, tls: { caFile: etcd.certificates.caFile } }
        : { kubernetes: { kubeconfig: plane.kubeconfig }, metricsUrls },
    scraped: { endpoints: metricsUrls },
    maxCpuRatio: 2,
    change: async () => Number(await plane.kubectl(change)),
  }
}

export const fleets: Record<string, (defer: Defer) => Promise<Fleet>> = {
  leases: (defer) => withHeartbeats(leaseRenewal, 1.5, defer),
  json: (defer) => withHeartbeats(jsonHeartbeat, 2, defer),
  direct: (defer) => withControlPlane('direct', defer),
  kubeconfig: (defer) => withControlPlane('kubeconfig', defer),
}
