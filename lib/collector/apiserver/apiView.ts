import type { UnreadableResource } from '../../contract'
import { maxBigInt } from '../../core/int64'
import { unreadableSummary } from '../../format/unreadable'
import type { MembersView, MemberWatch } from '../members'

/** Replaces the member watch for API server sources. An API server exposes no members, so they stay unknown. */
export interface ApiView extends MemberWatch {
  /** Sets the identity and head revision. The revision decreases if the cluster was restored or replaced. */
  identified(cluster: {
    readonly clusterId: string | null
    readonly version: string | null
    readonly revision: bigint
  }): void
  /** Advances the head revision. An older revision is ignored. */
  reached(revision: bigint): void
  setUnreadable(resources: readonly UnreadableResource[]): void
  /** Sets the result of the latest scrape of the API server's metrics. `restrictions` lists what could not be read. */
  setStorage(storage: MembersView['storage'] | null, restrictions: MembersView['restrictions']): void
}

const unknown: MembersView = {
  clusterId: null,
  version: null,
  leader: null,
  raftTerm: null,
  revision: null,
  compactRevision: null,
  healthy: null,
  members: [],
  foreign: [],
  alarms: [],
  alarmsKnown: false,
  restrictions: [],
  error: null,
}

export function createApiView(): ApiView {
  let view = unknown
  return {
    view: () => view,
    headRevision: () => view.revision,
    newestRevision: () => view.revision,
    hasDiverged: () => false,
    scrapedMs: () => null,
    noteActivity: () => undefined,
    readLatency: async () => null,
    extendStates: async () => undefined,
    stop: async () => undefined,
    identified: (cluster) => {
      view = { ...view, ...cluster }
    },
    reached: (revision) => {
      view = { ...view, revision: maxBigInt(view.revision ?? 0n, revision) }
    },
    setStorage: (storage, restrictions) => {
      view = { ...view, storage: storage ?? undefined, restrictions }
    },
    setUnreadable: (unreadable) => {
      view = { ...view, unreadable, error: unreadableSummary(unreadable) }
    },
  }
}
