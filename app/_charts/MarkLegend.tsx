'use client'

import { useUrlList } from '../_client/useUrlState'
import { MarkTag } from '../_ui/MarkTag'
import { useChartScope } from './ChartScope'
import { byPriority, markKinds } from './prepareMarks'

/** Returns the markers of the scope. Compactions are routine, so only charts of storage show them. */
export function useMarks(isStorage = false) {
  const [hidden, setHidden] = useUrlList('hide')
  const all = useChartScope().marks.filter(({ kind }) => isStorage || kind !== 'compaction')
  return { all, shown: all.filter(({ kind }) => !hidden.includes(kind)), hidden, setHidden }
}

/** Names the kinds of markers in the range. Clicking one hides it on all charts. */
export function MarkLegend({ isStorage }: { isStorage?: boolean | undefined }) {
  const { all, hidden, setHidden } = useMarks(isStorage)
  if (all.length === 0) return null
  return (
    <span className="legend mark-legend">
      {[...new Set(all.sort(byPriority).map(({ kind }) => kind))].map((kind) => {
        const isHidden = hidden.includes(kind)
        return (
          <button
            key={kind}
            type="button"
            aria-pressed={!isHidden}
            title={isHidden ? 'Show these markers' : 'Hide these markers'}
            onClick={() => setHidden(isHidden ? hidden.filter((one) => one !== kind) : [...hidden, kind])}
          >
            <MarkTag kind={kind} />
            {markKinds[kind]}
          </button>
        )
      })}
    </span>
  )
}
