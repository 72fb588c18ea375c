import { execFile } from 'node:child_process'
import { existsSync } from 'node:fs'
import { mkdtemp, rm } from 'node:fs/promises'
import type { Socket } from 'node:net'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { promisify } from 'node:util'
import { etcdBinary } from '../../support/etcd/etcdBinaries'
import { EtcdMember } from '../../support/etcd/etcdMember'
import type { EtcdCluster } from '../../support/etcd/etcdServer'
import { startControlPlane } from '../../support/kubernetes/controlPlane'
import { createKubelet, createObjects, nodeAndPod } from '../../support/kubernetes/kubelet'
import { makeCertificates } from '../../support/network/certificates'
import { childrenOf } from '../../support/processes/processTable'
import { until } from '../../support/until'
import { connectClient } from '../faults/faultCluster'
import { createNetwork } from './network'

export const [metricsPort, kubeletPort] = [2381, 10250]
const apiserverFlags = ['--disable-admission-plugins=ServiceAccount']

export type Machines = Awaited<ReturnType<typeof startMachines>>
export type Machine = Machines['all'][number]

/**
 * A real API server on three etcd members with default timeouts. Each member and its kubelet have their own network
 * namespace. A fourth machine is ready to join.
 */
export async function startMachines(flagsOf = async (_name: string, _address: string): Promise<string[]> => []) {
  const binaries = await etcdBinary('3.5')
  // The data is kept in memory, so that a busy disk does not add a second fault.
  const folder = await mkdtemp(path.join(existsSync('/dev/shm') ? '/dev/shm' : tmpdir(), 'etcdscope-sources-'))
  const certificates = await makeCertificates(folder)
  const network = createNetwork()

  async function createMachine(number: number) {
    const [name, host] = [`m${number}`, network.addHost(number)]
    const [endpoint, peerUrl] = [`http://${host.address}:2379`, `http://${host.address}:2380`]
    const etcd = new EtcdMember({
      name,
      endpoint,
      peerUrl,
      peerUrlForOthers: peerUrl,
      folder,
      certificates: null,
      binary: binaries.etcd,
      launcher: host.launcher,
      args: [`--listen-metrics-urls=http://${host.address}:${metricsPort}`, ...(await flagsOf(name, host.address))],
    })
    const pod = { member: etcd, host: host.address, port: metricsPort }
    const [kubelet, sockets] = [createKubelet(folder, [pod]).server, new Set<Socket>()]
    const listener = (await host.listen(kubeletPort)).on('connection', (socket) => {
      sockets.add(socket.once('close', () => sockets.delete(socket)))
      kubelet.emit('connection', socket)
    })
    return {
      name,
      host,
      etcd,
      listener,
      client: connectClient(endpoint, null),
      objects: nodeAndPod(pod, kubeletPort),
      /** The link goes down first, so that no peer learns that its connections have ended. */
      async powerOff() {
        host.setLink('down')
        for (const socket of sockets) socket.resetAndDestroy()
        await etcd.kill('SIGKILL')
      },
    }
  }
  const all = await Promise.all([1, 2, 3, 4].map(createMachine))
  const founders = all.slice(0, 3)
  const initialCluster = (machines: typeof all) =>
    `--initial-cluster=${machines.map(({ name, etcd }) => `${name}=${etcd.peerUrl}`).join()}`
  async function stop() {
    for (const machine of all) {
      machine.client.close()
      machine.listener.close()
      await machine.powerOff()
    }
    network.remove()
    await rm(folder, { recursive: true, force: true })
  }
  const endpoints = founders.map(({ etcd }) => etcd.endpoint)
  const plane = await Promise.all(founders.map(({ etcd }) => etcd.start([initialCluster(founders)])))
    .then(() => {
      const etcd = { endpoints, certificates, folder, stop } as unknown as EtcdCluster
      return startControlPlane({ etcd, withControllers: false, apiserverFlags })
    })
    .catch(async (error: unknown) => {
      if (existsSync(folder)) await stop()
      throw error
    })
  /** Reports the status as a kubelet would. A Pod that stays pending raises a workload alert. */
  async function register({ name, objects }: (typeof all)[number]) {
    await createObjects(plane, ...objects)
    const conditions = [{ type: 'Ready', status: 'True' }]
    for (const [object, status] of [
      [`node/${name}`, { conditions }],
      [`pod/etcd-${name}`, { conditions, phase: 'Running' }],
    ] as const)
      await plane.kubectl([
        'patch',
        '-n',
        'kube-system',
        object,
        '--subresource=status',
        '-p',
        JSON.stringify({ status }),
      ])
  }
  for (const machine of founders) await register(machine)

  const etcdctl = async (through: (typeof all)[number], ...args: string[]) =>
    (await promisify(execFile)(binaries.etcdctl, [`--endpoints=${through.etcd.endpoint}`, ...args])).stdout
  return {
    all,
    founders,
    plane,
    folder,
    binaries,
    etcdctl,
    idOf: async ({ client }: (typeof all)[number]) =>
      BigInt((await client.maintenance.status()).header.member_id).toString(16),
    /** Waits until one of these machines leads. */
    leader: (among = founders) =>
      until('a leader', async () => {
        for (const machine of among) {
          const status = await machine.client.maintenance.status().catch(() => null)
          if (status !== null && status.leader === status.header.member_id) return machine
        }
        return null
      }),
    /** Starts a machine that was added to the member list, and creates its Node and Pod. */
    async join(machine: (typeof all)[number]) {
      machine.etcd.spawn([initialCluster(all), '--initial-cluster-state=existing'])
      await register(machine)
    },
    killApiserver() {
      for (const { pid, command } of childrenOf(process.pid)) {
        if (command.includes('kube-apiserver') && command.includes(folder)) process.kill(pid, 'SIGKILL')
      }
    },
    startApiserver: () => plane.restartApiserver(apiserverFlags),
  }
}
