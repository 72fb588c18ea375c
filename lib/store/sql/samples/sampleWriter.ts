import { codeOf, kindCodes } from '../../codes'
import { encodeHistogram } from '../../histogram'
import type { SampleInput } from '../../store'
import type { PulseWriter } from '../clusters/pulses'
import { int, numberOf } from '../engine/columns'
import type { Insert, Statements } from '../engine/statements'
import { createSamplePages, type RawSample } from './samplePages'

/** Writes samples as they were scraped; each call runs inside one transaction of its caller. */
export interface SampleWriter {
  write(clusterId: number, atMs: number, samples: readonly SampleInput[], isNews?: boolean): void
  /** Many scrapes of long ago, ascending. */
  writeAll(clusterId: number, scrapes: readonly { atMs: number; samples: readonly SampleInput[] }[]): void
  forgetAll(): void
}

/** Series are bounded by members times metrics; what a hostile /metrics makes up must not fill the memory. */
const keptSeries = 50_000

const sampleRows: Insert = {
  table: 'sample',
  columns: ['series_id', 't_ms', 'value', 'span_ms', 'histogram'],
  update: 'value = excluded.value, span_ms = excluded.span_ms, histogram = excluded.histogram',
}

function rawOf(tMs: number, { value, spanMs, histogram }: SampleInput): RawSample {
  return { tMs, value, spanMs, histogram: histogram === undefined ? null : encodeHistogram(histogram) }
}

export function createSampleWriter(statements: Statements, pulses: PulseWriter): SampleWriter {
  const ids = new Map<string, number>()
  const select = statements
    .select(int('id'))
    .from('series WHERE cluster_id = ? AND metric = ? AND labels = ? AND kind = ? AND bounds = ?')
  const insert = statements.returning(
    int('id'),
    'INSERT INTO series (cluster_id, metric, labels, kind, bounds) VALUES (?, ?, ?, ?, ?)',
  )
  const insertSample = statements.inserter(sampleRows)
  const pages = createSamplePages(statements)

  /** Those with a value, by the id of their series; of two of one series the later counts. */
  function bySeriesId(clusterId: number, samples: readonly SampleInput[]): Map<number, SampleInput> {
    if (ids.size >= keptSeries) ids.clear()
    const named = samples
      .filter(({ value }) => Number.isFinite(value))
      .map((sample) => {
        const bounds = boundsText(sample.histogram?.bounds ?? [])
        const identity = [clusterId, sample.metric, labelsText(sample.labels), codeOf(kindCodes, sample.kind), bounds]
        return { sample, identity, name: identity.join('\n') }
      })
    for (const statement of [select, insert]) {
      const missing = [...new Map(named.filter(({ name }) => !ids.has(name)).map((one) => [one.name, one.identity]))]
      const found = statements.each(missing, ([, identity]) => [statement, ...identity])
      for (const [at, [name]] of missing.entries()) {
        for (const id of found[at] ?? []) ids.set(name, id)
      }
    }
    return new Map(named.map(({ name, sample }) => [numberOf(ids.get(name)), sample]))
  }

  return {
    write(clusterId, atMs, samples, isNews = true) {
      for (const [id, sample] of bySeriesId(clusterId, samples)) {
        insertSample([id, atMs, sample.value, sample.spanMs, rawOf(atMs, sample).histogram])
      }
      if (samples.length > 0 && isNews) pulses.bump(clusterId, 'metrics')
    },
    writeAll(clusterId, scrapes) {
      const bySeries = new Map<number, RawSample[]>()
      for (const { atMs, samples } of scrapes) {
        for (const [id, sample] of bySeriesId(clusterId, samples)) {
          const own = bySeries.get(id)
          if (own === undefined) bySeries.set(id, [rawOf(atMs, sample)])
          else own.push(rawOf(atMs, sample))
        }
      }
      for (const [id, own] of bySeries) pages.put(id, own)
      if (bySeries.size > 0) pulses.bump(clusterId, 'metrics')
    },
    forgetAll: () => ids.clear(),
  }
}

/** Scrapes that are imported share their labels. */
const labelTexts = new WeakMap<Readonly<Record<string, string>>, string>()

/** Sorted by name, so that one set of labels is one text. */
function labelsText(labels: Readonly<Record<string, string>>): string {
  const known = labelTexts.get(labels)
  if (known !== undefined) return known
  const text = JSON.stringify(Object.fromEntries(Object.entries(labels).sort(([a], [b]) => (a < b ? -1 : 1))))
  labelTexts.set(labels, text)
  return text
}

/** JSON has no infinity: it is null there. */
function boundsText(bounds: readonly number[]): string {
  return bounds.length === 0 ? '' : JSON.stringify(bounds.map((bound) => (Number.isFinite(bound) ? bound : null)))
}

export function boundsOf(text: string): number[] {
  if (text === '') return []
  const parsed: unknown = JSON.parse(text)
  if (!Array.isArray(parsed)) throw new TypeError('histogram bounds are not an array')
  return parsed.map((bound) => (typeof bound === 'number' ? bound : Number.POSITIVE_INFINITY))
}
