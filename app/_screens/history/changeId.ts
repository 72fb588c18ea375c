import type { Change } from '@/lib/contract'
import { operationHref } from '@/lib/contract/plain'

/**
 * Identifies a change in a URL. The forms are `4388091427`, `4388091427.2` for a later change in the same transaction,
 * and `e2-4388091427` for an epoch other than the newest.
 */
export interface ChangeId {
  /** Null means the newest epoch. */
  readonly epoch: number | null
  readonly revision: string
  readonly ordinal: number
}

export function parseChangeId(text: string | null): ChangeId | null {
  const match = /^(?:e(\d{1,9})-)?(\d{1,19})(?:\.(\d{1,9}))?$/.exec(text ?? '')
  const revision = match?.[2]
  if (match === null || revision === undefined) return null
  return {
    epoch: match[1] === undefined ? null : Number(match[1]),
    revision,
    ordinal: match[3] === undefined ? 0 : Number(match[3]),
  }
}

export function formatChangeId(change: Pick<Change, 'epoch' | 'revision' | 'ordinal'>, newestEpoch: number): string {
  const epoch = change.epoch === newestEpoch ? '' : `e${change.epoch}-`
  return `${epoch}${change.revision}${change.ordinal === 0 ? '' : `.${change.ordinal}`}`
}

/** The page of a change's operation. Its ID always has the epoch, because the link must last. */
export const operationHrefOf = (cluster: string, change: Pick<Change, 'epoch' | 'revision' | 'ordinal'>): string =>
  operationHref(cluster, formatChangeId(change, 0))

export function matchesChangeId(change: Change, id: ChangeId, newestEpoch: number): boolean {
  return change.revision === id.revision && change.ordinal === id.ordinal && change.epoch === (id.epoch ?? newestEpoch)
}

/** Returns a unique and stable row key. */
export const rowIdOf = (
  change: Pick<Change, 'epoch' | 'revision' | 'ordinal'> & { readonly cluster?: string },
): string =>
  `${change.cluster === undefined ? '' : `${change.cluster}:`}${change.epoch}:${change.revision}:${change.ordinal}`
