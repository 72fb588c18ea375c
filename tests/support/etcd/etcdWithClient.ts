import { Etcd3 } from 'etcd3'
import { onTestFinished } from 'vitest'
import { startEtcd } from './etcdServer'

/** Starts one member and connects a client. Both end with the test. */
export async function etcdWithClient() {
  const etcd = await startEtcd({ version: '3.4' })
  const client = new Etcd3({ hosts: [...etcd.endpoints] })
  onTestFinished(async () => {
    client.close()
    await etcd.stop()
  })
  return { etcd, client }
}
