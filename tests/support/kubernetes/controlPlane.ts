import { type ChildProcess, spawn } from 'node:child_process'
import { closeSync, openSync } from 'node:fs'
import { readFile, writeFile } from 'node:fs/promises'
import { get } from 'node:https'
import path from 'node:path'
import { type EtcdCluster, startEtcd } from '../etcd/etcdServer'
import { freePorts } from '../network/freePorts'
import { type BalancerOptions, type Haproxy, readyPath, startHaproxy } from '../network/haproxy'
import { program } from '../processes/programs'
import { arrange } from '../setup'
import { until } from '../until'

/** A real API server and controller manager with their own etcd, on loopback. There is no node or kubelet. */
export interface ControlPlane {
  readonly etcd: EtcdCluster
  /** The address of the balancer, or of the only API server. */
  readonly address: string
  /** Its context is named `test`. */
  readonly kubeconfig: string
  readonly apiservers: readonly Apiserver[]
  readonly balancer: Haproxy | null
  /** Returns kubectl's output, or rejects with its errors. `input` is written to its standard input. */
  kubectl(args: readonly string[], input?: string): Promise<string>
  /** Like `kubectl`, but resolves on failure too. `kubectl create` can fail on one list item and create the rest. */
  tryKubectl(args: readonly string[], input?: string): Promise<KubectlResult>
  /** Restarts the API servers one after the other, with these additional flags. */
  restartApiserver(flags?: readonly string[], signal?: NodeJS.Signals): Promise<void>
  /** Kills the API servers and the controllers, and leaves etcd as it is. */
  stopComponents(): Promise<void>
  killControllerManager(): Promise<void>
  killScheduler(): Promise<void>
  startComponents(): Promise<void>
  stop(): Promise<void>
}

export interface Apiserver {
  readonly address: string
  /** Reaches this API server without the balancer. */
  readonly kubeconfig: string
  /** Starts it with these additional flags, and waits until it is ready and the balancer uses it. */
  start(flags?: readonly string[], etcdEndpoints?: readonly string[]): Promise<void>
  stop(signal?: NodeJS.Signals): Promise<void>
  /** Sends a signal that does not end the process, such as SIGSTOP. */
  signal(signal: NodeJS.Signals): void
}

export interface KubectlResult {
  readonly code: number | null
  readonly out: string
  readonly err: string
}

const token = 'token-of-the-test-administrator'

export interface ControlPlaneOptions {
  /** A running etcd with TLS, which stops with the control plane. */
  readonly etcd?: EtcdCluster
  /** An etcd snapshot to restore. */
  readonly snapshot?: string
  /** Each name becomes an administrator with the token `token-of-NAME`. */
  readonly users?: readonly string[]
  /** Additional flags for the first start of the API server. */
  readonly apiserverFlags?: readonly string[]
  /** Runs two API servers behind HAProxy. */
  readonly balancer?: BalancerOptions
  /** Runs the controller manager. The default is true, but false with a `snapshot`, whose objects it would change. */
  readonly withControllers?: boolean
  /** Also runs the scheduler, and gives each component and controller its own user, as kubeadm does. */
  readonly withScheduler?: boolean
  /** The controller manager and the scheduler hold Leases. It needs `withScheduler`, and slows their restart. */
  readonly electsLeaders?: boolean
  /** Starts the controller manager and the scheduler again when they exit by themselves, as a kubelet does. */
  readonly restartsComponents?: boolean
}

const components = ['system:kube-controller-manager', 'system:kube-scheduler']

