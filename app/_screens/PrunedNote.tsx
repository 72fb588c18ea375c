'use client'

import { useApi } from '@/app/_client/useApi'
import { useSharedSearch } from '@/app/_client/useUrlState'
import { Time } from '@/app/_ui/Figures'
import { screenHref } from '@/lib/contract/plain'
import { prunedLabel } from '@/lib/format/pruned'

/** Notes what retention has pruned, next to lists that may be incomplete. Renders nothing if nothing was pruned. */
export function PrunedNote({ cluster }: { cluster: string }) {
  const horizons =
    useApi(
      'changes',
      { cluster, limit: 1 },
      { refresh: { topic: 'state', everyMs: 20_000 }, select: (page) => page.thinned },
    ).data ?? []
  const shared = useSharedSearch()
  if (horizons.length === 0) return null
  const newest = Math.max(...horizons.map(({ epoch }) => epoch))
  const currentHorizons = horizons.filter(({ epoch }) => epoch === newest)
  return (
    <span className="dim">
      {prunedLabel}:{' '}
      {currentHorizons.map(({ class: name, at }, index) => (
        <span key={name}>
          {index > 0 && ', '}
          {name} up to <Time value={at} as="moment" />
        </span>
      ))}
      .{' '}
      <a className="link" href={screenHref(cluster, 'settings', {}, shared)}>
        Retention
      </a>
    </span>
  )
}
