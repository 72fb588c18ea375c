import type { TimeSpan } from '@/lib/core/time/timeSpan'
import type { ChartGap } from '../_charts/prepareSeries'

/** Shows how much of a span is recorded. Gaps are hatched. */
export function CoverageBar({ span, gaps, label }: { span: TimeSpan; gaps: readonly ChartGap[]; label: string }) {
  const length = Math.max(1, span.toMs - span.fromMs)
  return (
    <div className="coverage" role="img" aria-label={label} title={label}>
      {gaps.map((gap) => {
        const from = Math.max(0, (gap.fromMs - span.fromMs) / length)
        const to = Math.min(1, (gap.toMs - span.fromMs) / length)
        return to <= from ? null : (
          <i
            data-kind={gap.kind}
            key={gap.fromMs}
            title={gap.reason}
            style={{ left: `${from * 100}%`, width: `${(to - from) * 100}%` }}
          />
        )
      })}
    </div>
  )
}