export async function startControlPlane(options: ControlPlaneOptions = {}): Promise<ControlPlane> {
  const binaries = {
    apiserver: program('kube-apiserver'),
    controllerManager: program('kube-controller-manager'),
    kubectl: program('kubectl'),
  }
  const etcd = options.etcd ?? (await startEtcd({ version: '3.5', tls: 'server' }))
  if (options.snapshot !== undefined) await etcd.restoreSnapshot(options.snapshot)
  const file = (name: string) => path.join(etcd.folder, name)
  const certificates = etcd.certificates
  if (certificates === null) throw new Error('the etcd has no certificates')
  const [managerPort = 0, port = 0, ...backendPorts] = await freePorts(options.balancer ? 4 : 2)
  const address = `https://127.0.0.1:${port}`
  const kubeconfig = file('kubeconfig')
  await writeFile(
    file('tokens.csv'),
    [`${token},administrator,1`, ...(options.users ?? []).map((name) => `token-of-${name},${name},${name}`)]
      .map((line) => `${line},system:masters\n`)
      .concat(components.map((name) => `token-of-${name},${name},${name}\n`))
      .join(''),
  )
  await writeFile(kubeconfig, kubeconfigOf(address, certificates.caFile))

  const running = new Set<ChildProcess>()
  const start = (program: string, args: readonly string[], name: string) => {
    const log = openSync(file(`${name}.log`), 'a')
    const child = spawn(program, args, { stdio: ['ignore', log, log] })
    closeSync(log)
    running.add(child)
    child.once('exit', () => running.delete(child))
    child.once('error', () => running.delete(child))
    return child
  }
  const end = async (child: ChildProcess | null, signal: NodeJS.Signals = 'SIGKILL') => {
    if (child === null || !running.has(child)) return
    const exited = new Promise((resolve) => child.once('exit', resolve))
    child.kill(signal)
    await exited
  }
  const killAll = () => {
    for (const child of running) child.kill('SIGKILL')
  }
  process.on('exit', killAll)

  /** Checks a route over HTTPS directly. Polling with kubectl would take CPU from the programs that are starting. */
  const responds = (route: string, server = address) =>
    new Promise<boolean>((resolve) => {
      const headers = { authorization: `Bearer ${token}` }
      const signal = AbortSignal.timeout(30_000)
      get(`${server}${route}`, { ca: certificates.ca, headers, signal, agent: false }, (response) =>
        resolve(response.resume().statusCode === 200),
      ).on('error', () => resolve(false))
    })

  let balancer: Haproxy | null = null
  const apiserverAt = async (port: number, index: number): Promise<Apiserver> => {
    const [name, own] = [index === 0 ? 'apiserver' : `apiserver-${index + 1}`, `https://127.0.0.1:${port}`]
    await writeFile(file(`${name}.kubeconfig`), kubeconfigOf(own, certificates.caFile))
    const baseFlags = [
      `--etcd-cafile=${certificates.caFile}`,
      `--secure-port=${port}`,
      '--bind-address=127.0.0.1',
      '--advertise-address=127.0.0.1',
      '--service-cluster-ip-range=10.96.0.0/16',
      `--tls-cert-file=${certificates.serverCertFile}`,
      `--tls-private-key-file=${certificates.serverKeyFile}`,
      '--service-account-issuer=https://kubernetes.default.svc',
      `--service-account-signing-key-file=${certificates.serverKeyFile}`,
      `--service-account-key-file=${certificates.serverCertFile}`,
      `--token-auth-file=${file('tokens.csv')}`,
      '--authorization-mode=RBAC',
    ]
    let current: ChildProcess | null = null
    return {
      address: own,
      kubeconfig: file(`${name}.kubeconfig`),
      async start(extraFlags = options.apiserverFlags ?? [], endpoints = etcd.endpoints) {
        const child = start(
          binaries.apiserver,
          [`--etcd-servers=${endpoints.join(',')}`, ...baseFlags, ...extraFlags],
          name,
        )
        current = child
        await until('the apiserver to be ready', async () => {
          if (!running.has(child)) throw new Error(`the apiserver ended:\n${await lastLines(file(`${name}.log`))}`)
          return await responds(options.balancer ? readyPath : '/readyz', own)
        })
        await until('the balancer to use it', async () => balancer === null || (await balancer.inUse())[index])
      },
      stop: (signal) => end(current, signal),
      signal: (signal) => void current?.kill(signal),
    }
  }
  const apiservers = await Promise.all((options.balancer ? backendPorts : [port]).map(apiserverAt))
  const tryKubectl = (args: readonly string[], input = '') =>
    new Promise<KubectlResult>((resolve, reject) => {
      const child = spawn(binaries.kubectl, ['--kubeconfig', kubeconfig, ...args], { stdio: 'pipe' })
      let out = ''
      let err = ''
      child.stdout.setEncoding('utf8').on('data', (text) => {
        out += text
      })
      child.stderr.setEncoding('utf8').on('data', (text) => {
        err += text
      })
      child.once('error', reject)
      child.once('close', (code) => resolve({ code, out, err }))
      child.stdin.end(input)
    })
  const plane: ControlPlane = {
    etcd,
    address,
    kubeconfig,
    apiservers,
    get balancer() {
      return balancer
    },
    tryKubectl,
    async kubectl(args, input) {
      const { code, out, err } = await tryKubectl(args, input)
      if (code !== 0) throw new Error(`kubectl ${args.join(' ')}: ${err}`)
      return out
    },
    async restartApiserver(extraFlags = [], signal = 'SIGKILL') {
      for (const apiserver of apiservers) {
        await apiserver.stop(signal)
        await apiserver.start(extraFlags)
      }
    },
    stopComponents: async () => void (await Promise.all([...running].map((child) => end(child)))),
    killControllerManager: () =>
      end([...running].find(({ spawnfile }) => spawnfile === binaries.controllerManager) ?? null),
    killScheduler: () => end([...running].find(({ spawnfile }) => spawnfile === program('kube-scheduler')) ?? null),
    startComponents,
    async stop() {
      await plane.stopComponents()
      process.off('exit', killAll)
      await balancer?.stop()
      await etcd.stop()
    },
  }
  async function startComponents(): Promise<void> {
    await Promise.all(apiservers.map((apiserver) => apiserver.start()))
    const { withControllers = options.snapshot === undefined, withScheduler = false } = options
    if (!withControllers) return
    const election = `--leader-elect=${options.electsLeaders ?? false}`
    const kubeconfigFor = async (name: string) => {
      await writeFile(file(`${name}.kubeconfig`), kubeconfigOf(address, certificates.caFile, `token-of-system:${name}`))
      return file(`${name}.kubeconfig`)
    }
    const managerFlags = [
      `--kubeconfig=${withScheduler ? await kubeconfigFor('kube-controller-manager') : kubeconfig}`,
      '--bind-address=127.0.0.1',
      `--secure-port=${managerPort}`,
      `--cert-dir=${file('manager')}`,
      election,
      `--use-service-account-credentials=${withScheduler}`,
      `--service-account-private-key-file=${certificates.serverKeyFile}`,
      `--root-ca-file=${certificates.caFile}`,
    ]
    const supervise = (...given: Parameters<typeof start>) => {
      start(...given).once('exit', (_, signal) => options.restartsComponents && signal === null && supervise(...given))
    }
    supervise(binaries.controllerManager, managerFlags, 'controller-manager')
    if (withScheduler) {
      const flags = [`--kubeconfig=${await kubeconfigFor('kube-scheduler')}`, '--secure-port=0', election]
      supervise(program('kube-scheduler'), flags, 'scheduler')
    }
    await until('the controllers to run', () => responds('/api/v1/namespaces/default/serviceaccounts/default'))
  }
  try {
    await arrange('start the control plane', async () => {
      if (options.balancer) balancer = await startHaproxy(certificates, port, backendPorts, options.balancer)
      await startComponents()
    })
  } catch (error) {
    await plane.stop()
    throw error
  }
  return plane
}

function kubeconfigOf(server: string, caFile: string, userToken = token): string {
  return JSON.stringify({
    apiVersion: 'v1',
    kind: 'Config',
    clusters: [{ name: 'test', cluster: { server, 'certificate-authority': caFile } }],
    users: [{ name: 'administrator', user: { token: userToken } }],
    contexts: [{ name: 'test', context: { cluster: 'test', user: 'administrator' } }],
    'current-context': 'test',
  })
}

async function lastLines(logFile: string): Promise<string> {
  return (await readFile(logFile, 'utf8')).split('\n').slice(-8).join('\n')
}
