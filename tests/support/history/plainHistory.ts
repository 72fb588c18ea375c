import { readFileSync } from 'node:fs'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { gunzipSync } from 'node:zlib'
import { createDescriber } from '@/lib/applications'
import { createCollectorStatus, snapshotOf } from '@/lib/collector'
import { createChangeWriter } from '@/lib/collector/ingest/changeWriter'
import { recordSession } from '@/lib/collector/recording/recorder'
import { systemClock } from '@/lib/core/clock'
import { openReader, openWriter } from '@/lib/store'
import { emptyDatabase } from './emptyDatabase'

export interface PlainEvent {
  readonly revision: number
  readonly at: string
  readonly type: 'put' | 'delete'
  readonly key: string
  readonly value: string
  readonly createRevision: number
  readonly version: number
  readonly lease: string
}

export const patroniEvents = (): PlainEvent[] =>
  gunzipSync(readFileSync(path.join(import.meta.dirname, '../../fixtures/patroni/events.jsonl.gz')))
    .toString()
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line))

export const startMs = Date.parse('2026-01-01T00:00:00Z')

/** Turns writes into etcd events, each one revision and one second after the last. A null value deletes the key. */
export function eventsOf(writes: readonly (readonly [key: string, value: unknown, lease?: number])[]): PlainEvent[] {
  const live = new Map()
  return writes.map(([key, written, lease = 0], at) => {
    const revision = at + 2
    const { createRevision = revision, version = 0 } = live.get(key) ?? {}
    const own = written === null ? { createRevision: 0, version: 0 } : { createRevision, version: version + 1 }
    written === null ? live.delete(key) : live.set(key, own)
    const value = written === null ? '' : typeof written === 'string' ? written : JSON.stringify(written)
    const type = written === null ? 'delete' : 'put'
    return { revision, at: new Date(startMs + at * 1000).toISOString(), type, key, value, lease: String(lease), ...own }
  })
}

/** Records events through the collector's own pipeline, as a cluster named `plain` that is live at `nowMs`. */
export async function recordPlain(events: readonly PlainEvent[], options: Record<string, unknown> = {}) {
  const { profiles, redact, reload, backfilledAtMs, prefixes = ['/registry'] } = options
  const nowMs = options.nowMs ?? backfilledAtMs ?? Date.parse(events.at(-1).at) + 1000
  const folder = await mkdtemp(path.join(tmpdir(), 'etcdscope-plain-'))
  const databaseUrl = options.databaseUrl ?? (await emptyDatabase(folder))
  const writer = await openWriter({ databaseUrl, clock: systemClock })
  const cluster = await writer.ensureCluster('plain', 'etcd', false)
  const ownership = await writer.acquire(cluster, 'test', 60_000, Date.now())
  async function* session(revisions: number[]) {
    for (const revision of revisions) {
      const own = events.filter((event) => event.revision === revision)
      yield {
        kind: 'events',
        through: BigInt(revision),
        receivedAtMs: backfilledAtMs ?? Date.parse(own[0].at),
        catchingUp: backfilledAtMs !== undefined,
        events: own.map(({ type, key, value, createRevision, version, lease }) => ({
          type,
          key: Buffer.from(key),
          value: Buffer.from(value),
          modRevision: BigInt(revision),
          createRevision: BigInt(createRevision),
          version: BigInt(version),
          leaseId: BigInt(lease),
        })),
      }
    }
  }
  const revisions = [...new Set(events.map((event) => event.revision))]
  const reloadIndex = reload === undefined ? revisions.length : revisions.indexOf(reload.revision)
  const parts = [{ revisions: revisions.slice(0, reloadIndex), redact }]
  if (reload !== undefined) parts.push({ revisions: revisions.slice(reloadIndex), redact: reload.redact })
  for (const { revisions, redact } of parts)
    await recordSession(() => session(revisions), new AbortController().signal, await writer.cursor(cluster), {
      writer,
      cluster,
      ownership: () => ownership,
      nowMs: () => nowMs,
      changeWriter: createChangeWriter(
        writer,
        createDescriber({ prefixes, profiles, redact, fingerprintKey: Buffer.alloc(32, 7) }),
      ),
      onDurable: () => undefined,
      onConnection: () => undefined,
    })
  const status = createCollectorStatus(
    () => nowMs,
    () => undefined,
  )
  const document = { ...snapshotOf(null, status, null), state: 'live', profiles }
  await writer.writeStatusDocument(cluster, { state: 'live', document, atMs: nowMs })
  await writer.close()
  const reader = await openReader({ databaseUrl })
  const rows = await reader.changes(cluster, {}, { order: 'asc', limit: 10_000, after: null })
  return {
    cluster,
    scope: { reader, nowMs, version: 'test' },
    rows: rows.map((row) => ({ ...row, key: Buffer.from(row.key).toString(), revision: Number(row.revision) })),
    async dispose() {
      await reader.close()
      await rm(folder, { recursive: true, force: true })
    },
  }
}
