import { scrapedAlarms } from '../../collector/members/alarms'
import { vitalsOf } from '../../collector/members/polling/vitals'
import { scrapedFacts, seriesIn } from '../../collector/survey/scrapedFacts'
import { InvalidLineError } from '../../core/parse/metricLine'
import { SkippedRecords } from '../../core/parse/skippedRecords'
import { memberIdOf } from '../../members/identity'
import { badFile } from '../badFile'
import { nativeHistograms } from '../metrics/fileScanner'
import {
  defaultReadOptions,
  etcdPodOf,
  type ImportedSeries,
  importedSeries,
  type MetricReadOptions,
} from '../metrics/importedSeries'
import { LineReader } from '../metrics/lineReader'
import { metricLines } from '../metrics/metricLines'
import type { InputFile } from './inputFiles'
import { lastScrape, type Sample, scrapedFamilies } from './lastScrape'
import { placeOf } from './logIdentity'
import type { MemberFacts } from './memberFacts'

/** Reads what a metrics file says about members. It has either samples over time, or `/metrics` pages without times. */

interface Target {
  readonly instance: string
  readonly samples: Map<ImportedSeries, Sample>
  /** Other Go programs have some of etcd's metrics too. */
  own?: { readonly series: ImportedSeries; readonly atMs: number }
}

const alsoRead = new Map([...scrapedFamilies].map((name) => [name, { kind: 'gauge' } as const]))

export async function metricFacts(file: InputFile, match: MetricReadOptions['match'], signal: AbortSignal) {
  const reading = { ...defaultReadOptions, match, instance: file.name }
  const reader = new LineReader((series) => importedSeries(series, reading, alsoRead), 0, Number.POSITIVE_INFINITY)
  const targets: Target[] = []
  const current = new Map<string, Target>()
  const skipped = new SkippedRecords()
  let lineNumber = 0
  let firstFault: string | undefined
  function read(line: string) {
    lineNumber++
    try {
      return reader.read(line.trim())
    } catch (error) {
      if (!(error instanceof InvalidLineError)) throw error
      // A page is often saved with a prompt, HTTP headers or curl's progress.
      firstFault ??= `Line ${lineNumber}: ${error.message}.`
      skipped.add('line', 'without a valid sample')
      return null
    }
  }
  function lastLine(line: string): string[] {
    if (!/^\w+(?<!_count) \S+$/.test(line)) return [line]
    skipped.add('line', 'without a line break, whose value may be truncated')
    return []
  }
  for await (const lines of metricLines(file.path, signal, lastLine)) {
    for (const sample of lines.map(read)) {
      if (sample === 'native') skipped.add('sample', nativeHistograms)
      if (sample === null || sample === 'native' || sample.series === null) continue
      const { series, atMs, value } = sample
      let target = current.get(series.target)
      // A series that repeats without a time belongs to the next page.
      if (target === undefined || (atMs === 0 && target.samples.has(series))) {
        target = { instance: series.target, samples: new Map() }
        current.set(series.target, target)
        targets.push(target)
      }
      if (series.metric.startsWith('etcd_') && atMs >= (target.own?.atMs ?? 0)) target.own = { series, atMs }
      if (scrapedFamilies.has(series.metric) && atMs >= (target.samples.get(series)?.atMs ?? 0))
        target.samples.set(series, { series, atMs, value })
    }
  }
  if (firstFault !== undefined && targets.some(({ own }) => own?.atMs)) throw badFile(firstFault)
  const members = targets.flatMap((target) => factsOf(target, file, skipped))
  const selected = Object.keys(match).length > 0 ? ' that --match selects' : ''
  if (members.length === 0) throw badFile(skipped.after(`It contains no etcd member metrics${selected}.`))
  return { members, skipped }
}

function factsOf({ instance, samples, own }: Target, file: InputFile, skipped: SkippedRecords): MemberFacts[] {
  if (own === undefined) return []
  const scrape = lastScrape([...samples.values()], skipped)
  const { id, version, dbSizeBytes, quotaBytes, isLearner, problem } = scrapedFacts(scrape.families)
  const facts: MemberFacts = {
    ids: [memberIdOf(id) ?? []].flat(),
    instance,
    ...(instance === file.name
      ? { hint: placeOf(instance).hint }
      : { target: instance, pod: etcdPodOf(own.series.from) }),
    version,
    dbSizeBytes,
    quotaBytes,
    scrape,
  }
  // What happened in samples over time is an incident, and their peers have samples of their own.
  if (own.atMs > 0) return [{ ...facts, atMs: own.atMs }]
  const peers = [...vitalsOf(scrape.families, 0).peers].flatMap(
    ([peer, isActive]) => (isActive && memberIdOf(peer)) || [],
  )
  const alarms = scrapedAlarms(seriesIn(scrape.families, 'alarms')).map(({ type }) => type)
  return [{ ...facts, isLearner, problem, alarms }, ...peers.map((peer) => ({ ids: [peer] }))]
}
