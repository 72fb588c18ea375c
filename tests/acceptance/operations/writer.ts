import { setTimeout as sleep } from 'node:timers/promises'
import { onTestFinished } from 'vitest'
import type { Node, TestCluster } from './testCluster'

export type Writer = ReturnType<typeof startWriter>

/** A client that writes a new key every 100 ms and moves to the next member after a failure. */
export function startWriter(cluster: TestCluster) {
  const acknowledged: { key: string; revision: string; sentMs: number }[] = []
  /** The writer skips these nodes, because they currently belong to another cluster. */
  const avoided = new Set<Node>()
  let isStopped = false
  let failures = 0
  const running = (async () => {
    for (let count = 0; !isStopped; count++) {
      const nodes = cluster.nodes.filter((node) => !avoided.has(node))
      const node = nodes[failures % nodes.length]
      const key = `/load/${count}`
      const sentMs = Date.now()
      const response =
        node && (await cluster.call(node, 'kv/put', { key: btoa(key), value: btoa(key) }).catch(() => null))
      if (response) acknowledged.push({ key, revision: response.header.revision, sentMs })
      else failures++
      await sleep(100)
    }
  })()
  const stop = async () => {
    isStopped = true
    await running
  }
  onTestFinished(stop)
  return { acknowledged, avoided, stop }
}
