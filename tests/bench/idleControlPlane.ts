import { writeFile } from 'node:fs/promises'
import path from 'node:path'
import { startEtcd } from '../support/etcd/etcdServer'
import { startControlPlane } from '../support/kubernetes/controlPlane'
import { freePorts } from '../support/network/freePorts'
import type { Monitored } from './mixinPrometheus'
import type { Bench } from './scenario'

export interface IdleTarget {
  /** The settings with which etcdscope records it. */
  readonly env: Record<string, string>
  readonly scraped: readonly Monitored[]
  /** Makes a change that is not a heartbeat, and returns its revision. */
  change(): Promise<number>
}

/**
 * Starts a control plane with three members and no Nodes, whose controller manager and scheduler renew their Leases every
 * two seconds. It is configured under `clusters` names, and each name is a separate cluster with its own connections.
 */
export async function startIdleControlPlane({ folder, defer }: Bench, clusters: number): Promise<IdleTarget> {
  const metricsUrls = (await freePorts(3)).map((port) => `http://127.0.0.1:${port}`)
  const memberArgs = metricsUrls.map((url) => ['--listen-metrics-urls', url])
  const etcd = await startEtcd({ version: '3.5', members: 3, certificateDays: 365, tls: 'server', memberArgs })
  const plane = await startControlPlane({ etcd, withScheduler: true, electsLeaders: true })
  defer(plane.stop)
  const names = Array.from({ length: clusters }, (_, at) => `c${at}`)
  const configFile = path.join(folder, 'clusters.yaml')
  const entries = names.map((name) => ({ name, kubernetes: { kubeconfig: plane.kubeconfig }, metricsUrls }))
  await writeFile(configFile, JSON.stringify({ clusters: entries }))
  let changes = 0
  return {
    env: { ETCDSCOPE_CONFIG: configFile },
    scraped: names.map((name) => ({ name, endpoints: metricsUrls })),
    change: async () =>
      Number(
        await plane.kubectl([
          'create',
          'configmap',
          `change-${changes++}`,
          '-o',
          'jsonpath={.metadata.resourceVersion}',
        ]),
      ),
  }
}
