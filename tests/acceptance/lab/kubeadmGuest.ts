import { execFile } from 'node:child_process'
import { cpSync, mkdirSync, realpathSync, writeFileSync } from 'node:fs'
import { connect } from 'node:net'
import path from 'node:path'
import { createInterface } from 'node:readline'
import { promisify } from 'node:util'
import { etcdBinary } from '../../support/etcd/etcdBinaries'
import { freePorts } from '../../support/network/freePorts'
import { program } from '../../support/processes/programs'
import { until } from '../../support/until'
import { bootGuest, guestTimeoutMs, kubeletSettings, prepareGuest } from './guest'

/**
 * A control plane node whose certificates and static Pods come from `kubeadm init phase`. Its images hold this machine's
 * programs, and etcd's tools exist only in etcd's image. The guest cannot open any connection.
 */

export const kubeadmNode = 'cp1'
const run = promisify(execFile)
const shellPort = 2222
const loader = '/lib64/ld-linux-x86-64.so.2'

async function packImage(folder: string, name: string, tag: string, programs: readonly string[]) {
  const root = path.join(folder, `image-${name}`)
  for (const file of programs) {
    cpSync(realpathSync(file), `${root}/usr/local/bin/${path.basename(file)}`)
    const { stdout } = await run('ldd', [file]).catch(() => ({ stdout: '' }))
    for (const library of stdout.match(/\/\S+/g) ?? []) cpSync(realpathSync(library), `${root}${library}`)
  }
  // A position-independent program needs the loader, even if ldd calls it statically linked.
  cpSync(realpathSync(loader), `${root}${loader}`)
  mkdirSync(`${root}/tmp`)
  const config = JSON.stringify({ Env: ['PATH=/usr/local/bin'] })
  const file = `${folder}/files/images/${name}.tar`
  await run('bash', [`${import.meta.dirname}/packImage.sh`, root, file, config, `lab.invalid/${name}:${tag}`])
}

/** Lease renewals would keep an emulated guest busy. */
const noElection = { name: 'leader-elect', value: 'false' }

const kubeadmConfig = (version: string, etcdVersion: string) =>
  [
    {
      kind: 'InitConfiguration',
      localAPIEndpoint: { advertiseAddress: '10.96.0.15' },
      nodeRegistration: { name: kubeadmNode, criSocket: 'unix:///run/containerd/containerd.sock' },
    },
    {
      kind: 'ClusterConfiguration',
      kubernetesVersion: version,
      imageRepository: 'lab.invalid',
      // RSA keys take minutes in an emulated guest.
      encryptionAlgorithm: 'ECDSA-P256',
      networking: { serviceSubnet: '10.100.0.0/16' },
      apiServer: { certSANs: ['127.0.0.1'] },
      controllerManager: { extraArgs: [noElection, { name: 'controllers', value: 'serviceaccount-controller' }] },
      scheduler: { extraArgs: [noElection] },
      etcd: { local: { imageTag: etcdVersion } },
    },
  ]
    .map((one) => JSON.stringify({ apiVersion: 'kubeadm.k8s.io/v1beta4', ...one }))
    .join('\n---\n')

/** The kubelet runs in a loop, so that ending it is a restart. */
const startScript = `export PATH=/usr/local/bin:/usr/sbin:/usr/bin HOME=/root
until [ -S /run/containerd/containerd.sock ]; do sleep 1; done
for tar in /images/*; do ctr --connect-timeout 5m -n k8s.io images import "$tar"; done
for phase in 'certs all' 'kubeconfig all' 'etcd local' 'control-plane all'; do kubeadm init phase $phase --config /etc/kubeadm.yaml; done
busybox nc -ll -p ${shellPort} -e /bin/bash &
while true; do kubelet --kubeconfig=/etc/kubernetes/kubelet.conf --config=/etc/kubelet.json & echo $! >/run/kubelet.pid; wait $!; done >/var/log/kubelet.log 2>&1
`

/** Opens a shell that keeps its variables between commands. It rejects if the guest does not listen yet. */
async function openShell(port: number) {
  const socket = connect(port, '127.0.0.1').on('error', () => socket.end())
  const lines = createInterface({ input: socket })
    .on('error', () => undefined)
    [Symbol.asyncIterator]()
  async function shell(command: string): Promise<string> {
    socket.write(`{ ${command}\n} </dev/null 2>&1; printf '\\nexit code %s\\n' $?\n`)
    const output: string[] = []
    for (let line = await lines.next(); !line.done; line = await lines.next()) {
      if (line.value === 'exit code 0') return output.join('\n')
      output.push(line.value)
      if (/^exit code \d+$/.test(line.value)) break
    }
    throw new Error(`${command}\n${output.join('\n')}`)
  }
  const timer = setTimeout(() => socket.end(), 10_000)
  await shell('cd /root').finally(() => clearTimeout(timer))
  return shell
}

export async function startKubeadmGuest(folder: string) {
  const files = await prepareGuest(folder)
  const version = (await run(program('kubeadm'), ['version', '-o', 'short'])).stdout.trim()
  const etcd = await etcdBinary('3.5')
  await packImage(folder, 'etcd', etcd.version, [etcd.etcd, etcd.etcdctl, etcd.etcdutl])
  for (const name of ['kube-apiserver', 'kube-controller-manager', 'kube-scheduler'])
    await packImage(folder, name, version, [program(name)])
  cpSync(realpathSync(program('kubeadm')), `${files}/usr/bin/kubeadm`)
  const settings = { ...kubeletSettings, staticPodPath: '/etc/kubernetes/manifests', fileCheckFrequency: '5s' }
  writeFileSync(`${files}/etc/kubelet.json`, JSON.stringify(settings))
  writeFileSync(`${files}/etc/kubeadm.yaml`, kubeadmConfig(version, etcd.version))
  writeFileSync(`${files}/etc/start-kubelet`, startScript)

  const [apiPort = 0, port = 0] = await freePorts(2)
  const forwards = [`hostfwd=tcp:127.0.0.1:${apiPort}-:6443`, `hostfwd=tcp:127.0.0.1:${port}-:${shellPort}`]
  // The guest's clock counts its instructions, so a busy machine does not make the control plane miss its deadlines.
  const { powerOff } = await bootGuest(folder, kubeadmNode, forwards, ['-m', '4096', '-icount', 'shift=0'])
  try {
    const shell = await until('a shell in the guest', () => openShell(port).catch(() => null), guestTimeoutMs)
    const kubeconfig = path.join(folder, 'kubeconfig')
    const admin = await shell('cat /etc/kubernetes/super-admin.conf')
    writeFileSync(kubeconfig, admin.replace('10.96.0.15:6443', `127.0.0.1:${apiPort}`))
    const kubectl = async (...args: string[]) =>
      (await run(program('kubectl'), [`--kubeconfig=${kubeconfig}`, `--cache-dir=${folder}/cache`, ...args])).stdout
    return { shell, kubeconfig, kubectl, powerOff }
  } catch (error) {
    await powerOff()
    throw error
  }
}
