import { execFile, execFileSync, spawn } from 'node:child_process'
import { chownSync, mkdtempSync, readFileSync, realpathSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { promisify } from 'node:util'
import { freePorts } from '../network/freePorts'
import { childrenOf } from '../processes/processTable'
import { program } from '../processes/programs'
import { until } from '../until'

/**
 * Prepares two real Patroni nodes, `alder` and `birch`, in the Patroni cluster `orders`. `alder` starts as primary.
 * On Kubernetes, each needs a Pod of its name. `kubeconfig` is the text of a file that refers to no other.
 */
export async function startPatroni(store: { etcdUrl: string } | { kubeconfig: string; usesEndpoints: boolean }) {
  const folder = mkdtempSync(path.join(tmpdir(), 'etcdscope-patroni-'))
  // PostgreSQL refuses to run as root.
  const id = (flag: string) => Number(execFileSync('id', [flag, 'nobody']))
  const user = process.getuid?.() === 0 ? { uid: id('-u'), gid: id('-g') } : null
  if (user !== null) chownSync(folder, user.uid, user.gid)
  const env = { PATH: process.env.PATH, HOME: folder, LC_ALL: 'C.UTF-8', KUBECONFIG: path.join(folder, 'kubeconfig') }
  const options = { cwd: folder, env, ...user }
  if ('kubeconfig' in store) writeFileSync(env.KUBECONFIG, store.kubeconfig)
  const storeConfig =
    'kubeconfig' in store
      ? {
          kubernetes: {
            context: 'test',
            labels: { app: 'orders' },
            use_endpoints: store.usesEndpoints,
            pod_ip: '10.0.0.1',
          },
        }
      : { etcd3: { hosts: new URL(store.etcdUrl).host, use_proxies: true } }
  const nodes = new Map()

  async function start(name: string) {
    const [api, port] = (await freePorts(2)).map((one) => `127.0.0.1:${one}`)
    const config = {
      scope: 'orders',
      name,
      restapi: { listen: api, connect_address: api },
      ...storeConfig,
      bootstrap: {
        dcs: {
          ttl: 12,
          loop_wait: 1,
          retry_timeout: 5,
          postgresql: { parameters: { shared_buffers: '8MB', fsync: 'off' } },
        },
        initdb: ['no-sync', { auth: 'trust' }],
      },
      postgresql: {
        listen: port,
        connect_address: port,
        data_dir: path.join(folder, name),
        pgpass: path.join(folder, `${name}.pgpass`),
        bin_dir: path.dirname(realpathSync(program('postgres'))),
        authentication: { superuser: { username: 'postgres' }, replication: { username: 'replicator' } },
        parameters: { unix_socket_directories: folder },
        basebackup: { checkpoint: 'fast' },
      },
    }
    writeFileSync(path.join(folder, `${name}.yml`), JSON.stringify(config))
    nodes.set(name, spawn(program('patroni'), [`${name}.yml`], { ...options, stdio: 'ignore' }))
    await ready(name, name === 'alder' ? 'primary' : 'replica')
  }
  const get = (name: string, route: string) => {
    const { restapi } = JSON.parse(readFileSync(path.join(folder, `${name}.yml`), 'utf8'))
    return fetch(`http://${restapi.listen}/${route}`).catch(() => null)
  }
  const ready = (name: string, role: string) =>
    until(`${name} to be the ${role}`, async () => (await get(name, role))?.ok)
  /**
   * Waits until the replica streams from the primary. `ready` is not enough, because a former primary reports itself as
   * a ready replica before it switches to the new timeline.
   */
  const streaming = (primary: string, replica: string) =>
    until(`${replica} to stream from ${primary}`, async () => {
      const status = await (await get(primary, 'patroni'))?.json()
      return status?.replication?.some((row) => row.application_name === replica && row.state === 'streaming')
    })
  /** Kills the node's Patroni and PostgreSQL processes with SIGKILL. */
  function kill(name: string) {
    nodes.get(name)?.kill('SIGKILL')
    if (!nodes.delete(name)) return
    try {
      const postmaster = Number.parseInt(readFileSync(path.join(folder, name, 'postmaster.pid'), 'utf8'), 10)
      for (const pid of [postmaster, ...childrenOf(postmaster).map((child) => child.pid)]) process.kill(pid, 'SIGKILL')
    } catch (error) {
      if (error.code !== 'ENOENT' && error.code !== 'ESRCH') throw error
    }
  }
  const stop = () => {
    for (const name of [...nodes.keys()]) kill(name)
    rmSync(folder, { recursive: true, force: true, maxRetries: 5 })
  }
  const patronictl = async (...args: string[]) =>
    (await promisify(execFile)(program('patronictl'), ['-c', 'alder.yml', ...args], options)).stdout
  return { start, ready, streaming, kill, stop, patronictl }
}
