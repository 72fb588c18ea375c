import { packSamples, unpackSamples } from '../../samplePage'
import {
  bytesOf,
  bytesOrNull,
  numberOf,
  numberOrNull,
  type Query,
  type Row,
  type Statements,
} from '../engine/statements'

/**
 * Samples and their roll-ups as they are stored: new ones as rows, and once nothing is made of them any more, all of a
 * series and a stretch of time as one page. What comes late stands as a row beside the page until that is made anew.
 */
export interface SamplePages {
  /** From `fromMs` up to before `toMs`, ascending: time, min, max, sum, count, last, span, histogram. */
  rows(seriesId: number, level: number, fromMs: number, toMs: number): Row[]
  /** The same of each, with one way to the database. */
  rowsOfEach(ranges: readonly SampleRange[]): Row[][]
  firstMs(seriesId: number, level: number): number | null
  /** Raw samples of long ago, ascending: time, value, span, histogram. */
  put(seriesId: number, samples: readonly Row[]): void
  /** Whole stretches that overlap with this time, which may have a page already; false when there was nothing to pack. */
  pack(seriesId: number, level: number, fromMs: number, toMs: number): boolean
  /** Rows and pages that lie wholly between these moments; returns how many. */
  drop(seriesIds: readonly number[], level: number, beforeMs: number, afterMs: number): number
}

export type SampleRange = Parameters<SamplePages['rows']>

const hourMs = 3_600_000
/** A page has some thousand samples: it opens in less than a millisecond. */
export const pageSpanMs = (level: number): number => (level === 0 ? 2 : level === 60 ? 24 : 240) * hourMs

/** SQL of a level's rows outside of pages; a condition follows. */
export const looseRows = (level: number): string =>
  level === 0 ? 'sample WHERE' : `sample_rollup WHERE level = ${level} AND`

const stretchOf = (level: number, tMs: number) => Math.floor(tMs / pageSpanMs(level)) * pageSpanMs(level)

