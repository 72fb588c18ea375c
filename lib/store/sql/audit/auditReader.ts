import { createHash } from 'node:crypto'
import { type AuditReader, maxClientLoads, notableKinds } from '../../audit'
import { certaintyCodes, wordOf } from '../../codes'
import { bytesOf, bytesOrNull, numberOf, numberOrNull, type Statements, textOf } from '../engine/statements'
import { clientOf, createPageReader, firstHash, hashOfPage } from './pages'

/** Clients of which sums are told, and of which also the time is. */
const chartedMost = 10
const minuteMs = 60_000
const pagesATurn = 50

export function createAuditReader(statements: Statements): AuditReader {
  const pageOf = createPageReader(statements)
  return {
    async auditSpan(cluster) {
      const row = statements
        .raw(
          'SELECT sum(requests), min(first_ms), max(last_ms) FROM audit_page WHERE cluster_id = ? AND packed IS NOT NULL',
        )
        .get(cluster.id)
      const requests = numberOrNull(row?.[0] ?? null)
      return requests === null ? null : { requests, firstMs: numberOf(row?.[1]), lastMs: numberOf(row?.[2]) }
    },
    async authorsOf(cluster, revisions) {
      const find = statements.raw(
        `SELECT revision, page_id, place, certainty, alternatives FROM audit_match
         WHERE epoch_id = (SELECT id FROM epoch WHERE cluster_id = ? AND epoch = ?)
           AND revision IN (SELECT CAST(value AS INTEGER) FROM json_each(?))`,
      )
      // Together: each question is a way to a server.
      const matches = new Map(
        [...new Set(revisions.map(({ epoch }) => epoch))].flatMap((epoch) => {
          const wanted = revisions.filter((one) => one.epoch === epoch).map(({ revision }) => String(revision))
          const rows = find.all(cluster.id, epoch, JSON.stringify(wanted))
          return rows.map((row) => [`${epoch} ${row[0]}`, row] as const)
        }),
      )
      return revisions.flatMap(({ epoch, revision }) => {
        const row = matches.get(`${epoch} ${revision}`)
        const request = row === undefined ? undefined : pageOf(numberOf(row[1]))[numberOf(row[2])]
        if (row === undefined || request === undefined) return []
        // attributionWriter.ts wrote this JSON.
        const places = JSON.parse(textOf(row[4] ?? '[]')) as [page: number, place: number][]
        const alternatives = places.flatMap(([page, place]) => pageOf(page)[place] ?? [])
        return [{ epoch, revision, certainty: wordOf(certaintyCodes, numberOf(row[3])), request, alternatives }]
      })
    },
    async notableRequests(cluster, { kind, fromMs, toMs, limit, before }) {
      const { atMs, page, place } = before ?? { atMs: toMs, page: Number.MAX_SAFE_INTEGER, place: 0 }
      const rows = statements
        .raw(
          `SELECT at_ms, page_id, place FROM audit_notable
           WHERE cluster_id = ? AND kind = ? AND at_ms >= ? AND (at_ms, page_id, place) < (?, ?, ?)
           ORDER BY at_ms DESC, page_id DESC, place DESC LIMIT ?`,
        )
        .all(cluster.id, notableKinds.indexOf(kind), fromMs, atMs, page, place, limit)
      return rows.flatMap((row) => {
        const [at, pageId, position] = [numberOf(row[0]), numberOf(row[1]), numberOf(row[2])]
        const request = pageOf(pageId)[position]
        return request === undefined ? [] : [{ atMs: at, page: pageId, place: position, request }]
      })
    },
    async clientLoads(cluster, fromMs, toMs) {
      const [from, to] = [Math.floor(fromMs / minuteMs), Math.floor(toMs / minuteMs)]
      const totals = statements
        .raw(
          `SELECT l.client_id, w.text, sum(l.requests), sum(l.failed), sum(l.took_ms) FROM audit_load AS l
           JOIN audit_word AS w ON w.id = l.client_id
           WHERE l.cluster_id = ? AND l.minute >= ? AND l.minute <= ?
           GROUP BY l.client_id, w.text ORDER BY sum(l.requests) DESC LIMIT ${maxClientLoads}`,
        )
        .all(cluster.id, from, to)
      const minutes = statements.raw(
        `SELECT minute, requests FROM audit_load
         WHERE cluster_id = ? AND minute >= ? AND minute <= ? AND client_id = ? ORDER BY minute`,
      )
      return totals.map((row, at) => ({
        ...clientOf(textOf(row[1])),
        requests: numberOf(row[2]),
        failed: numberOf(row[3]),
        tookMs: numberOf(row[4]),
        minutes:
          at >= chartedMost
            ? []
            : minutes
                .all(cluster.id, from, to, row[0])
                .map((cells) => [numberOf(cells[0]) * minuteMs, numberOf(cells[1])] as const),
      }))
    },
    async verifyAudit(cluster) {
      const select = statements.raw(
        `SELECT seq, first_ms, last_ms, content, hash, ids, packed FROM audit_page
         WHERE cluster_id = ? AND seq > ? ORDER BY seq LIMIT ${pagesATurn}`,
      )
      let [head, seq]: [Uint8Array, number] = [firstHash, 0]
      const answer = (firstBad: number | null) => ({
        pages: seq,
        head: seq === 0 ? '' : Buffer.from(head).toString('hex'),
        firstBad,
      })
      for (;;) {
        const rows = select.all(cluster.id, seq)
        for (const row of rows) {
          const [content, hash] = [bytesOf(row[3]), bytesOf(row[4])]
          const [ids, packed] = [bytesOrNull(row[5]), bytesOrNull(row[6])]
          const page = { seq: numberOf(row[0]), firstMs: numberOf(row[1]), lastMs: numberOf(row[2]), content }
          const isWhole =
            ids === null || packed === null || createHash('sha256').update(ids).update(packed).digest().equals(content)
          if (page.seq !== seq + 1 || !isWhole || !hashOfPage(head, page).equals(hash)) return answer(seq + 1)
          head = hash
          seq++
        }
        if (rows.length < pagesATurn) return answer(null)
        await new Promise(setImmediate)
      }
    },
  }
}
