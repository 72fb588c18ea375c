import { leaderChangeLabel, leaderlessText, termText } from '@/app/_charts/leaderChangeLabels'
import { gapLabel } from '@/app/_charts/Overlays'
import { serverNowMs } from '@/app/_client/serverClock'
import { LeaderChangeTime } from '@/app/_ui/LeaderChangeTime'
import { MarkTag } from '@/app/_ui/MarkTag'
import { leaderChangeId } from '@/lib/contract/plain'
import { isOfNewKeys } from '@/lib/format/changeEntries'
import { leaderMoveText } from '@/lib/format/leaderMove'
import { RewritesNote, SeriesNote } from './GroupParts'
import { OperationNote } from './OperationParts'
import type { LogRow } from './prepareRows'

/** A full-width row between changes that shows a leader change, a gap or a note. */
export function SpanningRow({ row, membersHref }: { row: LogRow; membersHref: (term: string) => string }) {
  if (row.kind === 'leader') {
    const { leader } = row
    return (
      <span className="log-between">
        <MarkTag kind={leaderChangeLabel(leader).mark} />
        <b>
          {leaderChangeLabel(leader).title}, <LeaderChangeTime change={leader} />
        </b>
        <span className="mid">
          <span className="mono">{leaderMoveText(leader)}</span>, {termText(leader)}, {leaderlessText(leader)}
        </span>
        <a className="link" href={membersHref(leaderChangeId(leader))}>
          Open leader change
        </a>
      </span>
    )
  }
  if (row.kind === 'gap') {
    return (
      <span className="log-gap" data-kind={row.gap.kind ?? 'missing'}>
        <span>{gapLabel(row.gap, serverNowMs())}</span>
      </span>
    )
  }
  return textRowOf(row)
}

/** The content of a heading or a note, or null for any other row. */
export function textRowOf(row: LogRow) {
  if (row.kind === 'heading') return <span className="log-heading">{row.text}</span>
  if (row.kind !== 'note') return null
  if (isOfNewKeys(row.entry)) return <SeriesNote entry={row.entry} />
  return row.entry.kind === 'operation' ? <OperationNote entry={row.entry} /> : <RewritesNote entry={row.entry} />
}
