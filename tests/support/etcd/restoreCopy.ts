import { execFile } from 'node:child_process'
import path from 'node:path'
import { promisify } from 'node:util'
import { freePorts } from '../network/freePorts'
import type { EtcdBinaries } from './etcdBinaries'
import { EtcdMember } from './etcdMember'

const run = promisify(execFile)
/** A damaged file can make bbolt loop or allocate without end. */
const limited = ['sh', '-c', 'ulimit -d 2000000; exec "$@"', '-']

/** Restores a copied database, starts etcd on it and returns what it serves. Returns null if etcd refuses the file. */
export async function restoreCopy({ etcd, etcdctl, etcdutl }: EtcdBinaries, file: string, folder: string) {
  const [endpoint = '', peerUrl = ''] = (await freePorts(2)).map((port) => `http://127.0.0.1:${port}`)
  const cluster = `--initial-cluster=copy=${peerUrl}`
  const member = new EtcdMember({
    name: 'copy',
    endpoint,
    peerUrl,
    peerUrlForOthers: peerUrl,
    binary: etcd,
    folder,
    args: [cluster, '--heartbeat-interval=10', '--election-timeout=100'],
    certificates: null,
    launcher: limited,
  })
  const flags = ['--skip-hash-check', '--name=copy', cluster, `--initial-advertise-peer-urls=${peerUrl}`]
  const restore = [etcdutl, 'snapshot', 'restore', file, `--data-dir=${path.join(folder, 'copy.etcd')}`, ...flags]
  try {
    await run('sh', [...limited.slice(1), ...restore], { timeout: 15_000, killSignal: 'SIGKILL' })
    await member.start()
    const { stdout } = await run(etcdctl, [`--endpoints=${endpoint}`, 'get', '', '--prefix', '-w', 'json'])
    const { header, kvs = [] } = JSON.parse(stdout)
    return { revision: header.revision as number, entries: kvs.map(({ key, value = '' }) => [atob(key), atob(value)]) }
  } catch {
    return null
  } finally {
    await member.kill('SIGKILL')
  }
}
