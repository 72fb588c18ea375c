'use client'

import { memo, useMemo } from 'react'
import { ChartScope, useChartScope } from '@/app/_charts/ChartScope'
import { Lanes } from '@/app/_charts/Lanes'
import { MarkLegend } from '@/app/_charts/MarkLegend'
import { type ChartMark, termOfMark } from '@/app/_charts/prepareMarks'
import { stepForSpan } from '@/app/_charts/prepareSeries'
import { Tracks } from '@/app/_charts/Tracks'
import { formatTimestamp } from '@/app/_client/format'
import { useMemberStates } from '@/app/_client/queries'
import { useRange } from '@/app/_client/range'
import { useDenialReason } from '@/app/_client/session'
import { LinkButton } from '@/app/_ui/Button'
import { Panel } from '@/app/_ui/Panel'
import { queryState } from '@/app/_ui/States'
import type { LeaderChange } from '@/lib/contract'
import { leaderChangeId, leaderChurnRule, ruleHref } from '@/lib/contract/plain'
import { ChangeTracks, useReadingNote } from './ChangeTracks'
import type { NamedMember } from './memberNames'
import { unobservedStates, withLeaderless } from './prepareStates'
import { useUnobservedGaps } from './useUnobservedGaps'

export interface LeaderPanelProps {
  readonly cluster: string
  readonly members: readonly NamedMember[]
  /** The leader changes in the page's time range. */
  readonly changes: readonly LeaderChange[]
  readonly selected: LeaderChange | null
  readonly onSelect: (term: string) => void
  /** Charts the metrics that can explain the selected change below the lanes. */
  readonly withMetrics?: boolean
}

/** The ID of a leader change's chart mark is this prefix followed by its `leaderChangeId`. */
const LEADER_MARK_PREFIX = 'leader-'

/**
 * Shows member roles over time. The component is memoized, so that polling the members does not redraw it.
 */
export const LeaderPanel = memo(function LeaderPanel(props: LeaderPanelProps) {
  const { cluster, members, changes, selected, onSelect, withMetrics = false } = props
  const { params, span, following, nowMs } = useRange()
  const mayAlert = useDenialReason('createAlertRule') === null
  const { marks } = useChartScope()
  const states = useMemberStates(cluster, params, stepForSpan(span.toMs - span.fromMs))
  const present = useMemo(() => members.map((member) => member.id), [members])
  // A member that was removed since then still had its role in a past range.
  const order = useMemo(
    () => (following ? present : [...new Set([...present, ...(states.data ?? []).map(({ memberId }) => memberId)])]),
    [following, present, states.data],
  )
  const gaps = useUnobservedGaps(cluster, states)
  const shown = useMemo(
    () => [...withLeaderless(states.data ?? [], changes), ...unobservedStates(states.data ?? [], present)],
    [states.data, changes, present],
  )
  const readingNote = useReadingNote(selected)
  const roles = following ? 'roles now' : `roles at ${formatTimestamp(Math.min(span.toMs, nowMs), nowMs)}`
  const open = (mark: ChartMark) => {
    const term = termOfMark(mark)
    if (term !== null) onSelect(term)
  }
  const fallback = queryState(states, { failed: 'Member states could not be loaded' })
  return (
    <Panel
      title="Leader"
      note={withMetrics ? `${roles}, metrics ${readingNote}` : roles}
      actions={
        mayAlert && (
          <LinkButton icon="alerts" href={ruleHref(cluster, leaderChurnRule)}>
            Alert on this
          </LinkButton>
        )
      }
      className="leader-panel"
    >
      <div className="mb-2 flex flex-wrap justify-between gap-x-6 gap-y-1">
        <LaneLegend />
        <MarkLegend />
      </div>
      <Tracks>
        <ChartScope cluster={cluster} marks={marks} gaps={gaps}>
          {fallback ?? (
            <Lanes
              label="Role of each member over time"
              states={shown}
              order={order}
              markTitle="Term"
              markCaption={(mark) =>
                changes.some(({ term }) => term === termOfMark(mark)) ? `term ${termOfMark(mark)}` : ''
              }
              onOpenMark={open}
              selectedMarkId={selected === null ? null : `${LEADER_MARK_PREFIX}${leaderChangeId(selected)}`}
            />
          )}
        </ChartScope>
        {withMetrics && selected !== null && <ChangeTracks cluster={cluster} members={members} change={selected} />}
      </Tracks>
    </Panel>
  )
})

const laneLabels = {
  leader: 'leader',
  follower: 'follower',
  down: 'down',
  'no-leader': 'no leader',
  'leaderless-bound': 'no leader (upper bound)',
}

function LaneLegend() {
  return (
    <span className="legend lane-key">
      {Object.entries(laneLabels).map(([state, label]) => (
        <span key={state}>
          <i data-state={state} />
          {label}
        </span>
      ))}
    </span>
  )
}
