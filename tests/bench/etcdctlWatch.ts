import { spawn } from 'node:child_process'
import { createInterface } from 'node:readline'
import { etcdBinary } from '../support/etcd/etcdBinaries'

/** Returns the seconds from etcdctl's first output to its last event. */
export async function drainWithEtcdctl(endpoint: string, events: number): Promise<number> {
  const { etcdctl } = await etcdBinary('3.5')
  const child = spawn(etcdctl, [`--endpoints=${endpoint}`, 'watch', '', '--prefix', '--rev=1'], {
    env: { ...process.env, ETCDCTL_API: '3' },
    stdio: ['ignore', 'pipe', 'ignore'],
  })
  let firstMs: number | null = null
  let puts = 0
  try {
    for await (const line of createInterface({ input: child.stdout })) {
      firstMs ??= performance.now()
      if (line === 'PUT') puts++
      if (puts === events) return (performance.now() - firstMs) / 1000
    }
    throw new Error(`etcdctl ended after ${puts} events`)
  } finally {
    child.kill('SIGKILL')
  }
}
