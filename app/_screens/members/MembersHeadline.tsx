'use client'

import { formatDuration } from '@/app/_client/format'
import { useCluster } from '@/app/_client/queries'
import { useRange } from '@/app/_client/range'
import { Button } from '@/app/_ui/Button'
import { Headline } from '@/app/_ui/Headline'
import { type MembersSummaryInput, prepareMembersSummary } from './prepareMembersSummary'

/** The headline is a separate component, so that frequent database size updates do not redraw the charts. */
export function MembersHeadline({
  name,
  members,
  changes,
  since,
}: { name: string } & Pick<MembersSummaryInput, 'members' | 'changes' | 'since'>) {
  const { span, following, nowMs } = useRange()
  const cluster = useCluster(name).data
  if (cluster === undefined) return null
  const rangeLabel = formatDuration(span.toMs - span.fromMs)
  const { tone, sentence, leader, notes } = prepareMembersSummary({
    cluster,
    members,
    changes,
    rangeLabel,
    following,
    since,
    nowMs,
  })
  return (
    <Headline
      tone={tone}
      sentence={sentence}
      actions={
        <Button onClick={() => document.getElementById('checks')?.scrollIntoView({ block: 'center' })}>
          What to do
        </Button>
      }
      reasons={
        <>
          {leader !== null && (
            <>
              Leader <span className="mono">{leader.name}</span> {leader.text}.{' '}
            </>
          )}
          {notes.map((note) => `${note}. `)}
        </>
      }
    />
  )
}
