import { Etcd3, EtcdLeaseInvalidError } from 'etcd3'
import type { Clock } from '../core/clock'
import type { OnWritten, WriteQueue } from './kube/objectStore'
import type { LeaseCalls } from './leases'

export interface EtcdWriter extends WriteQueue, LeaseCalls {
  /** The number of queued writes. */
  readonly backlog: number
  close(): void
}

interface Write {
  readonly key: string
  readonly value: Buffer | null
  readonly leaseId: string | undefined
  readonly onWritten: OnWritten | undefined
}

const callTimeoutMs = 6000
const retryAfterMs = 250

/**
 * Writes sequentially and retries each write until it succeeds, so writes queue up while there is no leader. A write
 * whose response was lost can happen twice, which harmlessly stores the same value again.
 */
export function createEtcdWriter(options: {
  endpoints: readonly string[]
  clock: Clock
  signal: AbortSignal
  log: (line: string) => void
}): EtcdWriter {
  const { clock, signal } = options
  const client = new Etcd3({
    hosts: [...options.endpoints],
    defaultCallOptions: () => ({ deadline: Date.now() + callTimeoutMs }),
  })
  const waiting: Write[] = []
  let isBusy = false

  const work = async () => {
    for (let write = waiting.shift(); write !== undefined && !signal.aborted; write = waiting.shift()) {
      await untilWritten(write)
    }
  }
  const untilWritten = async (write: Write) => {
    while (!signal.aborted) {
      try {
        const key = Buffer.from(write.key)
        const startedMs = clock.nowMs()
        const { header } =
          write.value === null
            ? await client.kv.deleteRange({ key })
            : await client.kv.put({ key, value: write.value, ...(write.leaseId ? { lease: write.leaseId } : {}) })
        write.onWritten?.({ revision: header.revision, tookMs: Math.max(1, clock.nowMs() - startedMs) })
        return
      } catch (error) {
        // The lease expired while the write was queued, so the key would already be deleted.
        if (isLeaseGone(error)) return
        await clock.sleep(retryAfterMs, signal)
      }
    }
  }
  const enqueue = (write: Write) => {
    waiting.push(write)
    if (isBusy) return
    isBusy = true
    void work().finally(() => {
      isBusy = false
    })
  }
  return {
    get backlog() {
      return waiting.length
    },
    put: (key, value, leaseId, onWritten) => enqueue({ key, value: Buffer.from(value), leaseId, onWritten }),
    remove: (key, onWritten) => enqueue({ key, value: null, leaseId: undefined, onWritten }),
    async grant(ttlSeconds) {
      return (await client.leaseClient.leaseGrant({ TTL: ttlSeconds, ID: 0 })).ID
    },
    async revoke(id) {
      try {
        await client.leaseClient.leaseRevoke({ ID: id })
      } catch (error) {
        if (!isLeaseGone(error)) throw error
      }
    },
    async granted() {
      return (await client.leaseClient.leaseLeases()).leases.map(({ ID }) => ID)
    },
    close: () => client.close(),
  }
}

function isLeaseGone(error: unknown): boolean {
  return error instanceof EtcdLeaseInvalidError || /lease not found/.test(String(error))
}
