import { createHash } from 'node:crypto'
import { crc32 } from 'node:zlib'
import {
  type AuditMatch,
  type AuditPage,
  type AuditRequest,
  type AuditStore,
  type NotableKind,
  notableKinds,
} from '../../audit'
import { bytesAnId, endOf, idOf, packRequests } from '../../audit/requestPage'
import { certaintyCodes, codeOf } from '../../codes'
import type { ClusterRef } from '../../identity'
import type { OperatorParts } from '../access/operatorParts'
import { bigOf, bytesOf, numberOf, type Statements } from '../engine/statements'
import { clientText, firstHash, hashOfPage, readPage, whoText } from './pages'

/** Requests a page: more make it smaller and slower to look into. */
const requestsAPage = 2_000
/** Ids of pages in memory: what comes twice comes soon. */
const keptIds = 256
/** Names of users and clients in memory: clients may call themselves something else each time. */
const keptWords = 20_000
const minuteMs = 60_000
/** The start of a long request is in the log within this time of its receipt. */
const startedWithinMs = 5_000

type AuditVerbs = Omit<AuditStore, 'close'>

export function createAuditWriter(parts: Pick<OperatorParts, 'statements' | 'write'>): AuditVerbs {
  const { statements } = parts
  let known = new KnownIds(statements)
  const words = new Map<string, number>()

  /** Ids of a transaction that was rolled back are given to other rows. */
  function write<T>(work: () => T): T {
    try {
      return parts.write(work)
    } catch (error) {
      words.clear()
      known = new KnownIds(statements)
      throw error
    }
  }

  function wordId(text: string): number {
    const at = words.get(text)
    if (at !== undefined) return at
    const crc = crc32(text)
    const row = statements.raw('SELECT id FROM audit_word WHERE crc = ? AND text = ?').get(crc, text)
    const insert = statements.run('INSERT INTO audit_word (crc, text) VALUES (?, ?)')
    const id = row === undefined ? Number(insert.run(crc, text).lastInsertRowid) : numberOf(row[0])
    if (words.size >= keptWords) words.clear()
    words.set(text, id)
    return id
  }

  function appendPage(cluster: ClusterRef, requests: readonly AuditRequest[]): void {
    const [firstMs, lastMs] = [endOf(requests[0] as AuditRequest), endOf(requests.at(-1) as AuditRequest)]
    const before = statements
      .raw('SELECT seq, hash FROM audit_page WHERE cluster_id = ? ORDER BY seq DESC LIMIT 1')
      .get(cluster.id)
    const seq = numberOf(before?.[0] ?? 0) + 1
    const { ids, packed } = packRequests(requests, firstMs)
    const content = createHash('sha256').update(ids).update(packed).digest()
    const hash = hashOfPage(before === undefined ? firstHash : bytesOf(before[1]), { seq, firstMs, lastMs, content })
    const { lastInsertRowid } = statements
      .run(
        `INSERT INTO audit_page (cluster_id, seq, first_ms, last_ms, requests, ids, packed, content, hash)
         VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?)`,
      )
      .run(cluster.id, seq, firstMs, lastMs, requests.length, ids, packed, content, hash)
    noteAll(cluster, Number(lastInsertRowid), requests)
  }

  /** What the lists and sums of requests are made of. A long one counts with the first that is told of it. */
  function noteAll(cluster: ClusterRef, pageId: number, requests: readonly AuditRequest[]): void {
    const insert = statements.run(
      'INSERT INTO audit_notable (cluster_id, kind, at_ms, page_id, place) VALUES (?, ?, ?, ?, ?)',
    )
    const loads = new Map<
      string,
      { minute: number; client: string; requests: number; failed: number; tookMs: number }
    >()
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
       ON CONFLICT DO UPDATE SET requests = audit_load.requests + excluded.requests, failed = audit_load.failed + excluded.failed,
         took_ms = audit_load.took_ms + excluded.took_ms`,
    )
    for (const { minute, client, requests: count, failed, tookMs } of loads.values()) {
      add.run(cluster.id, minute, wordId(client), count, failed, tookMs)
    }
  }

  return {
    async append(cluster, requests) {
      const sorted = [...requests].sort((a, b) => endOf(a) - endOf(b))
      let stored = 0
      for (let from = 0; from < sorted.length; from += requestsAPage) {
        const part = sorted.slice(from, from + requestsAPage)
        stored += write(() => {
          const fresh = known.without(cluster, part)
          if (fresh.length > 0) appendPage(cluster, fresh)
          return fresh.length
        })
        // The pages of the same process get their turn.
        if (from + requestsAPage < sorted.length) await new Promise(setImmediate)
      }
      return { stored, doubles: requests.length - stored }
    },
    async nextOpen(cluster): Promise<AuditPage | null> {
      const row = statements
        .raw('SELECT id, seq FROM audit_page WHERE cluster_id = ? AND joined = false ORDER BY seq LIMIT 1')
        .get(cluster.id)
      if (row === undefined) return null
      return { seq: numberOf(row[1]), requests: readPage(statements, numberOf(row[0])) }
    },
    async taken(cluster, epoch, { from, to }) {
      const rows = statements
        .big(
          `SELECT revision FROM audit_match
           WHERE epoch_id = (SELECT id FROM epoch WHERE cluster_id = ? AND epoch = ?) AND revision >= ? AND revision <= ?`,
        )
        .all(cluster.id, epoch, from, to)
      return new Set(rows.map((row) => bigOf(row[0])))
    },
    closePage: async (cluster, seq, matches) =>
      write(() => {
        const [pageId] =
          statements.raw('SELECT id FROM audit_page WHERE cluster_id = ? AND seq = ?').get(cluster.id, seq) ?? []
        if (pageId === undefined) return
        const requests = matches.length === 0 ? [] : readPage(statements, numberOf(pageId))
        for (const match of matches) insertMatch(cluster, numberOf(pageId), match, requests[match.place])
        statements.run('UPDATE audit_page SET joined = true WHERE id = ?').run(pageId)
      }),
    drop: async (cluster, beforeMs) =>
      write(() => {
        const old = 'SELECT id FROM audit_page WHERE cluster_id = ? AND last_ms < ? AND packed IS NOT NULL'
        const pages = statements.raw(old).all(cluster.id, beforeMs)
        for (const [id] of pages) {
          statements.run('DELETE FROM audit_match WHERE page_id = ?').run(id)
          statements.run('UPDATE audit_page SET ids = NULL, packed = NULL, joined = true WHERE id = ?').run(id)
        }
        statements.run('DELETE FROM audit_notable WHERE cluster_id = ? AND at_ms < ?').run(cluster.id, beforeMs)
        statements
          .run('DELETE FROM audit_load WHERE cluster_id = ? AND minute < ?')
          .run(cluster.id, Math.floor(beforeMs / minuteMs))
        return pages.length
      }),
  }

  function insertMatch(
    cluster: ClusterRef,
    pageId: number,
    match: AuditMatch,
    request: AuditRequest | undefined,
  ): void {
    if (request === undefined) return
    const [certainty, whoId] = [codeOf(certaintyCodes, match.certainty), wordId(whoText(request))]
    statements
      .run(
        `INSERT INTO audit_match (epoch_id, revision, page_id, place, certainty, who_id)
         SELECT id, ?, ?, ?, ?, ? FROM epoch WHERE cluster_id = ? AND epoch = ? ON CONFLICT DO NOTHING`,
      )
      .run(match.revision, pageId, match.place, certainty, whoId, cluster.id, match.epoch)
  }
}

/** Which ids are stored: pages are looked at by the time in which theirs lie. */
class KnownIds {
  readonly #statements: Statements
  readonly #pages = new Map<number, ReadonlySet<string>>()

  constructor(statements: Statements) {
    this.#statements = statements
  }

  without(cluster: ClusterRef, requests: readonly AuditRequest[]): AuditRequest[] {
    const [first, last] = [requests[0], requests.at(-1)]
    if (first === undefined || last === undefined) return []
    const stored = this.#within(cluster, endOf(first), endOf(last))
    const seen = new Set<string>()
    return requests.filter((request) => {
      const id = textOfId(idOf(request))
      if (seen.has(id) || stored.some((ids) => ids.has(id))) return false
      seen.add(id)
      return true
    })
  }

  hasStarted(cluster: ClusterRef, { id, atMs }: AuditRequest): boolean {
    const started = textOfId(idOf({ id, stage: 'started' }))
    return this.#within(cluster, atMs, atMs + startedWithinMs).some((ids) => ids.has(started))
  }

  #within(cluster: ClusterRef, fromMs: number, toMs: number): ReadonlySet<string>[] {
    const rows = this.#statements
      .raw(
        `SELECT id FROM audit_page
         WHERE cluster_id = ? AND last_ms >= ? AND first_ms <= ? AND ids IS NOT NULL ORDER BY last_ms`,
      )
      .all(cluster.id, fromMs, toMs)
    return rows.map((row) => this.#idsOf(numberOf(row[0])))
  }

  #idsOf(pageId: number): ReadonlySet<string> {
    const kept = this.#pages.get(pageId)
    if (kept !== undefined) return kept
    const ids = bytesOf(this.#statements.raw('SELECT ids FROM audit_page WHERE id = ?').get(pageId)?.[0])
    const found = new Set<string>()
    for (let at = 0; at < ids.byteLength; at += bytesAnId) found.add(textOfId(ids.subarray(at, at + bytesAnId)))
    if (this.#pages.size >= keptIds) this.#pages.delete(this.#pages.keys().next().value ?? 0)
    this.#pages.set(pageId, found)
    return found
  }
}

const textOfId = (id: Buffer) => id.toString('latin1')

const tunnels = new Set(['exec', 'attach', 'portforward'])
const isLong = ({ verb, subresource, stage }: AuditRequest) =>
  verb === 'watch' || tunnels.has(subresource) || stage === 'started'

/** The apiserver ends a watch after some minutes itself. 0: the log tells no times. */
const isBrokenWatch = ({ verb, stage, tookMs }: AuditRequest) =>
  verb === 'watch' && stage === 'complete' && tookMs > 0 && tookMs < minuteMs

/** Kubernetes itself reads Secrets all the time, as it must. */
const ownReaders = /^system:(apiserver|node:|kube-|serviceaccount:kube-system:)/

function notableKindOf({ code, subresource, resource, verb, user }: AuditRequest): NotableKind | null {
  if (code === 401 || code === 403) return 'refused'
  if (tunnels.has(subresource)) return 'session'
  const reads = resource === 'secrets' && ['get', 'list', 'watch'].includes(verb)
  return reads && code < 400 && !ownReaders.test(user) ? 'secret' : null
}
