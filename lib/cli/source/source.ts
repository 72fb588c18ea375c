import type { AnswerOf, ChangedFrame, EndpointName, InputOf } from '../../contract'

/** The questions that commands ask. Each is an endpoint of the HTTP interface, with its parameters and its answer. */
export const askedEndpoints = [
  'clusters',
  'members',
  'changes',
  'allChanges',
  'keys',
  'value',
  'history',
  'diff',
  'compare',
  'blame',
  'workloads',
  'alerts',
  'verify',
  'operatorLog',
] as const satisfies readonly EndpointName[]
export type Asked = (typeof askedEndpoints)[number]

export type Download = 'export' | 'exportChanges'

/** Parameters as the interface takes them; those that are undefined are left out. */
export type Parameters<N extends EndpointName> = {
  readonly [K in keyof InputOf<N>]?: string | number | undefined
}

/** That something of a cluster moved. A command asks again; what moved stands in the answer. */
export type Movement = Pick<ChangedFrame, 'topic' | 'cursor'>

/** `failure`: why etcd could not be asked, which says nothing of the record. */
export type EtcdComparison =
  | { readonly failure: string }
  | {
      readonly revision: string
      readonly keys: number
      readonly difference: { readonly key?: string; readonly keyBase64?: string; readonly reason: string } | null
    }

/**
 * Where answers come from: the record on this machine, or a running etcdscope. A command does not know which: both
 * take the same parameters, answer the same and fail with the same errors.
 */
export interface Source {
  ask<N extends Asked>(name: N, parameters: Parameters<N>): Promise<AnswerOf<N>>
  /** The same file that the web UI downloads, piece by piece. */
  download<N extends Download>(name: N, parameters: Parameters<N>): AsyncIterable<string | Uint8Array>
  /**
   * What moves in the cluster from now on; each wait ends with one. Goes on over cut connections: the first one, and
   * the first after a cut, is null, because anything may have moved before.
   */
  movements(cluster: string, signal: AbortSignal): AsyncIterable<Movement | null>
  /** The newest recorded state against etcd's own; null where this side has no settings of the cluster. */
  compareWithEtcd(cluster: string): Promise<EtcdComparison | null>
  close(): Promise<void>
}
