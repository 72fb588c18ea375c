import { Etcd3 } from 'etcd3'
import { decodeObject, isJsonObject } from '../kubernetes/decode/decodeObject'
import type { KubeObject } from './kube/objects'

/** Reads the objects of an earlier run or of the generated history. Events are skipped because they expire. */
export async function readObjects(endpoints: readonly string[]): Promise<KubeObject[]> {
  const client = new Etcd3({
    hosts: [...endpoints],
    grpcOptions: { 'grpc.max_receive_message_length': 64 * 1024 * 1024 },
    defaultCallOptions: () => ({ deadline: Date.now() + 10_000 }),
  })
  try {
    const { kvs } = await client.kv.range({ key: Buffer.from('/registry/'), range_end: Buffer.from('/registry0') })
    return kvs
      .filter(({ key }) => !key.toString().startsWith('/registry/events/'))
      .map(({ value }): unknown => decodeObject(value).object)
      .filter(isObject)
  } finally {
    client.close()
  }
}

/** The demo wrote these values itself, so a kind, a name and a UID are sufficient validation. */
function isObject(object: unknown): object is KubeObject {
  if (!isJsonObject(object) || !isJsonObject(object.metadata)) return false
  return typeof object.kind === 'string' && typeof object.metadata.name === 'string' && 'uid' in object.metadata
}
