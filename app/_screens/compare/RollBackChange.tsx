'use client'

import type { KeyName } from '@/lib/contract/plain'
import { RollBack } from './RollBack'

interface RollBackChangeProps {
  readonly cluster: string
  readonly change: KeyName & { readonly revision: string; readonly epoch?: number | undefined }
  readonly isProven: boolean
}

/** A button that opens the rollback of one change: an update, a deletion or a creation. */
export function RollBackChange({ cluster, change, isProven }: RollBackChangeProps) {
  return <RollBack cluster={cluster} undoKey={change} at={change.revision} epoch={change.epoch} isPrimary={isProven} />
}
