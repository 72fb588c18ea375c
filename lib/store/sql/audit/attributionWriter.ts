import { certaintyCodes, codeOf } from '../../codes'
import type { Attribution, AuditStore, StoredRequest } from '../../interfaces/audit'
import { forgetBlocks } from '../changes/blocks/forgetBlocks'
import { bitsOf } from '../changes/markColumns'
import { findEpochId } from '../clusters/epochReader'
import { int, int64 } from '../engine/columns'
import type { Statements } from '../engine/statements'
import { authorWord } from './authorWords'
import { matchColumns, type PageReader } from './pages'

type AttributionMethods = Pick<
  AuditStore,
  'openPages' | 'closePages' | 'requestsOf' | 'requestsWithin' | 'saveAttributions'
>

interface Parts {
  readonly statements: Statements
  readonly pageOf: PageReader
  write<T>(work: () => T): T
  wordIdOf(text: string): number
}

/**
 * The API server's default request timeout. Pages are indexed by when their requests ended. A request that ran during
 * an interval can end this much later, so a lookup also reads the pages up to this long after the interval.
 */
const maxWriteDurationMs = 60_000
const rowsPerTransaction = 1_000
const otherAccountBit = bitsOf(['by-other-account'])

export function createAttributionWriter({ statements, pageOf, write, wordIdOf }: Parts): AttributionMethods {
  const { dialect } = statements
  async function requestsOf(pages: readonly { id: number }[]): Promise<StoredRequest[]> {
    const found: StoredRequest[] = []
    for (const { id: page } of pages) {
      for (const [place, request] of pageOf(page).entries()) {
        if (!readVerbs.has(request.verb)) found.push({ page, place, request })
      }
      if (page % 20 === 0) await new Promise(setImmediate)
    }
    return found
  }

  function save(epochId: number, attribution: Attribution, wordIds: Map<string, number>): void {
    const { revision, certainty, candidates, isByOtherAccount } = attribution
    if (isByOtherAccount !== undefined) {
      const marks = isByOtherAccount ? `marks | (${otherAccountBit})` : `marks & (${~otherAccountBit})`
      statements.run(`UPDATE change SET marks = ${marks} WHERE epoch_id = ? AND revision = ?`).run(epochId, revision)
    }
    const [first] = candidates
    if (first === undefined) {
      statements.run('DELETE FROM audit_match WHERE epoch_id = ? AND revision = ?').run(epochId, revision)
      return
    }
    // The text names all candidates, so that a search for any of these users finds the change.
    const word = authorWord(candidates.map(({ request }) => request))
    const whoId = wordIds.get(word) ?? wordIdOf(word)
    wordIds.set(word, whoId)
    const certaintyCode = codeOf(certaintyCodes, certainty)
    statements
      .upsert('audit_match', 'epoch_id, revision', 'page_id, place, certainty, who_id, alternatives')
      .run(epochId, revision, first.page, first.place, certaintyCode, whoId, alternativesOf(candidates))
  }

  return {
    requestsOf: (_cluster, pages) => requestsOf(pages),
    async openPages(cluster, { before, limit }) {
      const { lastMs, id } = before ?? { lastMs: Number.MAX_SAFE_INTEGER, id: 0 }
      return statements
        .select({ id: int, firstMs: int, lastMs: int, requests: int })
        .from(`audit_page
           WHERE cluster_id = ? AND joined = false AND (last_ms, id) < (?, ?) ORDER BY last_ms DESC, id DESC LIMIT ?`)
        .all(cluster.id, lastMs, id, limit)
    },
    async closePages(_cluster, pages) {
      if (pages.length === 0) return
      const close = `UPDATE audit_page SET joined = true WHERE id ${dialect.inIntegers}`
      write(() => statements.run(close).run(JSON.stringify(pages.map(({ id }) => id))))
    },
    async requestsWithin(cluster, { fromMs, toMs }) {
      const rows = statements
        .select({ id: int })
        .from('audit_page WHERE cluster_id = ? AND last_ms >= ? AND first_ms <= ? AND packed IS NOT NULL')
        .all(cluster.id, Math.floor(fromMs), Math.ceil(toMs) + maxWriteDurationMs)
      const found = await requestsOf(rows)
      return found.filter(({ request }) => request.atMs <= toMs && request.atMs + request.tookMs >= fromMs)
    },
    async saveAttributions(cluster, epoch, attributions) {
      const epochId = findEpochId(statements, cluster.id, epoch)
      if (epochId === undefined) return
      const select = statements
        .select({ revision: int64, ...matchColumns })
        .from(`audit_match WHERE epoch_id = ? AND revision ${dialect.inIntegers}`)
      for (let from = 0; from < attributions.length; from += rowsPerTransaction) {
        const part = attributions.slice(from, from + rowsPerTransaction)
        const rows = select.all(epochId, JSON.stringify(part.map(({ revision }) => String(revision))))
        const stored = new Map(
          rows.map((row) => [row.revision, [row.page, row.place, row.certainty, row.alternatives].join()]),
        )
        // Skip unchanged results. A change is matched again whenever more audit events arrive.
        const changed = part.filter(
          (attribution) =>
            attribution.isByOtherAccount !== undefined || stored.get(attribution.revision) !== columnsOf(attribution),
        )
        // The IDs are cached for one transaction only, because retention deletes words that are unused.
        const saveAll = (wordIds: Map<string, number>) => {
          for (const one of changed) save(epochId, one, wordIds)
          forgetBlocks(
            statements,
            epochId,
            changed.map(({ revision }) => revision),
          )
        }
        if (changed.length > 0) write(() => saveAll(new Map()))
        await new Promise(setImmediate)
      }
    },
  }
}

const readVerbs = new Set(['get', 'list', 'watch'])

function alternativesOf([, ...others]: Attribution['candidates']): string | null {
  return others.length === 0 ? null : JSON.stringify(others.map(({ page, place }) => [page, place]))
}

function columnsOf({ certainty, candidates }: Attribution): string | undefined {
  const [first] = candidates
  return first && [first.page, first.place, codeOf(certaintyCodes, certainty), alternativesOf(candidates)].join()
}
