import type { LogFields } from '../contract/clusters/etcdLog'
import type { LogKind } from '../contract/clusters/logKinds'
import type { LogEntry } from '../store'

export const slowRequestKinds: readonly LogKind[] = ['slow-apply', 'slow-trace', 'slow-call']

export interface SlowRequest {
  readonly atMs: number
  readonly member: string
  /** The merged fields of the request's log lines. `tookMs` is the longest duration among them. */
  readonly fields: LogFields
  /** True for a large request. A small request is slow only because something else delayed it. False if unknown. */
  readonly isExpensive: boolean
}

/** etcd writes the lines of one request within a few milliseconds, unless it is starved of CPU. */
const sameRequestMs = 250
const expensiveFrom = { responseBytes: 1_000_000, requestBytes: 500_000, responseCount: 10_000 }

interface Merged {
  readonly atMs: number
  readonly member: string
  readonly kinds: LogKind[]
  fields: LogFields
}

/** Merges the up to three lines that etcd writes about one slow request. Other entries are ignored. */
export function slowRequests(entries: readonly LogEntry[]): SlowRequest[] {
  const merged: Merged[] = []
  let firstOpen = 0
  for (const entry of entries.filter(isAboutRequest).sort((a, b) => a.atMs - b.atMs)) {
    const { atMs, member, kind, fields } = entry
    while ((merged[firstOpen]?.atMs ?? atMs) < atMs - sameRequestMs) firstOpen++
    const distance = (one: Merged) => Math.abs((one.fields.tookMs ?? 0) - (fields.tookMs ?? 0))
    const [same] = merged
      .slice(firstOpen)
      .filter((one) => mayBeSame(one, entry))
      .sort((a, b) => distance(a) - distance(b))
    if (same === undefined) merged.push({ atMs, member, kinds: [kind], fields })
    else {
      same.kinds.push(kind)
      const tookMs = Math.max(same.fields.tookMs ?? 0, fields.tookMs ?? 0)
      same.fields = { ...fields, ...same.fields, tookMs }
    }
  }
  return merged.map(({ kinds, ...request }) => ({ ...request, isExpensive: isExpensive(request.fields) }))
}

/** These traces describe etcd's own loops, which serve many requests at once. */
const internalOperations = new Set<string | undefined>(['linearizable_read_loop', 'compact'])
const isAboutRequest = ({ kind, fields }: LogEntry) =>
  slowRequestKinds.includes(kind) && !(kind === 'slow-trace' && internalOperations.has(fields.operation))

/** Whether the entry may belong to the request `one`. Transaction traces have no key, so they match any key. */
const mayBeSame = (one: Merged, { member, kind, fields }: LogEntry) =>
  one.member === member &&
  !one.kinds.includes(kind) &&
  one.fields.operation === fields.operation &&
  (one.fields.key === fields.key || (fields.operation === 'txn' && (!one.fields.key || !fields.key)))

const isExpensive = ({ responseBytes = 0, requestBytes = 0, responseCount = 0 }: LogFields) =>
  responseBytes >= expensiveFrom.responseBytes ||
  requestBytes >= expensiveFrom.requestBytes ||
  responseCount >= expensiveFrom.responseCount

/** Removes the port, which differs for each connection of a client. */
export const hostOf = (remote: string): string =>
  /^\[(.*)\]:\d+$|^([^:]*):\d+$/.exec(remote)?.slice(1).join('') ?? remote
