'use client'

import { leaderChangeLabel, termText } from '@/app/_charts/leaderChangeLabels'
import { formatClock } from '@/app/_client/format'
import { useRange } from '@/app/_client/range'
import { LinkButton } from '@/app/_ui/Button'
import { LeaderChangeTime } from '@/app/_ui/LeaderChangeTime'
import { MarkTag } from '@/app/_ui/MarkTag'
import { SidePanel } from '@/app/_ui/SidePanel'
import { FailedState, LoadingState, UnknownState } from '@/app/_ui/States'
import type { LeaderChange } from '@/lib/contract'
import { leaderChangeHref, leaderChangeId, screenHref } from '@/lib/contract/plain'
import { BusiestSections } from './BusiestSections'
import { Causes } from './Causes'
import { ComparisonSection } from './ComparisonSection'
import { LeaderChangeFacts } from './LeaderChangeFacts'
import { NearbySection } from './NearbySection'
import { comparisonWindows } from './prepareComparison'
import type { SelectedChange } from './useSelectedChange'

export interface LeaderChangePanelProps {
  readonly cluster: string
  readonly selected: SelectedChange
  readonly onClose: () => void
}

/** Shows one leader change with its likely causes and the activity in the two minutes around it. */
export function LeaderChangePanel({ cluster, selected, onClose }: LeaderChangePanelProps) {
  const { change } = selected
  if (change === null) {
    return (
      <SidePanel label="Leader change" title={`Term ${selected.term ?? ''}`} onClose={onClose}>
        {selected.missing ? (
          <UnknownState title={`No leader change to term ${selected.term ?? ''}`}>
            No such change was recorded for this cluster.
          </UnknownState>
        ) : selected.error !== null ? (
          <FailedState title="Leader changes could not be loaded" error={selected.error} />
        ) : (
          <LoadingState />
        )}
      </SidePanel>
    )
  }
  return <Incident cluster={cluster} change={change} onClose={onClose} />
}

function Incident({ cluster, change, onClose }: { cluster: string; change: LeaderChange; onClose: () => void }) {
  const { nowMs } = useRange()
  const { around } = comparisonWindows(change)
  const { title, mark } = leaderChangeLabel(change)
  const range = `${new Date(around.fromMs).toISOString()}..${new Date(around.toMs).toISOString()}`
  return (
    <SidePanel
      key={leaderChangeId(change)}
      label={`${title}, ${termText(change)}`}
      title={
        <span className="incident-title">
          <MarkTag kind={mark} />
          <span>
            {title}, <LeaderChangeTime change={change} nowMs={nowMs} />
          </span>
        </span>
      }
      onClose={onClose}
      foot={
        <>
          <LinkButton href={leaderChangeHref(cluster, leaderChangeId(change))}>Open leader change</LinkButton>
          <LinkButton href={screenHref(cluster, 'history', { range })}>
            All changes, {formatClock(around.fromMs)} to {formatClock(around.toMs)}
          </LinkButton>
        </>
      }
    >
      <div ref={scrollIntoViewIfStacked}>
        <LeaderChangeFacts change={change} />
      </div>
      <h3>Likely causes</h3>
      <Causes causes={change.causes} />
      <ComparisonSection cluster={cluster} change={change} />
      <BusiestSections cluster={cluster} around={around} />
      <NearbySection cluster={cluster} change={change} />
    </SidePanel>
  )
}

/** At these widths the panel is below the list. Scrolling only to its first facts keeps the list in view. */
function scrollIntoViewIfStacked(facts: HTMLElement | null) {
  if (window.matchMedia('(min-width: 640px) and (max-width: 1099px)').matches)
    facts?.scrollIntoView({ block: 'nearest' })
}
