import { createCollectorStatus, snapshotOf } from '../collector'
import { clusterSnapshot } from '../contract'
import type { Clock } from '../core/clock'
import { overlaps, type TimeSpan } from '../core/time/timeSpan'
import { type DescribedChange, describeCluster } from '../members/describeCluster'
import type { ObservedMember } from '../members/observations'
import type { ClusterRef, ClusterRow, LeaderChangeInput, StoreReader, StoreWriter } from '../store'
import { badFile } from './badFile'
import { type FileScan, FileScanner, slicesOf } from './metrics/fileScanner'
import { defaultReadOptions, importedSeries, type MetricReadOptions } from './metrics/importedSeries'
import { Increases } from './metrics/increases'
import { LineReader } from './metrics/lineReader'
import { type KnownMember, membersOf } from './metrics/membersOf'
import { metricLines } from './metrics/metricLines'
import { ObservedScrapes } from './metrics/observedScrapes'
import { SampleBuffer } from './metrics/sampleBuffer'
import { type ImportedMember, scrapesOf } from './metrics/targetScrapes'
import type { LastLineHandler } from './textLines'

/**
 * Imports Prometheus samples of etcd members into the metric history. The samples may be in any order. Every line is
 * validated before anything is written. A file that does not fit in memory is read again for each time slice. Importing
 * the same file twice is idempotent.
 *
 * Like the collector, the import stores counters and histograms as increases within one process lifetime.
 */

export interface MetricImportOptions {
  readonly file: string
  readonly cluster: string
  readonly writer: StoreWriter
  readonly reader: StoreReader
  readonly clock: Clock
  readonly signal: AbortSignal
  readonly log: (line: string) => void
  readonly reading?: MetricReadOptions | undefined
  /** Replaces the recorded members when targets are named. */
  readonly known?: readonly KnownMember[]
  /** The caller stores the leader changes, because it has further evidence about them. */
  readonly omitsLeaderChanges?: true
  /** The maximum number of samples in memory. */
  readonly samplesAtOnce?: number
}

export interface MetricImportResult {
  /** The number of stored samples. Duplicates from two Prometheus servers with the same timestamp count once. */
  readonly samples: number
  /** One sentence for each reason why samples were not imported. */
  readonly skipped: readonly string[]
  readonly hasEstimates: boolean
  readonly members: readonly string[]
  /** The scrapes around each change of a member's state. */
  readonly observed: readonly ObservedMember[]
  readonly fromMs: number
  readonly toMs: number
}

export const estimatesNote = 'Some histograms have no _sum, so their averages are estimated from the buckets.'

const defaultSamplesAtOnce = 2_000_000
/** The number of scrapes per transaction. A small number keeps other writers from being blocked for long. */
const scrapesPerWrite = 480
const progressEveryMs = 2_000
/** Only the collector writes this metric, so its first sample marks the start of collected data. */
const collectorOnlyMetric = 'etcdscope_raft_term'

/** Rejects with BAD_SETTING before any write if a line is invalid or the file has no member metrics. */
export async function importMetrics(options: MetricImportOptions): Promise<MetricImportResult> {
  const { file, writer, reader, log } = options
  const { survey, held } = await scanFile(options)
  const row = await reader.cluster(options.cluster)
  const members = membersOf(survey, row, options.known)
  const targets = [...members.keys()]
  if (targets.length === 0) throw badFile(survey.skipped.after(`${file} contains no etcd member metrics.`))
  const archived = row === null || isArchived(row)
  const known = row ?? { ...(await writer.ensureCluster(options.cluster, 'etcd', false)) }
  const firstCollectedMs = await writer.firstSampleMs(known, collectorOnlyMetric)
  const range = {
    fromMs: survey.firstMs,
    toMs: Math.min(survey.lastMs, (firstCollectedMs ?? Number.POSITIVE_INFINITY) - 1),
  }
  if (range.toMs < range.fromMs) {
    throw badFile(
      `${options.cluster} already has collected samples from ${isoOf(firstCollectedMs ?? 0)} onward, and ${file} starts after that time. Nothing was imported.`,
    )
  }
  const { skipped, hasEstimates } = survey
  if (hasEstimates) log(estimatesNote)
  await writer.keepRawSamples(known, range.toMs)
  const { observed, samples } = await importSlices(options, { survey, held, members, cluster: known, toMs: range.toMs })
  const collected =
    range.toMs < survey.lastMs
      ? `from ${isoOf(range.toMs + 1)} onward, because ${options.cluster} already has collected samples from that time, or `
      : ''
  skipped.add('sample', `${collected}with the same series and time as another`, survey.samples - samples)
  const described = describeCluster(observed, { source: 'prometheus' })
  if (!options.omitsLeaderChanges) await writeLeaderChanges(known, described.changes, options)
  if (archived) {
    const states = described.members.flatMap((one) => one.states)
    await writer.importMemberStates(known, range, states)
    await writeArchived(known, range.toMs, options)
  }
  await writer.finishMetricImport(known, range)
  const names = [...new Set([...members.values()].map(({ name }) => name))]
  return { samples, skipped: skipped.sentences(), hasEstimates, members: names, observed, ...range }
}

