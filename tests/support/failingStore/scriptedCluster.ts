import type { RecordSource } from '@/lib/collector/recording/recordSource'
import { AppError } from '@/lib/core/errors'
import type { KeyEvent } from '@/lib/etcd'
import type { EtcdctlEvent } from '../etcd/etcdOracle'
import { seededRandom } from '../generators/seededRandom'

/** A fixed series of etcd transactions, and a source that serves it. The fixtures of damaged histories depend on it. */

/** The writes of one transaction. A null value deletes the key. */
export type Transaction = readonly (readonly [key: string, value: string | null])[]

export const startMs = Date.UTC(2027, 0, 4, 12)
export const writtenMs = (revision: bigint) => startMs + Number(revision) * 1_000
export const menuKey = '/registry/configmaps/shop/menu'
export const leaseKey = '/registry/leases/shop/cook'

const object = (kind: string, apiVersion: string, name: string, rest: object, metadata = {}) =>
  JSON.stringify({ apiVersion, kind, metadata: { name, namespace: 'shop', uid: `u-${name}`, ...metadata }, ...rest })

/** The transaction at index 0 has revision 2. Most values repeat, so the store looks them up in the middle of a batch. */
export function scriptedTransactions(count: number, repeatedValues = 5): Transaction[] {
  const random = seededRandom(167)
  const below = (limit: number) => Math.floor(random() * limit)
  const live = new Map<string, number>()
  function plainWrite(key: string, at: number): Transaction[number] {
    if (live.has(key) && random() < 0.2) return live.delete(key) && [key, null]
    const drawn = random() < 0.7 ? below(repeatedValues) : at
    // A write that changes nothing would expire with the heartbeats.
    const size = drawn === live.get(key) ? drawn + 1 : drawn
    live.set(key, size)
    return [
      key,
      JSON.stringify({ size, text: Array.from({ length: 12 }, (_, word) => (size * 7919 + word) ** 3 % 99_991) }),
    ]
  }
  return Array.from({ length: count }, (_, at) => {
    const time = new Date(writtenMs(BigInt(at + 2))).toISOString()
    if (at % 8 === 1)
      return [[menuKey, object('ConfigMap', 'v1', 'menu', { data: { recipe: `tango ${at % 24}`, n: `${at}` } })]]
    if (at % 4 === 2)
      return [
        [
          leaseKey,
          object('Lease', 'coordination.k8s.io/v1', 'cook', { spec: { holderIdentity: 'a', renewTime: time } }),
        ],
      ]
    if (at % 8 === 7) {
      const state = { spec: { replicas: at }, status: { observedGeneration: at, replicas: at, readyReplicas: at - 1 } }
      return [['/registry/deployments/shop/web', object('Deployment', 'apps/v1', 'web', state, { generation: at })]]
    }
    const keys = new Set(Array.from({ length: 1 + below(3) }, () => `/app/k${below(6 + at / 6)}`))
    return [...keys].map((key) => plainWrite(key, at))
  })
}

export function eventsOf(transactions: readonly Transaction[]): KeyEvent[] {
  const live = new Map<string, KeyEvent>()
  return transactions.flatMap((writes, at) =>
    writes.map(([key, value]) => {
      const [modRevision, before] = [BigInt(at + 2), live.get(key)]
      const versions = { createRevision: before?.createRevision ?? modRevision, version: (before?.version ?? 0n) + 1n }
      const event: KeyEvent = {
        ...{ key: Buffer.from(key), value: Buffer.from(value ?? ''), modRevision, leaseId: 0n },
        ...(value === null ? { type: 'delete', createRevision: 0n, version: 0n } : { type: 'put', ...versions }),
      }
      if (value === null) live.delete(key)
      else live.set(key, event)
      return event
    }),
  )
}

export function keysAt(events: readonly KeyEvent[], revision: bigint): KeyEvent[] {
  const newest = new Map(
    events.filter(({ modRevision }) => modRevision <= revision).map((one) => [String(one.key), one]),
  )
  return [...newest.values()].filter(({ type }) => type === 'put').sort((a, b) => Buffer.compare(a.key, b.key))
}

export function asEtcdctl(events: readonly KeyEvent[]): EtcdctlEvent[] {
  const base64 = (bytes: Uint8Array) => Buffer.from(bytes).toString('base64')
  return [...Map.groupBy(events, ({ modRevision }) => modRevision).values()].flatMap((own) =>
    own.map(({ modRevision: revision, key, value, ...rest }, ordinal) => ({
      ...{ revision, ordinal, key: base64(key), value: base64(value) },
      ...rest,
    })),
  )
}

export interface Served {
  readonly head: bigint
  readonly compacted: bigint
  readonly revisionsPerBatch: number
}

/** Each watch delivers one batch and ends, so that the transactions are the same in every run. */
export function scriptedSource(
  events: readonly KeyEvent[],
  { head, compacted, revisionsPerBatch }: Served,
): RecordSource {
  async function* pagesAt(revision: bigint) {
    if (revision < compacted) throw new AppError('NOT_COVERED', 'The revision is compacted.')
    const kvs = keysAt(events, revision)
    const half = Math.floor(kvs.length / 2)
    yield { kvs: kvs.slice(0, half), nextKey: kvs[half].key }
    yield { kvs: kvs.slice(half), nextKey: null }
  }
  const contact = {
    clusterId: null,
    headRevision: head,
    canReplay: true,
    keysAt: ({ revision }) => pagesAt(revision),
    missed: async ({ revision }) =>
      revision >= compacted
        ? null
        : { revision: compacted, pages: pagesAt(compacted), gapKind: 'lost', gapReason: 'compacted' },
    async *watch({ revision }) {
      const end = revision + BigInt(revisionsPerBatch)
      const through = end < head ? end : head
      const own = events.filter(({ modRevision }) => modRevision > revision && modRevision <= through)
      yield { kind: 'events', events: own, through, receivedAtMs: writtenMs(through), catchingUp: false }
    },
  }
  return { contact: async () => contact }
}
