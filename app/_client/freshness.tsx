'use client'

import { createContext, type ReactNode, useContext } from 'react'
import { isClusterProblem } from '@/lib/contract/plain'
import { useClustersSelector } from './queries'
import { useRange } from './range'

/** The one rule for freshness: recorded state that is no longer confirmed says "as of", and is not green (ADR 0074). */

/** A watch that moves to another member is back within this time. */
const GRACE_MS = 10_000
const workloadResource = /(^|\/)(pods|nodes|\w+\.apps|\w+\.batch)$/

/**
 * Returns the time that the recorded state describes, or null while it is current. For workloads, an unreadable
 * resource counts too.
 */
export function useAsOf(name: string | null, of: 'keys' | 'workloads' = 'keys'): number | null {
  const { nowMs } = useRange()
  const asOf = useClustersSelector((clusters) => {
    const { asOf, unreadable = [] } = clusters.find((one) => one.name === name) ?? {}
    const unread = unreadable.filter(
      (one) => of === 'workloads' && isClusterProblem(one) && workloadResource.test(one.resource),
    )
    return [asOf, ...unread.map(({ since }) => since)].sort()[0]
  })
  return asOf !== undefined && nowMs - Date.parse(asOf) >= GRACE_MS ? Date.parse(asOf) : null
}

const ShownAsOf = createContext<number | null>(null)

/** The time for the headline of the enclosing `RecordedState`. */
export const useShownAsOf = () => useContext(ShownAsOf)

/** Wraps a view of the present state of Kubernetes objects or applications. A view of the past is left as it is. */
export function RecordedState({ cluster, children }: { cluster: string; children: ReactNode }) {
  const { span } = useRange()
  const asOfMs = useAsOf(cluster, 'workloads')
  const shownMs = asOfMs !== null && span.toMs > asOfMs ? asOfMs : null
  return (
    <ShownAsOf value={shownMs}>
      <div className="recorded-state" data-unconfirmed={shownMs !== null}>
        {children}
      </div>
    </ShownAsOf>
  )
}
