import { maxBigInt } from '../../core/int64'
import type { MembersView, MemberWatch } from '../members'

/** In the place of the members' watch: an apiserver shows none, so members and leader are unknown and stay so. */
export interface ApiView extends MemberWatch {
  /** What answers now, with its newest revision, which is lower than before when it was set back or is another. */
  identified(cluster: {
    readonly clusterId: string | null
    readonly version: string | null
    readonly revision: bigint
  }): void
  /** A revision that was heard of: the newest known one never falls by it. */
  reached(revision: bigint): void
  trouble(sentence: string | null): void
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
    heard: () => undefined,
    readLatency: async () => null,
    grow: async () => undefined,
    stop: async () => undefined,
    identified: (cluster) => {
      view = { ...view, ...cluster }
    },
    reached: (revision) => {
      view = { ...view, revision: maxBigInt(view.revision ?? 0n, revision) }
    },
    trouble: (error) => {
      if (view.error !== error) view = { ...view, error }
    },
  }
}
