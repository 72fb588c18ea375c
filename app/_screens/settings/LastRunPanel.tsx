'use client'

import { Bytes, Count, Time } from '@/app/_ui/Figures'
import { Panel } from '@/app/_ui/Panel'
import { StatusMark } from '@/app/_ui/StatusMark'
import type { RetentionResponse } from '@/lib/contract'

export function LastRunPanel({ retention }: { retention: RetentionResponse }) {
  const run = retention.lastRun
  if (run === null) return null
  return (
    <Panel title="Last retention run" note="runs hourly and after the policy changes">
      {run.problem !== null && (
        <p className="retention-problem">
          <StatusMark tone="warn" /> {run.problem}
        </p>
      )}
      <dl className="kv">
        <dt>{run.endedAt === null ? 'Running since' : 'Ended'}</dt>
        <dd>
          <Time value={run.endedAt ?? run.startedAt} as="moment" />
        </dd>
        <dt>Changes removed</dt>
        <dd>
          <Count value={run.removedChanges} />
        </dd>
        <dt>Keys removed</dt>
        <dd>
          <Count value={run.removedKeys} />
        </dd>
        <dt>Freed</dt>
        <dd>
          <Bytes value={run.freedBytes} />, which the database reuses
        </dd>
      </dl>
    </Panel>
  )
}
