import type { AlertStateName, ChangeSelector } from '../../contract'
import { ScopeError } from '../../core/errors'
import type { ClusterRef, RecordReader } from '../../store'
import { ChangeFeed, type FedTally } from './changeFeed'
import { changedPath } from './changeInspection'
import { ChangeTally, groupingBy, selectorTest } from './changeTally'
import { membershipMetrics } from './currentMembers'
import type { Measured } from './measured'
import { lookbackMs, type Needs } from './needs'
import { SampleStore } from './sampleStore'
import type { ChangesRead, MomentReader } from './states/state'
import { stateTable } from './states/stateTable'
import type { ClusterView, View } from './view'

/**
 * A cluster view reads samples and changes from the database incrementally, and shares them among all rules. In live
 * mode (`aheadMs` is 0), each evaluation reads only new data. A backtest prefetches hours at a time. Evaluation times
 * must not decrease.
 */

export interface FeedOptions {
  /** How far beyond the evaluation time data is prefetched. */
  readonly aheadMs: number
}

/** In live mode, the rows that states depend on are read again after this time. */
const liveStateMs = 1_000

export function openClusterView(
  reader: RecordReader,
  cluster: ClusterRef,
  { aheadMs }: FeedOptions = { aheadMs: 0 },
): ClusterView {
  const samples = new SampleStore(reader, cluster, aheadMs)
  let needs = collect([])
  let changeFeed = new ChangeFeed(reader, cluster, [], needs.reads)
  let tallies = new Map<string, ChangeTally>()
  const moments = new Map<string, { readonly untilMs: number; readonly read: MomentReader }>()

  async function readStates(nowMs: number): Promise<void> {
    for (const { state, windowMs } of needs.states.values()) {
      const source = stateTable[state]
      const id = stateId(state, windowMs)
      const known = moments.get(id)
      if (source.kind !== 'record' || (known !== undefined && nowMs <= known.untilMs)) continue
      const toMs = nowMs + Math.max(aheadMs, liveStateMs - 1)
      const range = { fromMs: nowMs, toMs, windowMs, isNow: aheadMs === 0 }
      const read = await source.read(reader, cluster, range)
      moments.set(id, { untilMs: range.toMs, read })
    }
  }

  return {
    cover(wanted) {
      needs = collect(wanted)
      samples.cover(needs.metrics)
      // Rules rarely change, so all tallies are rebuilt if the set of required tallies has changed.
      if (sameKeys(tallies, needs.tallies)) return
      const fed: FedTally[] = []
      tallies = new Map()
      for (const [id, make] of needs.tallies) {
        const of = make(reader, cluster)
        const tally = new ChangeTally(of)
        tallies.set(id, tally)
        fed.push({ tally, windowMs: of.windowMs })
      }
      changeFeed = new ChangeFeed(reader, cluster, fed, needs.reads)
    },

    async at(nowMs, signal) {
      await samples.readThrough(nowMs, signal)
      await changeFeed.readThrough(nowMs, aheadMs > 0, signal)
      await readStates(nowMs)
      const view: View = {
        nowMs,
        memo: new Map<string, readonly Measured[]>(),
        series: (metric) => samples.of(metric),
        changes: (where, by, windowMs) => tallyOf(changesId(where, by, windowMs)).at(nowMs),
        state(state, windowMs) {
          const source = stateTable[state]
          if (source.kind === 'samples') return source.at(view, windowMs)
          if (source.kind === 'changes') return tallyOf(stateId(state, windowMs)).at(nowMs)
          const read = moments.get(stateId(state, windowMs))?.read
          if (read === undefined) throw notCovered(state)
          return read(view)
        },
      }
      return view
    },
  }

  function tallyOf(id: string): ChangeTally {
    const tally = tallies.get(id)
    if (tally === undefined) throw notCovered(id)
    return tally
  }
}

function notCovered(what: string): ScopeError {
  return new ScopeError('INTERNAL', `A rule reads ${what}, which was not loaded for this evaluation.`)
}

const changesId = (where: ChangeSelector, by: readonly string[], windowMs: number) =>
  JSON.stringify([where, by, windowMs])
const stateId = (state: AlertStateName, windowMs: number) => `${state} ${windowMs}`

type MakeTally = (reader: RecordReader, cluster: ClusterRef) => ConstructorParameters<typeof ChangeTally>[0]

interface Collected {
  readonly metrics: Map<string, number>
  readonly states: Map<string, Needs['states'][number]>
  readonly tallies: Map<string, MakeTally>
  readonly reads: ChangesRead
}

function collect(wanted: readonly Needs[]): Collected {
  const metrics = new Map<string, number>()
  const states = new Map<string, Needs['states'][number]>()
  const tallies = new Map<string, MakeTally>()
  const reads: ChangesRead[] = []
  const metric = (name: string, windowMs: number) => metrics.set(name, Math.max(windowMs, metrics.get(name) ?? 0))
  for (const needs of wanted) {
    for (const [name, windowMs] of needs.metrics) metric(name, windowMs)
    for (const { where, by, windowMs } of needs.changes) {
      reads.push({ resources: where.resources ?? null })
      tallies.set(changesId(where, by, windowMs), (reader, cluster) => ({
        means: selectorTest(where),
        groupOf: groupingBy(by),
        windowMs,
        zero: by.length === 0,
        ...(where.path === undefined ? {} : { inspect: changedPath(reader, cluster, where.path) }),
      }))
    }
    for (const state of needs.states) {
      const source = stateTable[state.state]
      states.set(stateId(state.state, state.windowMs), state)
      if (source.kind === 'changes') {
        reads.push(source.reads)
        tallies.set(stateId(state.state, state.windowMs), (reader, cluster) =>
          source.tally(reader, cluster, state.windowMs),
        )
      } else {
        for (const [name, windowMs] of Object.entries(source.metrics(state.windowMs))) metric(name, windowMs)
      }
    }
  }
  // Member health and membership determine whether the last samples of a member are still valid.
  const isOfChanges =
    metrics.size === 0 && [...states.values()].every(({ state }) => stateTable[state].kind === 'changes')
  if (!isOfChanges) for (const name of ['up', ...membershipMetrics]) metric(name, lookbackMs)
  return { metrics, states, tallies, reads: together(reads) }
}

function together(reads: readonly ChangesRead[]): ChangesRead {
  if (reads.some(({ resources }) => resources === null)) return { resources: null }
  return {
    resources: [...new Set(reads.flatMap(({ resources }) => resources ?? []))],
    orUnnamedWriter: reads.some(({ orUnnamedWriter }) => orUnnamedWriter === true),
  }
}

function sameKeys(a: ReadonlyMap<string, unknown>, b: ReadonlyMap<string, unknown>): boolean {
  return a.size === b.size && [...a.keys()].every((key) => b.has(key))
}
