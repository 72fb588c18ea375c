import type { AlertLease, AlertShare, ClusterRef, EvaluationReport } from '../../store'
import type { EngineOptions } from './options'
import { RuleErrorList } from './ruleErrorList'

/** A cluster whose rules this process evaluates. Each new lease gets a new object, so its rule state is reloaded. */
export interface LeasedCluster {
  readonly cluster: ClusterRef
  readonly lease: AlertLease
  readonly faults: RuleErrorList
}

/** Instances divide the configured clusters among them with leases. This class holds this process's leases. */
export class ClusterLeases {
  leased: readonly LeasedCluster[] = []
  latest: AlertShare | null = null
  #known: readonly ClusterRef[] = []
  /** `#known` is looked up again when these values change. Renaming or deleting a cluster changes `rulesRevision`. */
  #lookedUp: { readonly names: readonly string[]; readonly rulesRevision: number } | null = null

  constructor(private readonly options: EngineOptions) {}

  /** False until the collector has added every configured cluster to the database. */
  get knowsAll(): boolean {
    const { clusters } = this.options.settings()
    return clusters === this.#lookedUp?.names && this.#known.length >= clusters.length
  }

  async renew(ttlMs: number, report: EvaluationReport): Promise<AlertShare> {
    const { reader, store, owner } = this.options
    const { rulesRevision } = await reader.alertEngine()
    if (!this.knowsAll || rulesRevision !== this.#lookedUp?.rulesRevision) {
      const names = this.options.settings().clusters
      const rows = (await reader.clusters()).filter((row) => names.includes(row.name))
      this.#lookedUp = { names, rulesRevision }
      this.#known = rows.map(({ id, name }) => ({ id, name }))
    }
    const share = await store.shareAlerts(
      owner,
      this.#known.map(({ id }) => id),
      ttlMs,
      report,
    )
    this.latest = share
    this.leased = this.#known.flatMap((cluster) => {
      const lease = share.leases.find(({ clusterId }) => clusterId === cluster.id)
      if (lease === undefined) return []
      const existing = this.leased.find(
        (one) => one.cluster.id === cluster.id && one.cluster.name === cluster.name && one.lease.token === lease.token,
      )
      return existing ?? { cluster, lease, faults: new RuleErrorList() }
    })
    return share
  }

  async release(): Promise<void> {
    await this.options.store.shareAlerts(this.options.owner, [], 0, { evaluatedMs: null, error: null })
  }
}
