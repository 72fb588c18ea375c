import { type ImportedSeries, serverIdMetric } from './importedSeries'

/** Label names that identify a cluster. */
export const clusterLabelPattern = /(cluster([._]?(id|name|u?uid))?|^env(ironment)?)$/i
/** These labels identify a target, not a cluster. */
const targetLabels = new Set(['instance', 'endpoint', 'server_id', 'Local', 'Remote', 'To', 'From', 'le'])
/** These labels distinguish Prometheus servers that scrape the same member. */
const scraperLabelPattern = /prometheus|replica/i

type Labels = Readonly<Record<string, string>>

interface ReportedId {
  readonly id: string
  readonly from: Labels
  firstMs: number
  lastMs: number
}

export interface FoundClusters {
  /** How the clusters differ, as a clause for the error message. */
  readonly by: string
  /** A `--match` value that selects one of the clusters. */
  readonly match: string
}

/**
 * Detects a file with members of several clusters, whose samples must not be merged. The signs are several values of a
 * cluster label, two members at one address at the same time, and members that are not peers.
 */
export class ClusterDetector {
  /** The values of each label that identifies a cluster. */
  readonly #named = new Map<string, Set<string>>()
  readonly #seen = new Set<ImportedSeries>()
  /** The reported member IDs by target and series. */
  readonly #reportedIds = new Map<string, Map<ImportedSeries, ReportedId>>()
  readonly #peers = new PeerGroups()

  /** Call this for each sample of an etcd-specific metric. */
  note(series: ImportedSeries, atMs: number, value: number): void {
    // NaN samples are ignored, because Prometheus uses NaN to mark the end of a series.
    if (series.metric === serverIdMetric && !Number.isNaN(value)) this.#noteId(series, atMs)
    if (this.#seen.has(series)) return
    this.#seen.add(series)
    this.#peers.note(series)
    for (const [name, named] of Object.entries(series.from)) {
      if (clusterLabelPattern.test(name)) this.#named.set(name, (this.#named.get(name) ?? new Set()).add(named))
    }
  }

  #noteId(series: ImportedSeries, atMs: number): void {
    const reported = this.#reportedIds.get(series.target) ?? new Map<ImportedSeries, ReportedId>()
    this.#reportedIds.set(series.target, reported)
    const known = reported.get(series)
    const id = series.labels.server_id ?? ''
    if (known === undefined) reported.set(series, { id, from: series.from, firstMs: atMs, lastMs: atMs })
    else {
      known.firstMs = Math.min(known.firstMs, atMs)
      known.lastMs = Math.max(known.lastMs, atMs)
    }
  }

  /** Returns null if there is no sign of more than one cluster. */
  found(): FoundClusters | null {
    for (const [name, values] of this.#named) {
      if (values.size > 1) return foundBy(name, [...values], '')
    }
    return this.#twoAtOneAddress() ?? this.#peers.found()
  }

  #twoAtOneAddress(): FoundClusters | null {
    const all = [...this.#reportedIds.values()].flatMap((series) => [...series.values()].map(({ from }) => from))
    for (const [target, series] of this.#reportedIds) {
      const reported = [...series.values()]
      for (const [at, one] of reported.entries()) {
        for (const other of reported.slice(at + 1)) {
          if (one.id === other.id || one.firstMs > other.lastMs || other.firstMs > one.lastMs) continue
          const name = distinguishingLabel([[one.from], [other.from]], all)
          // If no label differs, both IDs belong to one member whose ID changed and then changed back.
          if (name === null) continue
          const why = `, and ${target} reports two member IDs at the same time, ${one.id} and ${other.id}`
          return foundBy(name, [one.from[name], other.from[name]], why)
        }
      }
    }
    return null
  }
}

/** Groups members by their peers. All members of a cluster are connected, at least through the leader. */
class PeerGroups {
  /** The parent links of a union-find structure over member IDs and targets. */
  readonly #parents = new Map<string, string>()
  readonly #labels = new Map<string, Labels>()
  /** `#known` has the targets that reported their own member ID. `#connected` has those that reported a peer. */
  readonly #known = new Set<string>()
  readonly #connected = new Set<string>()

  note({ target, metric, labels, from }: ImportedSeries): void {
    const own = labels.Local ?? (metric === serverIdMetric ? labels.server_id : undefined)
    const peer = labels.Remote ?? labels.To ?? labels.From
    if (!this.#labels.has(target)) this.#labels.set(target, from)
    if (own !== undefined) {
      this.#known.add(target)
      this.#join(`at ${target}`, own)
    }
    if (peer !== undefined) {
      this.#connected.add(target)
      this.#join(`at ${target}`, peer)
    }
  }

  #join(one: string, other: string): void {
    const [from, to] = [this.#rootOf(one), this.#rootOf(other)]
    if (from !== to) this.#parents.set(from, to)
  }

  #rootOf(one: string): string {
    let end = one
    for (let next = this.#parents.get(end); next !== undefined; next = this.#parents.get(end)) end = next
    return end
  }

  found(): FoundClusters | null {
    const groups = new Map<string, Labels[]>()
    for (const [target, labels] of this.#labels) {
      if (!this.#known.has(target) || !this.#connected.has(target)) continue
      const end = this.#rootOf(`at ${target}`)
      groups.set(end, [...(groups.get(end) ?? []), labels])
    }
    const apart = [...groups.values()]
    if (apart.length < 2) return null
    const name = distinguishingLabel(apart, apart.flat())
    if (name === null) return null
    const values = apart.map(([first]) => first?.[name])
    return foundBy(name, values, ', and their members are not peers of each other')
  }
}

/**
 * Finds a label that is constant within each group and differs between groups. If several qualify, it picks the one
 * with the fewest distinct values in `all`. A cluster label has few values, because all members of a cluster share it.
 */
function distinguishingLabel(groups: readonly (readonly Labels[])[], all: readonly Labels[]): string | null {
  const valuesIn = (name: string, labels: readonly Labels[]) => new Set(labels.map((one) => one[name])).size
  const weight = (name: string) => valuesIn(name, all) + (scraperLabelPattern.test(name) ? 0.5 : 0)
  const names = new Set(groups.flat().flatMap((labels) => Object.keys(labels)))
  const between = [...names].filter((name) => {
    const isShared = groups.every((group) => valuesIn(name, group) === 1)
    return !targetLabels.has(name) && isShared && valuesIn(name, groups.flat()) === groups.length
  })
  return between.sort((a, b) => weight(a) - weight(b))[0] ?? null
}

function foundBy(name: string, values: readonly (string | undefined)[], why: string): FoundClusters {
  const some = values.filter((value) => value !== undefined).sort()
  return { by: `${name} is ${some.slice(0, 5).join(', ')}${why}`, match: `${name}=${some[0]}` }
}