export function createSamplePages(statements: Statements): SamplePages {
  const raw = statements.raw(
    `SELECT t_ms, value, span_ms, histogram FROM sample
     WHERE series_id = ? AND t_ms >= ? AND t_ms < ? ORDER BY t_ms`,
  )
  const rolled = statements.raw(
    `SELECT t_ms, min, max, sum, count, last, span_ms, histogram FROM sample_rollup
     WHERE series_id = ? AND level = ? AND t_ms >= ? AND t_ms < ? ORDER BY t_ms`,
  )
  const pages = statements.raw(
    'SELECT from_ms, samples FROM sample_page WHERE series_id = ? AND level = ? AND from_ms > ? AND from_ms < ? ORDER BY from_ms',
  )
  const write = statements.run(
    `INSERT INTO sample_page (series_id, level, from_ms, samples) VALUES (?, ?, ?, ?)
     ON CONFLICT DO UPDATE SET samples = excluded.samples`,
  )
  const firstPage = statements.raw('SELECT min(from_ms) FROM sample_page WHERE series_id = ? AND level = ?')

  const loose = ([seriesId, level, fromMs, toMs]: SampleRange): Query =>
    level === 0 ? [raw, seriesId, fromMs, toMs] : [rolled, seriesId, level, fromMs, toMs]
  const paged = ([seriesId, level, fromMs, toMs]: SampleRange): Query => [
    pages,
    seriesId,
    level,
    fromMs - pageSpanMs(level),
    toMs,
  ]

  function rowsOfEach(ranges: readonly SampleRange[]): Row[][] {
    // The rows first: a page that takes them in meanwhile is seen then.
    const found = statements.each([...ranges.map(loose), ...ranges.map(paged)], (query) => query)
    return ranges.map(([, level, fromMs, toMs], at) => {
      const packed = (found[ranges.length + at] ?? [])
        .flatMap((page) => rowsOfPage(level, numberOf(page[0]), bytesOf(page[1])))
        .filter(([tMs]) => numberOf(tMs) >= fromMs && numberOf(tMs) < toMs)
      const newer = found[at] ?? []
      return merged(packed, level === 0 ? newer.map(asBucket) : newer)
    })
  }

  const rows = (...range: SampleRange): Row[] => rowsOfEach([range])[0] ?? []

  /** One page of what there is of the stretch and what is given. */
  function store(seriesId: number, level: number, start: number, given: readonly Row[]): void {
    const end = start + pageSpanMs(level)
    write.run(seriesId, level, start, pageOf(level, start, merged(rows(seriesId, level, start, end), given)))
    statements.run(`DELETE FROM ${looseRows(level)} series_id = ? AND t_ms >= ? AND t_ms < ?`).run(seriesId, start, end)
  }

  return {
    rows,
    rowsOfEach,
    firstMs(seriesId, level) {
      const first = statements.raw(`SELECT min(t_ms) FROM ${looseRows(level)} series_id = ?`)
      const looseMs = numberOrNull(first.get(seriesId)?.[0] ?? null)
      const pageMs = numberOrNull(firstPage.get(seriesId, level)?.[0] ?? null)
      const packed = pageMs === null ? undefined : rows(seriesId, level, pageMs, pageMs + pageSpanMs(level))[0]?.[0]
      return packed === undefined || (looseMs !== null && looseMs < numberOf(packed)) ? looseMs : numberOf(packed)
    },
    put(seriesId, samples) {
      for (let from = 0; from < samples.length; ) {
        const start = stretchOf(0, numberOf(samples[from]?.[0]))
        const end = samples.findIndex(([tMs], at) => at > from && numberOf(tMs) >= start + pageSpanMs(0))
        const until = end === -1 ? samples.length : end
        store(seriesId, 0, start, samples.slice(from, until).map(asBucket))
        from = until
      }
    },
    pack(seriesId, level, fromMs, toMs) {
      let isPacked = false
      for (let start = stretchOf(level, fromMs); start < toMs; start += pageSpanMs(level)) {
        const [select, ...values] = loose([seriesId, level, start, start + pageSpanMs(level)])
        if (select.get(...values) === undefined) continue
        store(seriesId, level, start, [])
        isPacked = true
      }
      return isPacked
    },
    drop(seriesIds, level, beforeMs, afterMs) {
      const [among, ids] = ['series_id IN (SELECT CAST(value AS INTEGER) FROM json_each(?))', JSON.stringify(seriesIds)]
      const ofRows = statements.run(`DELETE FROM ${looseRows(level)} ${among} AND t_ms < ? AND t_ms > ?`)
      const ofPages = statements.run(
        `DELETE FROM sample_page WHERE ${among} AND level = ? AND from_ms <= ? AND from_ms > ?`,
      )
      return (
        ofRows.run(ids, beforeMs, afterMs).changes +
        ofPages.run(ids, level, beforeMs - pageSpanMs(level), afterMs).changes
      )
    },
  }
}

/** Of one moment the newer row counts. */
function merged(older: readonly Row[], newer: readonly Row[]): Row[] {
  const [last, first] = [older.at(-1)?.[0], newer[0]?.[0]]
  if (last === undefined || first === undefined || numberOf(last) < numberOf(first)) return [...older, ...newer]
  const byTime = new Map([...older, ...newer].map((row) => [numberOf(row[0]), row]))
  return [...byTime.values()].sort((a, b) => numberOf(a[0]) - numberOf(b[0]))
}

/** A raw sample as a bucket of its own. Here, since each column that SQLite hands over costs more than its bytes. */
function asBucket([tMs = null, value = null, spanMs = null, histogram = null]: Row): Row {
  return [tMs, value, value, value, 1, value, spanMs, histogram]
}

/** A raw sample is its own least, greatest and last: one column is enough. */
const columnsOf = (level: number): readonly number[] => (level === 0 ? [0, 5, 6] : [0, 1, 2, 3, 4, 5, 6])

function pageOf(level: number, startMs: number, rows: readonly Row[]): Buffer {
  const columns = columnsOf(level).map((at) => rows.map((row) => numberOf(row[at]) - (at === 0 ? startMs : 0)))
  return packSamples({ columns, histograms: rows.map((row) => bytesOrNull(row[7])) })
}

function rowsOfPage(level: number, startMs: number, bytes: Uint8Array): Row[] {
  const { columns, histograms } = unpackSamples(bytes)
  return histograms.map((histogram, row): Row => {
    const cells = columns.map((column) => column[row] ?? 0)
    const tMs = startMs + (cells[0] ?? 0)
    if (level !== 0) return [tMs, ...cells.slice(1), histogram]
    const [, value = 0, spanMs = 0] = cells
    return asBucket([tMs, value, spanMs, histogram])
  })
}
