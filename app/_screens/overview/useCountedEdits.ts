'use client'

import { useMemo } from 'react'
import { stepForSpan } from '@/app/_charts/prepareSeries'
import { spanMsOf } from '@/app/_client/pageRange'
import { useRange } from '@/app/_client/range'
import { useApi } from '@/app/_client/useApi'
import type { Change, ResponseOf } from '@/lib/contract'
import type { TimeSpan } from '@/lib/core/time/timeSpan'
import { noiseToSkip } from '../history/log/noiseToSkip'
import { busiestWriters, withoutDerived, withoutWriters } from './recentConfigChanges'

const STEPS = 180

export interface CountedEdits {
  readonly id: string
  readonly kind: 'edit'
  readonly label: string
  readonly ms: number
  readonly toMs: number
  readonly changes: number
}

/** One mark for each change or count that begins within the span. */
export function countedEditsOf(items: ResponseOf<'changeTimes'>['items'], span: TimeSpan, stepMs: number) {
  return items.flatMap(({ at, changes }, index): CountedEdits[] => {
    const ms = Date.parse(at)
    const toMs = ms + (changes === undefined ? 1_000 : stepMs)
    if (toMs <= span.fromMs || ms >= span.toMs) return []
    return [{ id: `${index}`, kind: 'edit', label: '', ms: Math.max(ms, span.fromMs), toMs, changes: changes ?? 1 }]
  })
}

/** Counts the edits of the part of the range that the list has not loaded. It leaves out its noise. */
export function useCountedEdits(cluster: string, unloaded: TimeSpan | null, loaded: readonly Change[]) {
  const range = useRange()
  const stepMs = stepForSpan(spanMsOf(range), STEPS)
  const { fromMs = 0, toMs = 0 } = unloaded ?? {}
  const author = useMemo(() => withoutWriters(busiestWriters(loaded)), [loaded])
  const noise = useMemo(() => noiseToSkip(loaded.filter(({ at }) => Date.parse(at) >= toMs)), [loaded, toMs])
  const { data, isError, isLoading } = useApi(
    'changeTimes',
    fromMs < toMs
      ? {
          cluster,
          ...range.params,
          significance: ['spec', 'metadata'],
          resource: withoutDerived,
          author,
          ...noise.params,
          step: `${stepMs}ms`,
        }
      : null,
    { refresh: { everyMs: 60_000 }, isAuxiliary: true },
  )
  const marks = useMemo(() => countedEditsOf(data?.items ?? [], { fromMs, toMs }, stepMs), [data, fromMs, toMs, stepMs])
  return { marks, isLoading, hasFailed: isError }
}
