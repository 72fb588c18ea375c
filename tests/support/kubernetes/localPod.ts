import { spawn } from 'node:child_process'
import { randomUUID } from 'node:crypto'
import { chmodSync, mkdirSync, mkdtempSync, renameSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import type { V1ConfigMap, V1EnvVar, V1Pod, V1Secret, V1Volume } from '@kubernetes/client-node'
import { freePorts } from '../network/freePorts'
import { until } from '../until'
import type { ControlPlane } from './controlPlane'

/**
 * A Pod that runs on this machine without a kubelet, for a control plane that has no nodes. The built product runs as
 * the image's user on a read-only root file system, with the Pod's environment, volumes and service account token. A
 * test that uses it needs the `mount` tag.
 */

export interface LocalPod {
  readonly port: number
  log(): string
  /** Updates the mounted ConfigMaps and Secrets. */
  syncVolumes(): Promise<void>
  /** Sends SIGTERM and returns the exit code. */
  stop(): Promise<number | null>
}

const projectDir = path.resolve(import.meta.dirname, '../../..')
const packageFiles = ['.next', 'dist', 'next.config.js', 'node_modules', 'package.json', 'prisma']
const systemFolders = ['/usr', '/bin', '/lib', '/lib64', '/etc', '/dev', '/proc']

/** Starts the Pod. Each PersistentVolumeClaim becomes a directory in `claimsFolder`. */
export async function runPod(plane: ControlPlane, pod: V1Pod, claimsFolder: string): Promise<LocalPod> {
  const [container] = pod.spec?.containers ?? []
  const folder = mkdtempSync(path.join(tmpdir(), 'etcdscope-pod-'))
  const root = path.join(folder, 'root')
  const volumes = pod.spec?.volumes ?? []
  const folderOf = ({ name, persistentVolumeClaim: claim }: V1Volume) =>
    claim ? path.join(claimsFolder, claim.claimName) : path.join(folder, name)
  const syncVolumes = async () => {
    for (const volume of volumes) {
      mkdirSync(folderOf(volume), { recursive: true })
      chmodSync(folderOf(volume), 0o777)
      const files = await filesOf(plane, pod, volume)
      if (files !== null) writeAtomically(folderOf(volume), files)
    }
  }
  await syncVolumes()

  const mounts = [
    ...systemFolders.map((name) => [name, name]),
    [process.execPath, '/nodejs/node'],
    ...packageFiles.map((name) => [path.join(projectDir, name), `/app/${name}`]),
    ...(container?.volumeMounts ?? []).flatMap(({ name, mountPath }) =>
      volumes.filter((volume) => volume.name === name).map((volume) => [folderOf(volume), mountPath]),
    ),
  ]
  const script = [
    `mkdir ${root} && mount -t tmpfs -o mode=755 tmpfs ${root}`,
    ...mounts.map(
      ([from, to]) =>
        `if [ -d "${from}" ]; then mkdir -p ${root}${to}; elif [ -f "${from}" ]; then install -D /dev/null ${root}${to}; fi
         if [ -e "${from}" ]; then mount --rbind "${from}" ${root}${to}; fi`,
    ),
    `mount -o remount,bind,ro ${root}`,
    `exec unshare --root=${root} --wd=/app --setgid=65532 --setuid=65532 /nodejs/node dist/etcdscope.js serve`,
  ]

  const apiserver = new URL(plane.address)
  const env: Record<string, string> = {
    PATH: '/usr/sbin:/usr/bin:/sbin:/bin',
    HOME: '/home/nonroot',
    KUBERNETES_SERVICE_HOST: apiserver.hostname,
    KUBERNETES_SERVICE_PORT: apiserver.port,
  }
  for (const variable of container?.env ?? []) {
    const value = await variableValue(plane, pod, variable)
    env[variable.name] = value.replaceAll(/\$\((\w+)\)/g, (reference, name) => env[name] ?? reference)
  }
  // The Pod listens on this machine's loopback, where sign-in is off by default, so ETCDSCOPE_SIGN_IN turns it on.
  const [port = 0] = await freePorts(1)
  const child = spawn('unshare', ['--mount', 'sh', '-ec', script.join('\n')], {
    env: { ...env, NODE_ENV: 'production', HOST: '127.0.0.1', PORT: String(port), ETCDSCOPE_SIGN_IN: '1' },
    stdio: ['ignore', 'pipe', 'pipe'],
  })
  const ended = new Promise<number | null>((resolve) => child.once('close', resolve))
  let log = ''
  for (const stream of [child.stdout, child.stderr]) stream.on('data', (text) => (log += text))
  const stop = async () => {
    child.kill('SIGTERM')
    const code = await ended
    rmSync(folder, { recursive: true, force: true })
    return code
  }
  await until('the Pod to log its address', () => {
    if (child.exitCode !== null) throw new Error(`The Pod exited:\n${log}`)
    return /address\s+http/.test(log)
  }).catch(async (error) => {
    await stop()
    throw error
  })
  return { port, log: () => log, syncVolumes, stop }
}

type Files = Record<string, string | Buffer>

async function read(plane: ControlPlane, pod: V1Pod, kind: 'configmap' | 'secret', name = ''): Promise<Files> {
  const text = await plane.kubectl(['get', kind, name, `--namespace=${pod.metadata?.namespace}`, '--output=json'])
  const { data = {} } = JSON.parse(text) as V1ConfigMap | V1Secret
  if (kind === 'configmap') return data
  return Object.fromEntries(Object.entries(data).map(([key, value]) => [key, Buffer.from(value, 'base64')]))
}

async function variableValue(plane: ControlPlane, pod: V1Pod, { value, valueFrom }: V1EnvVar): Promise<string> {
  const reference = valueFrom?.secretKeyRef
  return reference ? String((await read(plane, pod, 'secret', reference.name))[reference.key]) : (value ?? '')
}

async function filesOf(plane: ControlPlane, pod: V1Pod, volume: V1Volume): Promise<Files | null> {
  if (volume.configMap) return read(plane, pod, 'configmap', volume.configMap.name)
  if (volume.secret) return read(plane, pod, 'secret', volume.secret.secretName)
  if (!volume.projected) return null
  // A projected volume is assumed to be the service account volume, which the API server adds on admission.
  const namespace = pod.metadata?.namespace ?? ''
  const token = await plane.kubectl(['create', 'token', pod.spec?.serviceAccountName ?? '', `--namespace=${namespace}`])
  return { ...(await read(plane, pod, 'configmap', 'kube-root-ca.crt')), token: token.trim(), namespace }
}

/** Updates a volume as the kubelet does. Each file links into `..data`, a link that is replaced on every update. */
function writeAtomically(folder: string, files: Files): void {
  const version = `..${randomUUID()}`
  mkdirSync(path.join(folder, version))
  for (const [name, content] of Object.entries(files)) writeFileSync(path.join(folder, version, name), content)
  symlinkSync(version, path.join(folder, '..data_tmp'))
  renameSync(path.join(folder, '..data_tmp'), path.join(folder, '..data'))
  for (const name of Object.keys(files)) {
    try {
      symlinkSync(`..data/${name}`, path.join(folder, name))
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'EEXIST') throw error
    }
  }
}
