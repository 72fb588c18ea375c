import type { HealthStatus } from '../core/cluster/healthRule'
import { interactiveWork, isLatestRun, type Run, type RunResult, seriesId } from '../core/cluster/runs'
import { fingerprintOfEntry } from '../kubernetes/redact/fingerprint'
import type { WorkloadStepRow } from '../store'
import { KeyedSets } from './keyedSets'
import type { Entry } from './model'

/**
 * Decides which finished run has the latest result of its series. A run stays in the past if the later one is deleted,
 * because pipelines often prune their good runs and keep the failed ones.
 */

export type JudgedRun = Pick<WorkloadStepRow, 'run' | 'health' | 'healthSinceMs'>

const maxOwnerHops = 4

/** Finished runs must be settled in this order, so that a row of failures is counted from its first one. */
export const byStartOfRun = (a: Entry, b: Entry): number => startOf(a) - startOf(b)
const startOf = ({ facts }: Entry) => (facts.run === null ? 0 : (facts.createdMs ?? 0))

export class Series {
  readonly #results = new Map<Entry, JudgedRun>()
  /** The runs in the state `latest` or `repeated`. A series has several if they were created in the same second. */
  readonly #latest = new KeyedSets<string, Entry>()

  constructor(private readonly fingerprintKey: Uint8Array) {}

  runOf(entry: Entry): Run | null {
    return this.#results.get(entry)?.run ?? null
  }

  set(entry: Entry, { run, health, healthSinceMs }: JudgedRun): void {
    this.delete(entry)
    if (!run) return
    this.#results.set(entry, { run, health, healthSinceMs })
    if (isLatestRun(run)) this.#latest.add(idOf(entry, run), entry)
  }

  delete(entry: Entry): void {
    const run = this.runOf(entry)
    if (run !== null) this.#latest.delete(idOf(entry, run), entry)
    this.#results.delete(entry)
  }

  /** Returns the result of a run in this health, and the runs that it moves to the past. */
  settle(entry: Entry, step: WorkloadStepRow): JudgedRun & { replaced: Entry[] } {
    const { health, healthSinceMs: ownMs } = step
    // In a gap, another run can have taken the name.
    const knownCreatedMs = this.runOf(entry)?.result?.createdMs
    if (knownCreatedMs !== undefined && knownCreatedMs !== (entry.facts.createdMs ?? 0)) this.delete(entry)
    const known = this.#results.get(entry)
    const run = this.#withResult(entry, ownRunOf(entry, health, known?.run ?? null), step.atMs)
    if (run?.state !== 'latest') return { health, healthSinceMs: ownMs, run, replaced: [] }
    const parts = partsOf(entry).filter((part) => ownFactsOf(part)?.phase === 'finished')
    // The failure began with that of a part. A gap in the history does not begin it again.
    const continued = [
      ...this.#failuresOf(partsOf(entry)),
      ...(isLatestRun(known?.run) ? [known?.healthSinceMs ?? ownMs] : []),
    ]
    const own = {
      health,
      healthSinceMs: health === 'Degraded' ? Math.min(ownMs, ...continued) : ownMs,
      replaced: parts,
    }
    const peers = [...this.#latest.of(idOf(entry, run))].filter((peer) => peer !== entry)
    const healthOf = (one: Entry) => (one === entry ? health : this.#results.get(one)?.health)
    // A run that was cancelled, or whose result is unknown, does not show that a failure has ended.
    const replaces = (later: Entry, earlier: Entry) =>
      byStartOfRun(later, earlier) > 0 &&
      (healthOf(earlier) !== 'Degraded' || healthOf(later) === 'Healthy' || healthOf(later) === 'Degraded')
    if (peers.some((peer) => replaces(peer, entry))) return { ...own, run: { ...run, state: 'past' } }
    const earlier = peers.filter((peer) => replaces(entry, peer))
    const failures = this.#failuresOf(earlier.filter((peer) => this.runOf(peer)?.result?.work === run.result?.work))
    const replaced = [...parts, ...earlier]
    if (health !== 'Degraded' || (failures.length === 0 && known?.run?.state !== 'repeated'))
      return { ...own, run, replaced }
    return {
      health,
      healthSinceMs: Math.min(own.healthSinceMs, ...failures),
      run: { ...run, state: 'repeated' },
      replaced,
    }
  }

  #withResult(entry: Entry, run: Run | null, atMs: number): Run | null {
    if (run === null || run.partOf !== null || entry.facts.run?.phase !== 'finished') return run
    const known = this.runOf(entry)
    const { work = '', endedMs } = entry.facts.run
    const createdMs = entry.facts.createdMs ?? 0
    // The hash outlives a purge, so it must not let anyone guess the arguments.
    const isPlain = work === '' || work === interactiveWork
    const result: RunResult = known?.result ?? {
      work: isPlain ? work : fingerprintOfEntry(this.fingerprintKey, Buffer.from(work)).toString('base64url'),
      createdMs,
      endedMs: Math.min(atMs, endedMs ?? (known === null ? (entry.facts.createdMs ?? atMs) : atMs)),
    }
    return { ...run, result }
  }

  /** Returns the times from which these runs have been Degraded. */
  #failuresOf(runs: readonly Entry[]): number[] {
    return runs
      .flatMap((one) => this.#results.get(one) ?? [])
      .flatMap((one) => (one.health === 'Degraded' ? one.healthSinceMs : []))
  }

  /** Moves a run to the past. */
  replace(entry: Entry): void {
    const known = this.#results.get(entry)
    if (known?.run) this.set(entry, { ...known, run: { ...known.run, state: 'past' } })
  }
}

const idOf = ({ facts, namespace }: Entry, run: Run) => seriesId(facts.kind, namespace, run)

const partsOf = ({ children }: Entry, hops = 0): Entry[] =>
  [...(hops < maxOwnerHops ? (children ?? []) : [])].flatMap((child) =>
    ownFactsOf(child) === null ? [] : [child, ...partsOf(child, hops + 1)],
  )

/** A custom resource that a run owns, such as its place in a queue, is a part even if it is no run itself. */
const ownFactsOf = ({ facts, resource, parent }: Entry) =>
  facts.run ?? (resource.includes('.') ? (parent?.facts.run ?? null) : null)

/** The state of a run without regard to the others of its series. */
function ownRunOf(entry: Entry, health: HealthStatus, known: Run | null): Run | null {
  // The garbage collector deletes the parts after their owner.
  if (known?.partOf && entry.facts.owner !== null && entry.parent === null) return { ...known, state: 'past' }
  const run = ownFactsOf(entry)
  if (run === null) return null
  if (run.recordOf !== undefined) return { series: run.series, partOf: run.recordOf, state: 'past' }
  let root = entry
  for (let hops = 0; hops < maxOwnerHops && root.parent?.facts.run; hops++) root = root.parent
  const series = root.facts.run?.series ?? run.series
  const partOf = root === entry ? null : { kind: root.facts.kind, name: root.name }
  if (run.phase === 'running' && entry.facts.job?.outcome === 'running') return { series, partOf, state: 'timed' }
  if (run.phase !== 'finished') return { series, partOf, state: run.phase }
  if (partOf === null) return { series, partOf, state: known?.state === 'past' ? 'past' : 'latest' }
  return { series, partOf, state: health === 'Degraded' && root.facts.run?.phase !== 'finished' ? 'running' : 'past' }
}