async function scanFile(options: MetricImportOptions): Promise<{ survey: FileScan; held: SampleBuffer | null }> {
  const maxSamples = options.samplesAtOnce ?? defaultSamplesAtOnce
  let held: SampleBuffer | null = new SampleBuffer()
  const { file, reading = defaultReadOptions, clock, log } = options
  const surveyor = new FileScanner(file, reading, clock.nowMs(), (series, atMs, value) =>
    held?.push(series, atMs, value),
  )
  const progress = new Progress('Checking', options)
  const openEnd = lastLineHandler(reading, () =>
    log(`${file} does not end with a line break. Its last line may be truncated and was skipped.`),
  )
  for await (const lines of metricLines(file, options.signal, openEnd)) {
    surveyor.take(lines)
    progress.report(surveyor.lines, null)
    if (surveyor.samples > maxSamples) held = null
  }
  return { survey: surveyor.result(), held }
}

/**
 * Handles a last line without a line break. A line of a saved `/metrics` response ends with its value, which may be
 * truncated, so that line is skipped. In other formats, a timestamp follows the value and shows that the value is
 * complete. That line is kept, because many programs omit the final line break.
 */
function lastLineHandler(reading: MetricReadOptions, onSkipped: () => void): LastLineHandler {
  return (line) => {
    if (reading.atMs === null || !/^[a-z_:]/i.test(line)) return [line]
    onSkipped()
    return []
  }
}

interface ImportPlan {
  readonly survey: FileScan
  /** All samples of the file, or null if they do not fit in memory. */
  readonly held: SampleBuffer | null
  readonly members: ReadonlyMap<string, ImportedMember>
  readonly cluster: ClusterRef
  readonly toMs: number
}

interface Imported {
  readonly observed: readonly ObservedMember[]
  readonly samples: number
}

async function importSlices(options: MetricImportOptions, plan: ImportPlan): Promise<Imported> {
  const names = new Map([...plan.members.values()].map(({ id, name }) => [id, name]))
  const perTarget = new Map(
    [...plan.members].map(([target, member]) => [target, { member, increases: new Increases() }]),
  )
  const observed = new ObservedScrapes()
  let stored = 0
  const slices = slicesOf(plan.survey, options.samplesAtOnce ?? defaultSamplesAtOnce).filter(
    ({ fromMs }) => fromMs <= plan.toMs,
  )
  const progress = new Progress('Recording', options)
  for (const [at, slice] of slices.entries()) {
    const range = { fromMs: slice.fromMs, toMs: Math.min(slice.toMs - 1, plan.toMs) }
    const read = (lines: number) => progress.report(at * plan.survey.lines + lines, slices.length * plan.survey.lines)
    const isWhole = slices.length === 1 && range.toMs >= plan.survey.lastMs
    const held = (isWhole ? plan.held : null) ?? (await samplesWithin(options, plan.members, range, read))
    for (const [target, { member, increases }] of perTarget) {
      let batch: { atMs: number; samples: ReturnType<Increases['samplesOf']> }[] = []
      const flush = async () => {
        options.signal.throwIfAborted()
        await options.writer.importSamples(plan.cluster, batch)
        batch = []
        await new Promise(setImmediate)
      }
      for (const scrape of scrapesOf(held.of(target), member, names)) {
        observed.take(member, scrape)
        batch.push({ atMs: scrape.atMs, samples: increases.samplesOf(scrape) })
        if (batch.length >= scrapesPerWrite) await flush()
      }
      await flush()
      for (const { times } of held.of(target)) stored += times.length
    }
    observed.thin()
  }
  return { observed: observed.members(), samples: stored }
}

