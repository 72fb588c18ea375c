'use client'

import type { Change } from '@/lib/contract'
import { isKubernetesObject } from '@/lib/core/cluster/resourceLabel'
import { RollBack } from '../../compare/RollBack'
import { RollBackChange } from '../../compare/RollBackChange'
import { isUndoable } from './undoable'

/** Opens the rollback of one change, of a Kubernetes object or of a plain key. */
export function UndoButton({ cluster, change }: { cluster: string; change: Change }) {
  if (!isUndoable(change)) return null
  const { key, revision, epoch } = change
  if (isKubernetesObject(change) && key !== undefined)
    return <RollBackChange cluster={cluster} change={{ key, revision, epoch }} isProven={false} />
  return (
    <RollBack
      cluster={cluster}
      named={change}
      fileName={`undo-r${revision}`}
      at={String(BigInt(revision) - 1n)}
      time={new Date(Date.parse(change.at) - 1).toISOString()}
      epoch={epoch}
      isPrimary={false}
      when="the state before this change"
    />
  )
}
