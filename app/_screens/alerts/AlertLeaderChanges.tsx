'use client'

import { useState } from 'react'
import { classificationCounts, leaderChangeLabel, leaderlessText } from '@/app/_charts/leaderChangeLabels'
import { formatTimestamp } from '@/app/_client/format'
import { useLeaderChanges } from '@/app/_client/queries'
import { useRange } from '@/app/_client/range'
import { Button } from '@/app/_ui/Button'
import { LeaderChangeTime } from '@/app/_ui/LeaderChangeTime'
import { Panel } from '@/app/_ui/Panel'
import { queryState } from '@/app/_ui/States'
import { StatusMark } from '@/app/_ui/StatusMark'
import type { Alert } from '@/lib/contract'
import { leaderChangeHref, leaderChangeId } from '@/lib/contract/plain'
import { leaderMoveText } from '@/lib/format/leaderMove'
import { labelledCause } from '../members/leaderChanges/Causes'

const SHOWN = 8

/** Lists the leader changes that triggered the alert or happened while it was active. Planned changes come last. */
export function AlertLeaderChanges({ alert, windowMs }: { alert: Alert; windowMs: number }) {
  const { nowMs } = useRange()
  const [showsAll, setShowsAll] = useState(false)
  const fromMs = Date.parse(alert.activeAt) - windowMs
  const query = useLeaderChanges(alert.cluster, { from: String(fromMs), to: alert.endsAt ?? 'now' })
  const changes = (query.data ?? []).toSorted((a, b) => Number(a.planned) - Number(b.planned))
  const shown = showsAll ? changes : changes.slice(0, SHOWN)
  return (
    <Panel
      title="Leader changes"
      note={`${classificationCounts(changes).join(', ')} since ${formatTimestamp(fromMs, nowMs)}`}
      foot={
        shown.length < changes.length ? (
          <Button onClick={() => setShowsAll(true)}>Show all {changes.length}</Button>
        ) : undefined
      }
      flush
    >
      {queryState(query, {
        failed: 'Leader changes could not be loaded',
        isEmpty: changes.length === 0,
        empty: { title: 'No leader change was recorded in this period' },
      }) ?? (
        <ul className="alert-list">
          {shown.map((change) => (
            <li key={`${change.at} ${change.term}`}>
              <StatusMark tone={leaderChangeLabel(change).tone} />
              <div>
                <div className="alert-head">
                  <b>
                    <a className="link" href={leaderChangeHref(alert.cluster, leaderChangeId(change))}>
                      {leaderMoveText(change)}. {labelledCause(change.causes[0])}
                    </a>
                  </b>
                  <LeaderChangeTime change={change} nowMs={nowMs} />
                </div>
                <p className="alert-summary">{change.causes[0]?.evidence}</p>
                <small>
                  {leaderChangeLabel(change).title}, {leaderlessText(change)}
                </small>
              </div>
            </li>
          ))}
        </ul>
      )}
    </Panel>
  )
}
