'use client'

import { usePruned } from '@/app/_client/queries'
import { useSharedSearch } from '@/app/_client/useUrlState'
import { Time } from '@/app/_ui/Figures'
import { screenHref } from '@/lib/contract/plain'

/** Notes what retention has pruned, next to lists that may be incomplete. Renders nothing if nothing was pruned. */
export function PrunedNote({ cluster }: { cluster: string }) {
  const horizons = usePruned(cluster).data ?? []
  const shared = useSharedSearch()
  if (horizons.length === 0) return null
  const newest = Math.max(...horizons.map(({ epoch }) => epoch))
  const currentHorizons = horizons.filter(({ epoch }) => epoch === newest)
  return (
    <span className="dim">
      Partly removed by retention:{' '}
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
