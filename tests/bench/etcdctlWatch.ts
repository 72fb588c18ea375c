import { spawn } from 'node:child_process'
import { etcdBinary } from '../support/etcdBinaries'
import { startSizedEtcd } from './size'

/** The peer of live recording: a fresh etcd of one member with `etcdctl watch` on all its keys. */
export async function besideEtcdctl<T>(
  use: (watched: { readonly endpoint: string; readonly pid: number }) => Promise<T>,
): Promise<T> {
  const { etcdctl } = await etcdBinary('3.5')
  const { etcd, endpoint } = await startSizedEtcd()
  const watch = spawn(etcdctl, [`--endpoints=${endpoint}`, 'watch', '', '--prefix'], {
    env: { ...process.env, ETCDCTL_API: '3' },
    stdio: 'ignore',
  })
  try {
    return await use({ endpoint, pid: watch.pid ?? 0 })
  } finally {
    watch.kill('SIGKILL')
    await etcd.stop()
  }
}
