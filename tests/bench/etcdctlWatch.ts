import { spawn } from 'node:child_process'
import { etcdBinary } from '../support/etcd/etcdBinaries'
import { startSizedEtcd } from './size'

/** Calls `use` while `etcdctl watch` follows all keys of a new etcd. This is the baseline for live recording. */
export async function withEtcdctlWatch<T>(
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
