'use client'

import { RollBack } from './RollBack'

interface RollBackChangeProps {
  readonly cluster: string
  readonly change: { readonly key: string; readonly revision: string; readonly epoch?: number | undefined }
  readonly isProven: boolean
}

/** A button that opens the rollback of one change to a Kubernetes object: an update, a deletion or a creation. */
export function RollBackChange({ cluster, change: { key, revision, epoch }, isProven }: RollBackChangeProps) {
  return (
    <RollBack
      cluster={cluster}
      undoKey={key}
      at={revision}
      epoch={epoch}
      isPrimary={isProven}
      when="the state before this change"
    />
  )
}
