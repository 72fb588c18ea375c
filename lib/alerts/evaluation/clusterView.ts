import type { AlertStateName, ChangeSelector } from '../../contract'
import { AppError } from '../../core/errors'
import { contentsOf } from '../../history/applications/contents'
import type { ClusterRef, StoreReader } from '../../store'
import { type ChangeSource, changeSourceOf } from './changeSource'
import { ChangeTally } from './changeTally'
import { membershipMetrics, repeatedNames } from './currentMembers'
import { type Dependencies, lookbackMs } from './dependencies'
import { roundMetrics } from './endedSamples'
import type { Measured } from './measured'
import { pauseMetrics, RecordingPauses } from './recordingPauses'
import { RuleFreshness } from './ruleFreshness'
import { SampleStore } from './sampleStore'
import type { StateEvaluator, StateView } from './states/state'
import { stateInputs } from './states/stateInputs'
import { stateTable } from './states/stateTable'
import { type FedTally, TallyFeeds } from './tallyFeeds'
import { TargetReader } from './targetReader'
import type { ChangeCounters, ClusterView, MetricView } from './view'

/**
 * A cluster view reads samples and changes from the database incrementally, and shares them among all rules. In live
 * mode (`aheadMs` is 0), each evaluation reads only new data. A backtest prefetches hours at a time. Evaluation times
 * must not decrease.
 */

export interface FeedOptions {
  /** How far beyond the evaluation time data is prefetched. */
  readonly aheadMs: number
  /** The time between the evaluations of a backtest. */
  readonly stepMs?: number
}

/** In live mode, the database rows behind a `RecordedState` are read again after this time. */
const liveStateMs = 1_000
/** A cluster is quiet once only its metrics and alerts have changed for this long. Most state caches expire by then. */
const quietAfterMs = 60_000
/**
 * Replaces `liveStateMs` on a quiet cluster, for a `RecordedState` whose last result was empty or all zeros.
 * It also applies on a busy cluster, if the topic that the state follows is unchanged.
 */
const quietStateMs = 30_000
/** Replaces `quietStateMs` without Kubernetes objects or applications. Only those can fail by the passing of time. */
const plainStateMs = 300_000
/** Limits `settledUntilMs`, which can come from a clock that is fast. */
const maxSettledMs = 60_000

interface StateReader {
  readonly readMs: number
  readonly untilMs: number
  readonly read: StateEvaluator
  /** The counter of the topic that the state follows, from before the read. */
  readonly counter: string | null
  /** True if the last evaluation returned no value other than 0. */
  isAllZero: boolean
}

