import type { LeaderChange } from '@/lib/contract'
import { estimatedMark } from '@/lib/format/estimatedTime'
import { unobservedElectionText } from '@/lib/format/leaderChangeText'
import { exactTimestamp } from '../_client/format'
import { Time } from './Figures'

interface LeaderChangeTimeProps {
  readonly change: Pick<LeaderChange, 'at' | 'earliestAt'>
  readonly nowMs?: number
}

/** Shows the time of a leader change, marked with ≈ if it is only the end of an interval. */
export function LeaderChangeTime({ change, ...rest }: LeaderChangeTimeProps) {
  const time = <Time value={change.at} {...rest} />
  if (change.earliestAt === undefined) return time
  return (
    <span title={unobservedElectionText(change, exactTimestamp)}>
      <span className="dim" role="img" aria-label="at or before">
        {estimatedMark}
      </span>
      {time}
    </span>
  )
}