/** Reads the samples of a time range. The first pass has already validated every line. */
async function samplesWithin(
  { file, signal, reading = defaultReadOptions }: MetricImportOptions,
  members: ReadonlyMap<string, ImportedMember>,
  { fromMs, toMs }: TimeSpan,
  read: (lines: number) => void,
): Promise<SampleBuffer> {
  const held = new SampleBuffer()
  const reader = new LineReader(
    (exposed) => {
      const series = importedSeries(exposed, reading)
      return series !== null && members.has(series.target) ? series : null
    },
    reading.atMs,
    Number.POSITIVE_INFINITY,
  )
  let count = 0
  for await (const lines of metricLines(
    file,
    signal,
    lastLineHandler(reading, () => undefined),
  )) {
    for (const line of lines) {
      const sample = reader.read(line)
      if (sample === null || sample === 'native' || sample.series === null) continue
      if (sample.atMs >= fromMs && sample.atMs <= toMs) held.push(sample.series, sample.atMs, sample.value)
    }
    count += lines.length
    read(count)
  }
  return held
}

/** Skips the changes that another source, or an import with other scrape times, has already stored. */
async function writeLeaderChanges(
  cluster: ClusterRef,
  changes: readonly DescribedChange[],
  { reader, writer }: MetricImportOptions,
): Promise<void> {
  const periodOf = ({ atMs, leaderlessMs }: LeaderChangeInput) => ({ fromMs: atMs - leaderlessMs, toMs: atMs })
  const stored = changes.length === 0 ? [] : await reader.leaderChanges(cluster, 0, Number.MAX_SAFE_INTEGER)
  for (const { seenMs, ...change } of changes) {
    const same = stored.find((one) => one.toMemberId === change.toMemberId && overlaps(periodOf(one), periodOf(change)))
    // Recording a change again at the same time can only mark it as planned.
    if (same === undefined || same.atMs === change.atMs) await writer.recordLeaderChange(cluster, change)
  }
}

function isArchived(row: ClusterRow): boolean {
  const document = clusterSnapshot.safeParse(row.snapshot?.document)
  if (document.success) return document.data.state === 'archived'
  return row.epochs.every((epoch) => epoch.storedRevision === 0n)
}

/** Marks the cluster as archived since its last sample, unless it has a status from an imported snapshot. */
async function writeArchived(
  cluster: ClusterRef,
  lastMs: number,
  { writer, reader, clock }: MetricImportOptions,
): Promise<void> {
  const row = await reader.cluster(cluster.name)
  if (row?.snapshot != null) return
  const status = createCollectorStatus(clock.nowMs, () => undefined)
  const document = {
    ...snapshotOf(null, status, null),
    state: 'archived' as const,
    since: isoOf(lastMs),
    error: null,
    endpoint: null,
    lagMs: null,
    eventsPerSecond: null,
  }
  await writer.writeStatusDocument(cluster, { state: document.state, document, atMs: clock.nowMs() })
}

const isoOf = (ms: number) => new Date(ms).toISOString()

class Progress {
  readonly #label: string
  readonly #options: Pick<MetricImportOptions, 'clock' | 'log'>
  readonly #startedMs: number
  #lastLoggedMs: number

  constructor(label: string, options: Pick<MetricImportOptions, 'clock' | 'log'>) {
    this.#label = label
    this.#options = options
    this.#startedMs = options.clock.nowMs()
    this.#lastLoggedMs = this.#startedMs
  }

  report(lines: number, all: number | null): void {
    const nowMs = this.#options.clock.nowMs()
    if (nowMs - this.#lastLoggedMs < progressEveryMs) return
    this.#lastLoggedMs = nowMs
    const rate = Math.round((lines * 1000) / Math.max(1, nowMs - this.#startedMs))
    const share = all === null ? '' : `, ${Math.floor((lines * 100) / all)} %`
    this.#options.log(`  ${this.#label}: ${lines} lines${share}, ${rate} lines/s`)
  }
}
