'use client'

import { goTo } from '@/app/_client/navigation'
import { useRange } from '@/app/_client/range'
import { urlStateParams } from '@/app/_client/urlState'
import { useSharedSearch } from '@/app/_client/useUrlState'
import { screenHref } from '@/lib/contract/plain'
import type { TimeSpan } from '@/lib/core/time/timeSpan'

/** `open` navigates to a screen zoomed to a span. `around` returns the span for a clicked time. */
export function useOpen(cluster: string) {
  const { state, span } = useRange()
  const shared = useSharedSearch()
  const halfMs = Math.max(10_000, (span.toMs - span.fromMs) / 50)
  return {
    around: (ms: number): TimeSpan => ({ fromMs: ms - halfMs, toMs: ms + halfMs }),
    open: (screen: string, { fromMs, toMs }: TimeSpan, params = {}) => {
      const { zoom } = urlStateParams({ ...state, zoom: { fromMs: Math.round(fromMs), toMs: Math.round(toMs) } })
      goTo(screenHref(cluster, screen, { zoom, ...params }, shared))
    },
  }
}
