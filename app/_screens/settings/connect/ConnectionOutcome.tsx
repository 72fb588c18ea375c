import { Button } from '@/app/_ui/Button'
import { CopyButton } from '@/app/_ui/CopyButton'
import { StatusMark, type StatusTone } from '@/app/_ui/StatusMark'
import type { ConnectionInput, ConnectionResponse } from '@/lib/contract'
import { connectionStepLabels } from '@/lib/format/connectionStepLabels'
import { startCommand, summarizeConnectionTest } from './prepareConnection'

const tones: Readonly<Record<ConnectionResponse['endpoints'][number]['steps'][number]['outcome'], StatusTone>> = {
  passed: 'ok',
  failed: 'critical',
  'not-needed': 'info',
  'not-tried': 'unknown',
}

interface OutcomeProps {
  readonly result: ConnectionResponse
  /** What was tested. Null for a cluster that is already configured. */
  readonly draft?: ConnectionInput | null
  readonly onAdd?: (endpoints: readonly string[]) => void
}

/** Shows each step of a connection test, and how to fix the one that failed. */
export function ConnectionOutcome({ result, draft = null, onAdd }: OutcomeProps) {
  const { works, sentence } = summarizeConnectionTest(result)
  return (
    <div className="connect-outcome">
      <p role="status">
        <b>{sentence}</b>
      </p>
      {draft !== null && result.discovered.length > 0 && (
        <section aria-label="Other members">
          <p>
            The cluster has other members: <span className="mono">{result.discovered.join(', ')}</span>. List all of
            them, so that etcdscope can start while one is down.
          </p>
          <Button icon="plus" onClick={() => onAdd?.(result.discovered)}>
            Add them and test again
          </Button>
        </section>
      )}
      {[...result.endpoints, ...(result.prometheus ? [result.prometheus] : [])].map(({ endpoint, steps }) => (
        <section key={endpoint} aria-label={endpoint}>
          <h3 className="mono">{endpoint}</h3>
          <ol>
            {steps.map(({ step, outcome, detail, remedy }) => (
              <li key={step} data-outcome={outcome}>
                <StatusMark tone={tones[outcome]} />
                <b>{connectionStepLabels[step]}</b>
                <span>
                  {outcome === 'not-tried' ? 'skipped' : detail}
                  {remedy !== null && <small>{remedy}</small>}
                </span>
              </li>
            ))}
          </ol>
        </section>
      ))}
      {works && draft !== null && (
        <section aria-label="Settings">
          <h3>To record this cluster, stop etcdscope and start it with this command</h3>
          <pre>{startCommand(draft)}</pre>
          <CopyButton label="Copy" text={() => startCommand(draft)} />
        </section>
      )}
    </div>
  )
}
