import { createHash } from 'node:crypto'
import { crc32 } from 'node:zlib'
import { minuteMs } from '../../../core/time/lengths'
import { endOf, idOf, packRequests } from '../../audit/requestPage'
import {
  type AuditRequest,
  type AuditStore,
  maxAuditSilenceMs,
  type NotableKind,
  notableKinds,
} from '../../interfaces/audit'
import type { ClusterRef } from '../../interfaces/identity'
import type { LogWriter } from '../../interfaces/logs'
import type { OperatorParts } from '../access/operatorParts'
import { forgetBlocksAround } from '../changes/blocks/forgetBlocks'
import { blob, int } from '../engine/columns'
import type { Statements } from '../engine/statements'
import { anonymizePeople } from '../retention/writesOfPeople'
import { createAttributionWriter } from './attributionWriter'
import { deleteUnusedAuthorWords } from './authorWords'
import { auditGenesisHash, clientText, createPageReader, hashOfPage, type PageReader } from './pages'
import { addPeriod } from './periods'

/** Larger pages compress better but are slower to read. */
const requestsPerPage = 2_000
/** The number of pages whose request IDs are cached. Duplicates usually arrive soon after the original. */
const maxCachedPages = 64
/** Bounds the cache of user and client names, because a client can use a different name in every request. */
const maxCachedStrings = 20_000
/** The `started` event of a long-running request is logged within this time after the request is received. */
const startedWithinMs = 5_000

type AuditWriter = Omit<AuditStore, 'close' | keyof LogWriter | 'saveBackupCheck'>

