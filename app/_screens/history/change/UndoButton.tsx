'use client'

import type { Change } from '@/lib/contract'
import { isUndoable } from '@/lib/format/undoable'
import { RollBackChange } from '../../compare/RollBackChange'

/** Opens the rollback of one change, of a Kubernetes object or of a plain key. */
export function UndoButton({ cluster, change }: { cluster: string; change: Change }) {
  return isUndoable(change) ? <RollBackChange cluster={cluster} change={change} isProven={false} /> : null
}
