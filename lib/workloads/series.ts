import { type Run, seriesId } from '../core/cluster/runs'
import type { WorkloadStepRow } from '../store'
import { KeyedSets } from './keyedSets'
import type { Entry } from './model'

/**
 * Decides which finished run has the latest result of its series. A run stays in the past if the later one is deleted,
 * because pipelines often prune their good runs and keep the failed ones.
 */

export type RunResult = Pick<WorkloadStepRow, 'run' | 'health' | 'healthSinceMs'>

const maxOwnerHops = 4

/** Finished runs must be settled in this order, so that a row of failures is counted from its first one. */
export const byStartOfRun = (a: Entry, b: Entry): number => startOf(a) - startOf(b)
const startOf = ({ facts }: Entry) => (facts.run === null ? 0 : (facts.createdMs ?? 0))

export class Series {
  readonly #results = new Map<Entry, RunResult>()
  /** The runs in the state `latest` or `repeated`. A series has several if they were created in the same second. */
  readonly #latest = new KeyedSets<string, Entry>()

  runOf(entry: Entry): Run | null {
    return this.#results.get(entry)?.run ?? null
  }

  set(entry: Entry, { run, health, healthSinceMs }: RunResult): void {
    this.delete(entry)
    if (!run) return
    this.#results.set(entry, { run, health, healthSinceMs })
    if (run.state === 'latest' || run.state === 'repeated') this.#latest.add(idOf(entry, run), entry)
  }

  delete(entry: Entry): void {
    const run = this.runOf(entry)
    if (run !== null) this.#latest.delete(idOf(entry, run), entry)
    this.#results.delete(entry)
  }

  /** Returns the result of a workload in this health, and the earlier runs whose result it replaces. */
  settle(entry: Entry, { health, healthSinceMs }: Omit<RunResult, 'run'>): RunResult & { replaced: Entry[] } {
    const own = { health, healthSinceMs, replaced: [] }
    const known = this.#results.get(entry)
    const run = ownRunOf(entry, known?.run ?? null)
    if (run?.state !== 'latest') return { ...own, run }
    const peers = [...this.#latest.of(idOf(entry, run))].filter((peer) => peer !== entry)
    const healthOf = (one: Entry) => (one === entry ? health : this.#results.get(one)?.health)
    // A run that was cancelled, or whose result is unknown, does not show that a failure has ended.
    const replaces = (later: Entry, earlier: Entry) =>
      byStartOfRun(later, earlier) > 0 &&
      (healthOf(earlier) !== 'Degraded' || healthOf(later) === 'Healthy' || healthOf(later) === 'Degraded')
    if (peers.some((peer) => replaces(peer, entry))) return { ...own, run: { ...run, state: 'past' } }
    const replaced = peers.filter((peer) => replaces(entry, peer))
    const failures = replaced
      .flatMap((peer) => this.#results.get(peer) ?? [])
      .flatMap((result) => (result.health === 'Degraded' ? result.healthSinceMs : []))
    if (known?.run?.state === 'repeated') failures.push(healthSinceMs)
    if (health !== 'Degraded' || failures.length === 0) return { ...own, run, replaced }
    return { health, healthSinceMs: Math.min(healthSinceMs, ...failures), run: { ...run, state: 'repeated' }, replaced }
  }

  /** Moves a run to the past. */
  replace(entry: Entry): void {
    const known = this.#results.get(entry)
    if (known?.run) this.set(entry, { ...known, run: { ...known.run, state: 'past' } })
  }
}

const idOf = ({ facts, namespace }: Entry, { series }: Run) => seriesId(facts.kind, namespace, series)

/** The state of a run without regard to the others of its series. */
function ownRunOf(entry: Entry, known: Run | null): Run | null {
  const { run, owner } = entry.facts
  if (run === null) return null
  let root = entry
  for (let hops = 0; hops < maxOwnerHops && root.parent?.facts.run; hops++) root = root.parent
  // The garbage collector deletes the parts after their owner.
  const orphan = known?.isPart && owner !== null && entry.parent === null ? known : null
  const [series, isPart] = [orphan?.series ?? root.facts.run?.series ?? run.series, orphan !== null || root !== entry]
  if (run.phase !== 'finished') return { series, isPart, state: run.phase }
  return { series, isPart, state: isPart || known?.state === 'past' ? 'past' : 'latest' }
}