export function createAuditWriter(parts: Pick<OperatorParts, 'statements' | 'counters' | 'write'>): AuditWriter {
  const { statements, write } = parts
  let pageOf = createPageReader(statements)
  let known = new KnownIds(statements, pageOf)
  const stringIds = new Map<string, number>()
  statements.db.onRollback(() => {
    stringIds.clear()
    pageOf = createPageReader(statements)
    known = new KnownIds(statements, pageOf)
  })

  function wordIdOf(text: string): number {
    const crc = crc32(text)
    const stored = statements.select(int('id')).from('audit_word WHERE crc = ? AND text = ?').get(crc, text)
    return stored ?? Number(statements.insert('audit_word', 'crc, text').run(crc, text).lastInsertRowid)
  }

  function internString(text: string): number {
    const at = stringIds.get(text)
    if (at !== undefined) return at
    const id = wordIdOf(text)
    if (stringIds.size >= maxCachedStrings) stringIds.clear()
    stringIds.set(text, id)
    return id
  }

  function appendPage(cluster: ClusterRef, requests: readonly AuditRequest[], connected: boolean): void {
    const [firstMs, lastMs] = [endOf(requests[0] as AuditRequest), endOf(requests.at(-1) as AuditRequest)]
    const before = statements
      .select({ seq: int, hash: blob })
      .from('audit_page WHERE cluster_id = ? ORDER BY seq DESC LIMIT 1')
      .get(cluster.id)
    const seq = (before?.seq ?? 0) + 1
    const { ids, packed } = packRequests(requests, firstMs)
    const content = createHash('sha256').update(ids).update(packed).digest()
    const hash = hashOfPage(before?.hash ?? auditGenesisHash, { seq, firstMs, lastMs, content })
    const { lastInsertRowid } = statements
      .insert('audit_page', 'cluster_id, seq, first_ms, last_ms, requests, ids, packed, content, hash')
      .run(cluster.id, seq, firstMs, lastMs, requests.length, ids, packed, content, hash)
    addPeriod(statements, cluster.id, { connected, fromMs: firstMs, toMs: lastMs })
    indexRequests(cluster, Number(lastInsertRowid), requests)
    parts.counters.bump(cluster.id, 'audit')
  }

  /** Writes the notable requests and the per-client load. A long-running request counts once, at its first event. */
  function indexRequests(cluster: ClusterRef, pageId: number, requests: readonly AuditRequest[]): void {
    const insert = statements.insert('audit_notable', 'cluster_id, kind, at_ms, page_id, place')
    const loads = new Map<string, { client: string } & Record<'minute' | 'requests' | 'failed' | 'tookMs', number>>()
    for (const [place, request] of requests.entries()) {
      const wasStarted = request.stage === 'complete' && isLong(request) && known.hasStarted(cluster, request)
      const kind = notableKindOf(request)
      if (kind !== null && !wasStarted) {
        insert.run(cluster.id, notableKinds.indexOf(kind), request.atMs, pageId, place)
      }
      const minute = Math.floor(request.atMs / minuteMs)
      const client = clientText(request)
      const key = `${minute} ${client}`
      const load = loads.get(key) ?? { minute, client, requests: 0, failed: 0, tookMs: 0 }
      loads.set(key, load)
      if (!wasStarted) load.requests++
      if (request.code >= 400 || isBrokenWatch(request)) load.failed++
      if (!isLong(request)) load.tookMs += request.tookMs
    }
    const add = statements.run(
      `INSERT INTO audit_load (cluster_id, minute, client_id, requests, failed, took_ms) VALUES (?, ?, ?, ?, ?, ?)
       ON CONFLICT (cluster_id, minute, client_id) DO UPDATE SET requests = audit_load.requests + excluded.requests,
         failed = audit_load.failed + excluded.failed, took_ms = audit_load.took_ms + excluded.took_ms`,
    )
    for (const { minute, client, requests: count, failed, tookMs } of loads.values()) {
      add.run(cluster.id, minute, internString(client), count, failed, tookMs)
    }
  }

  return {
    async append(cluster, requests, source) {
      const sorted = [...requests].sort((a, b) => endOf(a) - endOf(b))
      let stored = 0
      for (let from = 0; from < sorted.length;) {
        const part = leadingPage(sorted.slice(from, from + requestsPerPage))
        from += part.length
        stored += write(() => {
          const fresh = known.without(cluster, part)
          if (fresh.length > 0) appendPage(cluster, fresh, source !== 'imported')
          return fresh.length
        })
        if (from < sorted.length) await new Promise(setImmediate)
      }
      return { stored, doubles: requests.length - stored }
    },
    ...createAttributionWriter({ statements, write, wordIdOf, pageOf: (id) => pageOf(id) }),
    drop: async (cluster, beforeMs, authorsBeforeMs, automation = []) =>
      write(() => {
        if (authorsBeforeMs !== undefined) {
          const expired = { clusterId: cluster.id, beforeMs: authorsBeforeMs, automation }
          const unnamedId = anonymizePeople(statements, wordIdOf, expired)
          const named = `audit_match WHERE epoch_id IN (SELECT id FROM epoch WHERE cluster_id = ?)
            AND (SELECT last_ms FROM audit_page AS p WHERE p.id = page_id) < ? AND who_id <> ?`
          const values = [cluster.id, authorsBeforeMs, unnamedId ?? -1]
          forgetBlocksAround(statements, named, ...values)
          const removed = statements.run(`DELETE FROM ${named}`).run(...values)
          if (removed.changes > 0 || unnamedId !== null) deleteUnusedAuthorWords(statements)
        }
        const old = 'audit_page WHERE cluster_id = ? AND last_ms < ? AND packed IS NOT NULL'
        const pages = statements.select(int('id')).from(old).all(cluster.id, beforeMs)
        for (const id of pages) {
          statements.run('UPDATE audit_page SET ids = NULL, packed = NULL, joined = true WHERE id = ?').run(id)
        }
        statements.run('DELETE FROM audit_notable WHERE cluster_id = ? AND at_ms < ?').run(cluster.id, beforeMs)
        statements
          .run('DELETE FROM audit_load WHERE cluster_id = ? AND minute < ?')
          .run(cluster.id, Math.floor(beforeMs / minuteMs))
        return pages.length
      }),
  }
}

