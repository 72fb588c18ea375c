'use client'

import { formatDuration } from '@/app/_client/format'
import { useCluster } from '@/app/_client/queries'
import { useRange } from '@/app/_client/range'
import { Headline } from '@/app/_ui/Headline'
import { type MembersSummaryInput, prepareMembersSummary } from './prepareMembersSummary'

/** The headline is a separate component, so that frequent database size updates do not redraw the charts. */
export function MembersHeadline({
  name,
  members,
  changes,
}: { name: string } & Pick<MembersSummaryInput, 'members' | 'changes'>) {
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
    nowMs,
  })
  return (
    <Headline
      tone={tone}
      sentence={sentence}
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
