import { execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { cpSync, existsSync, mkdirSync, readdirSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { promisify } from 'node:util'
import type { ControlPlane } from '../../support/kubernetes/controlPlane'
import { program } from '../../support/processes/programs'
import { until } from '../../support/until'

/**
 * Runs a real kubelet and containerd in an emulated guest. The guest can reach only the API server, at the address of
 * the `kubernetes` Service. A kubelet changes its whole machine, so it never runs outside a guest.
 */

export const guestNode = 'general-1'
/** An emulated guest can need this long for anything. */
export const guestTimeoutMs = 900_000

const run = promisify(execFile)
const lab = path.resolve(import.meta.dirname, '../../../.cache/lab')

interface GuestOptions {
  /** Additional image files. */
  readonly images?: readonly string[]
  /**
   * Lets the API server reach the kubelet, for logs and port forwards. The API server connects to the Node's name, so the
   * Node is then named `localhost`.
   */
  readonly kubeletPort?: number
}

/** Builds the guest's disk on first use, and returns the folder for the files that it unpacks over that disk. */
export async function prepareGuest(folder: string): Promise<string> {
  if (!existsSync(`${lab}/base.img`))
    await run('bash', [`${import.meta.dirname}/buildGuest.sh`, lab, program('kubelet')], { maxBuffer: 1 << 24 })
  for (const name of ['etc', 'images']) mkdirSync(`${folder}/files/${name}`, { recursive: true })
  return `${folder}/files`
}

/** `forwards` are the only connections between the guest and this machine. `more` are options for QEMU. */
export async function bootGuest(folder: string, node: string, forwards: readonly string[], more = ['-m', '2048']) {
  await run('tar', ['-cf', `${folder}/files.tar`, '-C', `${folder}/files`, ...readdirSync(`${folder}/files`)])
  const network = ['user,id=net,net=10.96.0.0/24,ipv6=off,restrict=on', ...forwards]
  const options = [
    ['-accel', 'tcg,tb-size=512', '-cpu', 'Westmere,+pclmulqdq', ...more],
    ['-nodefaults', '-display', 'none'],
    ['-serial', `file:${lab}/console.log`, '-kernel', `${lab}/root/vmlinuz`, '-initrd', `${lab}/initrd.cpio`],
    ['-append', `quiet console=ttyS0 mitigations=off tsc=reliable apparmor=0 cryptomgr.notests hostname=${node}`],
    ['-drive', `file=${lab}/base.img,format=raw,if=virtio,snapshot=on`],
    ['-drive', `file=${folder}/files.tar,format=raw,if=virtio,readonly=on`],
    ['-netdev', network.join(), '-device', 'virtio-net-pci,netdev=net', '-device', 'virtio-rng-pci'],
  ]
  const child = spawn('qemu-system-x86_64', options.flat(), { stdio: ['ignore', 'ignore', 'inherit'] })
  const exited = once(child, 'exit')
  const kill = () => child.kill('SIGKILL')
  process.once('exit', kill)
  const powerOff = async () => {
    kill()
    await exited
    process.off('exit', kill)
  }
  return { child, powerOff }
}

/** The control plane needs the user `system:node:NAME`. */
export async function startGuest(plane: ControlPlane, { images = [], kubeletPort: port }: GuestOptions = {}) {
  const node = port === undefined ? guestNode : 'localhost'
  const folder = path.join(plane.etcd.folder, 'guest')
  const files = await prepareGuest(folder)
  for (const image of images) cpSync(image, `${files}/images/${path.basename(image)}`)
  writeFileSync(`${files}/etc/kubeconfig`, JSON.stringify(kubeconfigOf(plane, node)))
  writeFileSync(`${files}/etc/kubelet.json`, JSON.stringify({ ...kubeletSettings, port }))
  const { child, powerOff } = await bootGuest(folder, node, [
    `guestfwd=tcp:10.96.0.1:443-cmd:${lab}/root/usr/bin/busybox nc 127.0.0.1 ${new URL(plane.address).port}`,
    ...(port === undefined ? [] : [`hostfwd=tcp:127.0.0.1:${port}-:${port}`]),
  ])
  const isReady = async () => {
    if (child.exitCode !== null) throw new Error('QEMU exited.')
    const { code } = await plane.tryKubectl(['wait', `node/${node}`, '--for=create', '--timeout=20s'])
    return code === 0 && (await plane.tryKubectl(['wait', `node/${node}`, '--for=condition=Ready'])).code === 0
  }
  await until(`the Node to be ready (see ${lab}/console.log)`, isReady, guestTimeoutMs).catch(async (error) => {
    await powerOff()
    throw error
  })
  return { powerOff }
}

const kubeconfigOf = ({ etcd }: ControlPlane, node: string) => ({
  apiVersion: 'v1',
  kind: 'Config',
  clusters: [
    {
      name: 'lab',
      cluster: { server: 'https://10.96.0.1', 'certificate-authority-data': btoa(String(etcd.certificates.ca)) },
    },
  ],
  users: [{ name: 'node', user: { token: `token-of-system:node:${node}` } }],
  contexts: [{ name: 'lab', context: { cluster: 'lab', user: 'node' } }],
  'current-context': 'lab',
})

/** There is no cluster DNS, so every Pod has a harmless warning Event. */
export const kubeletSettings = {
  apiVersion: 'kubelet.config.k8s.io/v1beta1',
  kind: 'KubeletConfiguration',
  authentication: { anonymous: { enabled: true }, webhook: { enabled: false } },
  authorization: { mode: 'AlwaysAllow' },
  evictionHard: { 'memory.available': '700Mi', 'nodefs.available': '1Gi' },
  evictionPressureTransitionPeriod: '30s',
  volumeStatsAggPeriod: '20s',
  runtimeRequestTimeout: '10m',
}