export function openClusterView(
  reader: StoreReader,
  cluster: ClusterRef,
  { aheadMs, stepMs }: FeedOptions = { aheadMs: 0 },
): ClusterView {
  const samples = new SampleStore(reader, cluster, aheadMs)
  const targets = new TargetReader(reader, cluster, aheadMs === 0)
  let readsTarget = false
  /** The texts of alerts have the address of a member whose name repeats. */
  let readsAddresses = false
  let needs = collect([])
  let feeds = new TallyFeeds(reader, cluster, [])
  let tallies = new Map<string, ChangeTally>()
  const stateReaders = new Map<string, StateReader>()
  let reuseMs = quietStateMs
  let unchanged = { counters: '', sinceMs: 0 }
  // Most states start by reading the cluster's row. In live mode, they share one read per evaluation.
  let row: ReturnType<StoreReader['cluster']> | null = null
  const readRow: StoreReader['cluster'] = (name) => (row ??= reader.cluster(name))
  let rebuilding: Record<number, Promise<boolean>> = {}
  const isRebuilding: StoreReader['isRebuilding'] = (_, epoch) =>
    (rebuilding[epoch] ??= reader.isRebuilding(cluster, epoch))
  const stateSource: StoreReader =
    aheadMs > 0 ? reader : Object.assign(Object.create(reader), { cluster: readRow, isRebuilding })
  const pauses = new RecordingPauses(stateSource, cluster)
  const freshness = new RuleFreshness()

  /** When the oldest problem began whose age a rule measures. Infinite if there is none. */
  function oldestProblemMs(view: StateView): number {
    let seconds = 0
    for (const { state, windowMs } of needs.states.values()) {
      if (!stateInputs[state]?.isAge) continue
      try {
        for (const { value } of stateReaders.get(stateId(state, windowMs))?.read(view) ?? [])
          seconds = Math.max(seconds, value)
      } catch {
        // The rules that read this state get the same error, and report it.
      }
    }
    return seconds === 0 ? Number.POSITIVE_INFINITY : view.nowMs - seconds * 1000
  }

  function isQuiet(nowMs: number, { metrics, alerts, ...others }: ChangeCounters): boolean {
    const counters = JSON.stringify(others)
    if (counters !== unchanged.counters) unchanged = { counters, sinceMs: nowMs }
    return nowMs - unchanged.sinceMs >= quietAfterMs
  }

  async function readStates(nowMs: number, counters: ChangeCounters | undefined): Promise<void> {
    const isQuietNow = counters !== undefined && isQuiet(nowMs, counters)
    row = null
    rebuilding = {}
    for (const { state, windowMs } of needs.states.values()) {
      const source = stateTable[state]
      const id = stateId(state, windowMs)
      const known = stateReaders.get(id)
      if (source.kind !== 'record' || (known !== undefined && nowMs <= known.untilMs)) continue
      if (isQuietNow && !source.changesWhenQuiet && known?.isAllZero && nowMs < known.readMs + reuseMs) continue
      const counter = source.follows && counters ? String(counters[source.follows]) : null
      if (counter !== null && counter === known?.counter && known.isAllZero && nowMs < known.readMs + quietStateMs)
        continue
      const toMs = nowMs + Math.max(aheadMs, liveStateMs - 1)
      const range = { fromMs: nowMs, toMs, windowMs, stepMs, isNow: aheadMs === 0 }
      const read = await source.read(stateSource, cluster, range)
      const untilMs = Math.max(toMs, Math.min(nowMs + maxSettledMs, read.settledUntilMs ?? 0) - 1)
      stateReaders.set(id, { readMs: nowMs, untilMs, read, counter, isAllZero: false })
    }
    const read = aheadMs === 0 && (await row)
    if (!read) return
    const { kubernetes, applications } = await contentsOf(stateSource, read, nowMs)
    reuseMs = kubernetes || applications ? quietStateMs : plainStateMs
  }

  return {
    setDependencies(dependencies) {
      needs = collect(dependencies)
      readsTarget = dependencies.some((one) => one.readsTarget)
      samples.setRequiredMetrics(needs.metrics)
      // Rules rarely change, so all tallies are rebuilt if the set of required tallies has changed.
      if (sameKeys(tallies, needs.tallies)) return
      const fed: FedTally[] = []
      tallies = new Map()
      for (const [id, create] of needs.tallies) {
        const options = create(reader, cluster)
        const tally = new ChangeTally(options)
        tallies.set(id, tally)
        fed.push({ tally, counted: options })
      }
      feeds = new TallyFeeds(reader, cluster, fed)
    },

    async at(nowMs, signal, counters) {
      await samples.readThrough(nowMs, signal)
      await feeds.readThrough(nowMs, aheadMs > 0 ? { stepMs: stepMs ?? 1, aheadMs } : null, signal, counters?.changes)
      await readStates(nowMs, counters)
      readsAddresses ||= repeatedNames({ nowMs, series: (metric) => samples.of(metric) }).length > 0
      if (readsTarget || readsAddresses) await targets.refresh(nowMs)
      const view: MetricView = {
        nowMs,
        target: targets.current,
        memo: new Map<string, readonly Measured[]>(),
        series: (metric) => samples.of(metric),
        changes: (where, by, windowMs) => tallyOf(changesId(where, by, windowMs)).at(nowMs),
        lastPause: (input, labels) => pauses.of(input, labels, nowMs).at(-1),
        freshness: async () => (aheadMs > 0 ? null : freshness.at(await readRow(cluster.name), nowMs)),
        state(state, windowMs) {
          const source = stateTable[state]
          if (source.kind === 'samples') return source.at(view, windowMs)
          if (source.kind === 'changes') return tallyOf(stateId(state, windowMs)).at(nowMs)
          const known = stateReaders.get(stateId(state, windowMs))
          if (known === undefined) throw notCovered(state)
          const measured = known.read(view)
          known.isAllZero = measured.every(({ value }) => value === 0)
          const input = stateInputs[state]
          return input?.isAge ? measured.map((one) => pauses.recordedAge(one, input, nowMs)) : measured
        },
      }
      const problemMs = oldestProblemMs(view)
      await pauses.readThrough(view, problemMs)
      pauses.observe((Number.isFinite(problemMs) && (await view.freshness?.())) || {}, nowMs)
      return view
    },
  }

  function tallyOf(id: string): ChangeTally {
    const tally = tallies.get(id)
    if (tally === undefined) throw notCovered(id)
    return tally
  }
}

function notCovered(what: string): AppError {
  return new AppError('INTERNAL', `A rule reads ${what}, which was not loaded for this evaluation.`)
}

const changesId = (where: ChangeSelector, by: readonly string[], windowMs: number) =>
  JSON.stringify([where, by, windowMs])
const stateId = (state: AlertStateName, windowMs: number) => `${state} ${windowMs}`

interface Collected {
  readonly metrics: Map<string, number>
  readonly states: Map<string, Dependencies['states'][number]>
  readonly tallies: Map<string, ChangeSource>
}

function collect(dependencies: readonly Dependencies[]): Collected {
  const metrics = new Map<string, number>()
  const states = new Map<string, Dependencies['states'][number]>()
  const tallies = new Map<string, ChangeSource>()
  const metric = (name: string, windowMs: number) => metrics.set(name, Math.max(windowMs, metrics.get(name) ?? 0))
  for (const needs of dependencies) {
    for (const [name, windowMs] of needs.metrics) metric(name, windowMs)
    for (const one of needs.changes) tallies.set(changesId(one.where, one.by, one.windowMs), changeSourceOf(one))
    for (const state of needs.states) {
      const source = stateTable[state.state]
      states.set(stateId(state.state, state.windowMs), state)
      if (stateInputs[state.state]?.isAge) for (const name of pauseMetrics) metric(name, lookbackMs)
      if (source.kind === 'changes') {
        tallies.set(stateId(state.state, state.windowMs), (reader, cluster) =>
          source.tally(reader, cluster, state.windowMs),
        )
      } else {
        for (const [name, windowMs] of Object.entries(source.metrics(state.windowMs))) metric(name, windowMs)
      }
    }
  }
  // Member health and membership are loaded too, because they decide whether a member's last samples are still valid.
  const readsOnlyChanges =
    metrics.size === 0 && [...states.values()].every(({ state }) => stateTable[state].kind === 'changes')
  if (!readsOnlyChanges) {
    for (const name of ['up', ...membershipMetrics]) metric(name, lookbackMs)
    // A selector with an offset extends the window of `up`, and needs the rounds of that time too.
    for (const name of roundMetrics) metric(name, metrics.get('up') ?? lookbackMs)
  }
  return { metrics, states, tallies }
}

function sameKeys(a: ReadonlyMap<string, unknown>, b: ReadonlyMap<string, unknown>): boolean {
  return a.size === b.size && [...a.keys()].every((key) => b.has(key))
}
