'use client'

import type { ApiProblem } from '@/app/_client/apiProblem'
import { formatTimestamp } from '@/app/_client/format'
import { useRange } from '@/app/_client/range'
import { MIN_SPAN_MS } from '@/app/_client/urlState'
import { useUrlState } from '@/app/_client/useUrlState'
import { Button } from '@/app/_ui/Button'
import { UnknownState } from '@/app/_ui/States'

/** Explains that the selected time is not recorded, and offers the nearest recorded range. */
export function NotCovered({ problem }: { problem: ApiProblem }) {
  const [, update] = useUrlState()
  const { nowMs } = useRange()
  const { nearest } = problem
  const fromMs = nearest?.from == null ? null : Date.parse(nearest.from)
  const toMs = nearest?.to == null ? null : Date.parse(nearest.to)
  return (
    <UnknownState title="Not recorded">
      <span className="not-covered-words">{problem.detail}</span>
      {fromMs !== null && toMs !== null && (
        <Button
          icon="clock"
          onClick={() =>
            update({
              range: { kind: 'absolute', fromMs, toMs: Math.max(toMs, fromMs + MIN_SPAN_MS) },
              zoom: null,
              pausedAtMs: null,
            })
          }
        >
          Show {formatTimestamp(fromMs, nowMs)} to {formatTimestamp(toMs, nowMs)}
        </Button>
      )}
    </UnknownState>
  )
}
