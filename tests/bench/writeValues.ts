import { createHash } from 'node:crypto'
import { Etcd3 } from 'etcd3'

/** Sends `count` puts from `clients` concurrent loops, and returns the last revision. */
export async function writeValues(
  endpoint: string,
  { count, clients }: { count: number; clients: number },
  entry: (index: number) => [key: string, value: string],
): Promise<number> {
  const client = new Etcd3({ hosts: endpoint })
  let [next, head] = [0, 0]
  const write = async () => {
    while (next < count) {
      const [key, value] = entry(next++)
      const { header } = await client.put(key).value(value)
      head = Math.max(head, Number(header.revision))
    }
  }
  try {
    await Promise.all(Array.from({ length: clients }, write))
    return head
  } finally {
    client.close()
  }
}

/** Returns bytes that cannot be compressed, and that are the same for the same seed. */
export const seededBytes = (seed: number, length: number) =>
  createHash('shake128', { outputLength: length }).update(String(seed)).digest()
