import { spawn } from 'node:child_process'
import { createInterface } from 'node:readline'
import { etcdBinary } from '../support/etcd/etcdBinaries'

/** Returns the seconds from etcdctl's start to its last event. */
export async function drainWithEtcdctl(endpoint: string, events: number): Promise<number> {
  const { etcdctl } = await etcdBinary('3.5')
  const startedMs = performance.now()
  const child = spawn(etcdctl, [`--endpoints=${endpoint}`, 'watch', '', '--prefix', '--rev=1'], {
    env: { ...process.env, ETCDCTL_API: '3' },
    stdio: ['ignore', 'pipe', 'ignore'],
  })
  let puts = 0
  try {
    for await (const line of createInterface({ input: child.stdout })) {
      if (line === 'PUT') puts++
      if (puts === events) return (performance.now() - startedMs) / 1000
    }
    throw new Error(`etcdctl ended after ${puts} events`)
  } finally {
    child.kill('SIGKILL')
  }
}
