/**
 * An event of the Kubernetes history fixture, which tests read without etcd. `extractHistory.ts` writes the fixture.
 *
 * The file is Brotli-compressed. Each event has an op byte (0 put, 1 delete), varints for modRevision, createRevision
 * and version, an eight-byte lease ID, and a length-prefixed key and value.
 */
import { readFileSync } from 'node:fs'
import { brotliDecompressSync, gunzipSync } from 'node:zlib'
import { loadedOnce } from './loadedOnce'

export type RecordedEvent = {
  op: 'put' | 'delete'
  key: Buffer
  value: Buffer
  modRevision: bigint
  createRevision: bigint
  version: bigint
  leaseId: bigint
}

const folder = new URL('../../fixtures/kubernetes/', import.meta.url)

/** Returns all 12,000 events in revision order. */
export const readRecordedHistory = loadedOnce(decodeHistory)

function decodeHistory(): readonly RecordedEvent[] {
  const bytes = brotliDecompressSync(readFileSync(new URL('history.br', folder)))
  const events: RecordedEvent[] = []
  let at = 0
  const varint = () => {
    let value = 0
    let scale = 1
    for (;;) {
      const byte = bytes.readUInt8(at++)
      value += (byte & 0x7f) * scale
      if (byte < 0x80) return value
      scale *= 128
    }
  }
  const take = () => {
    const length = varint()
    at += length
    return bytes.subarray(at - length, at)
  }
  while (at < bytes.length) {
    const op = bytes.readUInt8(at++) === 1 ? 'delete' : 'put'
    const [modRevision, createRevision, version] = [BigInt(varint()), BigInt(varint()), BigInt(varint())]
    const leaseId = bytes.readBigUInt64BE(at)
    at += 8
    const key = take()
    const value = take()
    events.push({ op, key, value, modRevision, createRevision, version, leaseId })
  }
  return events
}

/** Returns the latest event of each key that exists at `revision`. */
export function liveKeysAt(events: readonly RecordedEvent[], revision: bigint): Map<string, RecordedEvent> {
  const live = new Map<string, RecordedEvent>()
  for (const event of events) {
    if (event.modRevision > revision) break
    if (event.op === 'put') live.set(event.key.toString(), event)
    else live.delete(event.key.toString())
  }
  return live
}

export type ObjectList = { kind: string; apiVersion: string; items: Record<string, unknown>[] }

/** Returns the lists that the API server returned at the end of the capture, by API path. */
export function readRecordedLists(): Record<string, ObjectList> {
  return JSON.parse(gunzipSync(readFileSync(new URL('objects.json.gz', folder))).toString())
}

export type TimelineEntry = {
  t: string
  action: string
  apiVersion: string
  kind: string
  namespace: string
  name: string
  detail: string
  fieldManager: string
  resourceVersionAfter: string | null
}

/** Returns the actions of the script that produced the fixture, each with its resulting revision. */
export function readRecordedTimeline(): TimelineEntry[] {
  return JSON.parse(readFileSync(new URL('timeline.json', folder)).toString())
}
