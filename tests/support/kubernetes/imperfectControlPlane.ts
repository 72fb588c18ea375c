import { startEtcd } from '../etcd/etcdServer'
import { freePorts } from '../network/freePorts'
import { type ControlPlaneOptions, startControlPlane } from './controlPlane'
import {
  cutOffApiserver,
  deadEtcd,
  deadWebhook,
  undecodableObject,
  undecryptableSecret,
  unusualNames,
} from './imperfections'
import { registryChanges } from './registryChanges'

const imperfections = { undecryptableSecret, undecodableObject, deadWebhook, unusualNames, cutOffApiserver, deadEtcd }
type ImperfectionName = keyof typeof imperfections

interface Options extends Omit<ControlPlaneOptions, 'etcd' | 'snapshot'> {
  /** What is broken from the start. The default is the Secret, the webhook and the names. */
  readonly broken?: readonly ImperfectionName[]
  readonly members?: 1 | 3
}

export type ImperfectControlPlane = Awaited<ReturnType<typeof startImperfectControlPlane>>

/**
 * A control plane like those in production: two real API servers behind HAProxy, and something is broken. A test needs
 * the tags `kubernetes`, `etcd` and `haproxy`. A script runs with `node --import ./tests/support/typeScriptLoader.mjs`.
 */
export async function startImperfectControlPlane(options: Options = {}) {
  const { broken = ['undecryptableSecret', 'deadWebhook', 'unusualNames'], members = 1, ...rest } = options
  const metricsUrls = (await freePorts(members)).map((port) => `http://127.0.0.1:${port}`)
  const memberArgs = metricsUrls.map((url) => [`--listen-metrics-urls=${url}`])
  const etcd = await startEtcd({ version: '3.5', members, tls: 'server', memberArgs })
  // Without the grace period, an API server with open watches needs a minute to end after SIGTERM.
  const apiserverFlags = ['--shutdown-watch-termination-grace-period=2s', ...(rest.apiserverFlags ?? [])]
  const plane = await startControlPlane({ balancer: {}, withControllers: false, ...rest, etcd, apiserverFlags })
  const switches = new Map(Object.entries(imperfections).map(([name, create]) => [name, create(plane)]))
  const each = (action: 'break' | 'repair') => {
    return async (...names: readonly ImperfectionName[]) => {
      for (const name of names) await switches.get(name)?.[action]()
    }
  }
  await each('break')(...broken).catch(async (error: unknown) => {
    await plane.stop()
    throw error
  })
  return {
    ...plane,
    /** The context of `kubeconfig`, which reaches the balancer. */
    context: 'test',
    metricsUrls,
    break: each('break'),
    repair: each('repair'),
    rollingRestart: (signal: NodeJS.Signals = 'SIGTERM') => plane.restartApiserver(apiserverFlags, signal),
    /** Returns what etcd's own watch reports under /registry/, from a revision up to now. */
    changesSince: (revision: bigint) => registryChanges(etcd, revision),
  }
}
