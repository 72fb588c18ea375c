import { Time } from '@/app/_ui/Figures'
import type { LeaderChange } from '@/lib/contract'
import { electionsText } from '@/lib/format/leaderChangeText'
import { LeaderlessTime, LeaderMove } from './LeaderChangesList'

const plannedText = { planned: 'Yes', unplanned: 'No', unknown: 'Unknown' } as const

export function LeaderChangeFacts({ change }: { change: LeaderChange }) {
  return (
    <>
      <div className="incident-move">
        <LeaderMove change={change} />
        <span className="dim">{formatTermChange(change)}</span>
      </div>
      <dl className="incident-facts">
        <div>
          <dt>Without leader</dt>
          <dd className={change.classification === 'unplanned' ? 'tone-critical' : undefined}>
            <LeaderlessTime change={change} />
          </dd>
        </div>
        <div>
          <dt>Planned</dt>
          <dd>{change.isPresumed ? 'Possibly' : plannedText[change.classification]}</dd>
        </div>
        <div>
          <dt>Elections</dt>
          <dd>{electionsText(change)}</dd>
        </div>
      </dl>
      {change.earliestAt && !change.imported && (
        <p className="incident-none">
          This change was not observed. It happened between <Time value={change.earliestAt} /> and{' '}
          <Time value={change.at} />.
        </p>
      )}
      {change.imported && (
        <p className="incident-none">
          This change was derived from{' '}
          {change.imported.source === 'metrics' ? "the members' metrics" : 'the samples in Prometheus'}. It happened
          between <Time value={change.imported.earliestAt} as="clock" /> and <Time value={change.at} as="clock" />.{' '}
          {change.planned ? "etcd's counters suggest a handover." : 'The samples do not show whether it was planned.'}
        </p>
      )}
      {change.classification === 'unknown' && !change.imported && (
        <p className="incident-none">There is not enough evidence to distinguish a planned handover from a failure.</p>
      )}
    </>
  )
}

/** The term can advance by more than one if several elections happened between two polls. */
function formatTermChange(change: LeaderChange): string {
  if (change.imported) return 'term unknown'
  const from = BigInt(change.term) - BigInt(Math.max(1, change.elections))
  return `term ${from} to ${change.term}`
}
