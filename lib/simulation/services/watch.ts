import type { ServerDuplexStream } from '@grpc/grpc-js'
import { EtcdError, etcdError } from '../etcdError'
import type { MvccVersion } from '../keyspace'
import type { Watcher } from '../watchers'
import { decode, encode, type Init, type Message } from '../wire/codec'
import { type event, watchRequest, watchResponse } from '../wire/messages'
import { callerOf, grpcErrorOf, headerOf, type Method, type ServiceContext } from './node'

/** The Watch service: multiple watchers per stream, fragments, progress, and cancellation by compaction. */

type Stream = ServerDuplexStream<Buffer, Buffer>
type Create = NonNullable<Message<typeof watchRequest>['create']>

const progressIntervalMs = 10 * 60_000
const noPuts = 0
const noDeletes = 1
/** The watch ID of a response that applies to the whole stream. */
const everyWatcher = -1n

export function watchService(node: ServiceContext): readonly Method[] {
  const handle = (call: Stream) => void serve(node, call)
  return [{ path: '/etcdserverpb.Watch/Watch', streams: true, handle }]
}

interface OpenWatcher extends Watcher {
  /** Whether events were sent in the current progress interval. */
  sentEvents: boolean
  readonly wantsProgress: boolean
}

async function serve(node: ServiceContext, call: Stream): Promise<void> {
  const open = new Map<bigint, OpenWatcher>()
  const ended = new AbortController()
  const { member, watchers, faults, cluster } = node
  let nextId = 0n
  const close = () => {
    ended.abort()
    for (const watcher of open.values()) watchers.remove(watcher)
    open.clear()
  }
  const send = (response: Init<typeof watchResponse>, revision: bigint | null = null) => {
    if (!ended.signal.aborted) call.write(encode(watchResponse, { ...response, header: headerOf(node, revision) }))
  }
  const reject = (reason: string) => {
    send({ watchId: everyWatcher, created: true, canceled: true, cancelReason: reason })
  }

  const create = (request: Create) => {
    try {
      node.auth.checkRead(callerOf(node, call.metadata), request.key, request.rangeEnd)
    } catch (error) {
      return reject(grpcErrorOf(error).details)
    }
    if (request.startRevision < 0n) return reject(etcdError('compacted').details)
    if (!faults.assignsWatchIds && request.watchId !== 0n && open.has(request.watchId)) {
      return reject('mvcc: duplicate watch ID provided on the WatchStream')
    }
    let id = faults.assignsWatchIds ? 0n : request.watchId
    if (id === 0n) {
      while (open.has(nextId)) nextId++
      id = nextId++
    }
    const key = request.key.length === 0 ? new Uint8Array(1) : request.key
    const watcher: OpenWatcher = {
      key,
      rangeEnd: request.rangeEnd,
      startRevision: request.startRevision,
      sentEvents: false,
      wantsProgress: request.progressNotify,
      send(versions, revision) {
        const wanted = versions.filter(({ type }) => !request.filters.includes(type === 'put' ? noPuts : noDeletes))
        if (wanted.length === 0) return
        watcher.sentEvents = true
        const events = wanted.map((version) => eventOf(version, request.prevKv ? previousOf(node, version) : null))
        const parts = request.fragment && !faults.assignsWatchIds ? fragmentsOf(events, node.fragmentBytes) : [events]
        for (let again = faults.repeatsEvents(); ; again = false) {
          parts.forEach((part, i) => {
            send({ watchId: id, events: part, fragment: i < parts.length - 1 }, revision)
          })
          if (!again) break
        }
      },
      compacted(compactRevision, revision) {
        open.delete(id)
        send({ watchId: id, canceled: true, compactRevision }, revision)
      },
    }
    open.set(id, watcher)
    send({ watchId: id, created: true })
    watchers.add(watcher)
  }

  call.on('data', (bytes: Buffer) => {
    const request = decode(watchRequest, bytes)
    if (request.create !== null) create(request.create)
    else if (request.cancel !== null) {
      const { watchId } = request.cancel
      const watcher = open.get(watchId)
      if (watcher === undefined) return
      open.delete(watchId)
      watchers.remove(watcher)
      send({ watchId, canceled: true })
    } else if (request.progress !== null && !faults.ignoresProgress) {
      const { revision } = member.state.keyspace
      const allSynced = [...open.values()].every((one) => watchers.isSynced(one) && one.startRevision <= revision)
      if (open.size > 0 && allSynced) send({ watchId: everyWatcher })
    }
  })
  call.on('end', () => {
    close()
    call.end()
  })
  call.on('cancelled', close)
  call.on('error', close)

  const fail = (error: EtcdError) => {
    if (ended.signal.aborted) return
    close()
    call.emit('error', faults.mapError(grpcErrorOf(error)))
  }
  try {
    await faults.beforeCall('/etcdserverpb.Watch/Watch')
  } catch (error) {
    if (error instanceof EtcdError) return fail(error)
    throw error
  }
  const [needsLeader] = call.metadata.get('hasleader')
  let progressMs = cluster.clock.nowMs()
  while (!ended.signal.aborted) {
    // End a `hasleader` stream within a second if the member has no leader. Real etcd waits three election timeouts.
    await cluster.clock.sleep(needsLeader === 'true' ? 1_000 : progressIntervalMs, ended.signal)
    if (needsLeader === 'true' && member.leaderId === 0n) return fail(etcdError('noLeader'))
    if (cluster.clock.nowMs() - progressMs < progressIntervalMs) continue
    progressMs = cluster.clock.nowMs()
    for (const [watchId, watcher] of open) {
      if (watcher.wantsProgress && !watcher.sentEvents && watchers.isSynced(watcher)) send({ watchId })
      watcher.sentEvents = false
    }
  }
}

function eventOf(kv: MvccVersion, prevKv: MvccVersion | null): Init<typeof event> {
  return { type: kv.type === 'put' ? 0 : 1, kv, prevKv }
}

function previousOf({ member }: ServiceContext, version: MvccVersion): MvccVersion | null {
  if (version.type === 'put' && version.version === 1n) return null
  const { keyspace } = member.state
  const before = version.modRevision - 1n
  if (before < keyspace.compactRevision) return null
  const [found] = keyspace.range(version.key, new Uint8Array(0), before)
  return found ?? null
}

function fragmentsOf(events: readonly Init<typeof event>[], fragmentBytes: number): Init<typeof event>[][] {
  const parts: Init<typeof event>[][] = [[]]
  let bytes = 0
  for (const one of events) {
    const size = (one.kv?.key?.length ?? 0) + (one.kv?.value?.length ?? 0) + 64
    if (bytes + size > fragmentBytes && bytes > 0) {
      parts.push([])
      bytes = 0
    }
    bytes += size
    parts.at(-1)?.push(one)
  }
  return parts
}
