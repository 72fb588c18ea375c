import type { TimeSpan } from '@/lib/core/time/timeSpan'
import type { RangeParams } from './api'
import { type RangeState, resolveSpans } from './urlState'

/** The part of a page's range that its queries depend on. */
export interface QueriedRange {
  /** The visible range, including the zoom. */
  readonly span: TimeSpan
  readonly params: RangeParams
}

export const spanMsOf = ({ span }: QueriedRange): number => span.toMs - span.fromMs

const absolute = (span: TimeSpan): RangeParams => ({
  from: String(Math.round(span.fromMs)),
  to: String(Math.round(span.toMs)),
})

/** Converts the state of a URL to times and API parameters. `outer` is the range without its zoom. */
export function resolveRange(state: RangeState, nowMs: number) {
  const { outer, page } = resolveSpans(state, nowMs)
  const outerParams =
    state.range.kind === 'relative' && state.pausedAtMs === null
      ? { from: state.range.duration === 'today' ? String(outer.fromMs) : `-${state.range.duration}`, to: 'now' }
      : absolute(outer)
  return { span: page, outer, params: state.zoom === null ? outerParams : absolute(page), outerParams }
}