/** Ends a page before a long silence. The times of the pages then show what the audit log covers. */
function leadingPage(sorted: readonly AuditRequest[]): readonly AuditRequest[] {
  const end = sorted.findIndex((request, at) => endOf(request) - endOf(sorted[at - 1] ?? request) > maxAuditSilenceMs)
  return end === -1 ? sorted : sorted.slice(0, end)
}

/** Detects duplicate requests by looking them up in the stored pages that cover their time. */
class KnownIds {
  readonly #statements: Statements
  readonly #pageOf: PageReader
  readonly #pages = new Map<number, ReadonlySet<string>>()

  constructor(statements: Statements, pageOf: PageReader) {
    this.#statements = statements
    this.#pageOf = pageOf
  }

  without(cluster: ClusterRef, requests: readonly AuditRequest[]): AuditRequest[] {
    const [first, last] = [requests[0], requests.at(-1)]
    if (first === undefined || last === undefined) return []
    const stored = this.#within(cluster, endOf(first), endOf(last))
    const seen = new Set<string>()
    return requests.filter((request) => {
      const identity = identityOf(request)
      if (seen.has(identity) || stored.some((identities) => identities.has(identity))) return false
      seen.add(identity)
      return true
    })
  }

  hasStarted(cluster: ClusterRef, request: AuditRequest): boolean {
    const started = identityOf({ ...request, stage: 'started' })
    return this.#within(cluster, request.atMs, request.atMs + startedWithinMs).some((known) => known.has(started))
  }

  #within(cluster: ClusterRef, fromMs: number, toMs: number): ReadonlySet<string>[] {
    const rows = this.#statements
      .select(int('id'))
      .from(`audit_page
         WHERE cluster_id = ? AND last_ms >= ? AND first_ms <= ? AND ids IS NOT NULL ORDER BY last_ms`)
      .all(cluster.id, fromMs, toMs)
    return rows.map((id) => this.#identitiesOf(id))
  }

  #identitiesOf(pageId: number): ReadonlySet<string> {
    const kept = this.#pages.get(pageId)
    if (kept !== undefined) return kept
    const found = new Set(this.#pageOf(pageId).map(identityOf))
    if (this.#pages.size >= maxCachedPages) this.#pages.delete(this.#pages.keys().next().value ?? 0)
    this.#pages.set(pageId, found)
    return found
  }
}

/** The key for detecting duplicates. The audit ID alone is not enough, because a client can reuse an ID. */
function identityOf(request: AuditRequest): string {
  const { atMs, user, verb, subresource, namespace, name } = request
  return [idOf(request).toString('latin1'), atMs, user, verb, request.resource, subresource, namespace, name].join('\n')
}

const tunnels = new Set(['exec', 'attach', 'portforward'])
const isLong = ({ verb, subresource, stage }: AuditRequest) =>
  verb === 'watch' || tunnels.has(subresource) || stage === 'started'

/** A normal watch lasts several minutes, so a shorter one was interrupted. A duration of 0 means no timing data. */
const isBrokenWatch = ({ verb, stage, tookMs }: AuditRequest) =>
  verb === 'watch' && stage === 'complete' && tookMs > 0 && tookMs < minuteMs

/** Kubernetes components read Secrets routinely, so their reads are not notable. */
const systemUsers = /^system:(apiserver|node:|kube-|serviceaccount:kube-system:)/

function notableKindOf({ code, subresource, resource, verb, user, denial }: AuditRequest): NotableKind | null {
  if (code === 401 || code === 403 || denial !== '') return 'refused'
  if (tunnels.has(subresource)) return 'session'
  const reads = resource === 'secrets' && ['get', 'list', 'watch'].includes(verb)
  return reads && code < 400 && !systemUsers.test(user) ? 'secret' : null
}
