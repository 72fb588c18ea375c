'use client'

import { useQuery } from '@tanstack/react-query'
import { EmptyState } from '@/app/_ui/States'
import type { KeyName } from '@/lib/contract'
import { changeBefore, changeFrom } from './keysQueries'
import type { SelectedPoint } from './useSelectedPoint'

interface AbsentKeyProps {
  readonly cluster: string
  readonly name: KeyName
  readonly shown: SelectedPoint
  /** The server's message, which says when the key was deleted or that it did not exist. */
  readonly message: string
}

/** Shown when the key does not exist at the selected point in time. Links to the nearest point at which it did. */
export function AbsentKey({ cluster, name, shown, message }: AbsentKeyProps) {
  const { revision } = shown
  const nearest = useQuery({
    queryKey: ['moment', cluster, 'nearest version', name, revision],
    queryFn: async ({ signal }) => {
      if (revision === null) return null
      const before = await changeBefore(cluster, { toRevision: revision }, { name }, signal)
      if (before !== null)
        return { label: 'Show it before it was deleted', revision: String(BigInt(before.revision) - 1n) }
      const after = await changeFrom(cluster, revision, { name }, signal)
      return after === null ? null : { label: 'Show it as it was created', revision: after.revision }
    },
    enabled: revision !== null,
  })
  const found = nearest.data ?? null
  return (
    <EmptyState
      title="The key did not exist at this time"
      {...(found === null
        ? {}
        : { action: { label: found.label, onAct: () => shown.set({ kind: 'revision', revision: found.revision }) } })}
    >
      {message}
    </EmptyState>
  )
}
