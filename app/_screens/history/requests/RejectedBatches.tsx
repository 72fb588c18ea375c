import { plural } from '@/app/_client/format'
import { Time } from '@/app/_ui/Figures'
import { Panel } from '@/app/_ui/Panel'
import type { Webhook } from './ConnectAuditLog'

export function RejectedBatches({ rejected }: Pick<Webhook, 'rejected'>) {
  if (rejected.length === 0) return null
  return (
    <Panel title="Rejected audit batches">
      <div className="connect-audit">
        <p>
          The API server drops a rejected batch, so its changes have no author. Counts start when this server starts.
        </p>
        {rejected.map(({ status, reason, batches, lastAt }) => (
          <p key={`${status} ${reason} ${lastAt}`}>
            <b>{plural(batches, 'batch', 'batches')}</b> with status {status}, last at <Time value={lastAt} />. {reason}
          </p>
        ))}
      </div>
    </Panel>
  )
}
