import { useState } from 'react'
import { Button } from '@/app/_ui/Button'
import { StatusMark, type StatusTone } from '@/app/_ui/StatusMark'
import { WithCode } from '@/app/_ui/WithCode'
import type { ConnectionInput, ConnectionResponse } from '@/lib/contract'
import { connectionStepLabels } from '@/lib/format/connectionStepLabels'
import { summarizeConnectionTest } from './prepareConnection'
import { type EditedConnection, RecordForm } from './RecordForm'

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
  readonly edited?: EditedConnection | null
  readonly onAdd?: (endpoints: readonly string[]) => void
  readonly onLimit?: (prefixes: readonly string[]) => void
}

/** Shows the result of a connection test, and how to fix a step that failed. */
export function ConnectionOutcome({ result, draft = null, edited = null, onAdd, onLimit }: OutcomeProps) {
  const [showsAll, setShowsAll] = useState(false)
  const { works, sentence } = summarizeConnectionTest(result)
  const readable = result.endpoints
    .flatMap(({ steps }) => steps)
    .find((step) => step.readablePrefixes)?.readablePrefixes
  return (
    <div className="connect-outcome">
      <p role="status">
        <b>{sentence}</b>
      </p>
      {!showsAll && (
        <div>
          <Button onClick={() => setShowsAll(true)}>Show all steps</Button>
        </div>
      )}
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
      {draft !== null && readable !== undefined && (
        <section aria-label="Readable prefixes">
          <p>
            This user may read the keys under <span className="mono">{readable.join(', ')}</span>.
          </p>
          <Button icon="check" onClick={() => onLimit?.(readable)}>
            Test with only these prefixes
          </Button>
        </section>
      )}
      {[...result.endpoints, ...(result.prometheus ? [result.prometheus] : [])]
        .map(({ endpoint, steps }) => ({
          endpoint,
          steps: steps.filter(({ outcome, remedy }) => outcome === 'failed' || remedy !== null || showsAll),
        }))
        .filter(({ steps }) => steps.length > 0)
        .map(({ endpoint, steps }) => (
          <section key={endpoint} aria-label={endpoint}>
            <h3 className="mono">{endpoint}</h3>
            <ol>
              {steps.map(({ step, outcome, detail, remedy }) => (
                <li key={step} data-outcome={outcome}>
                  <StatusMark tone={tones[outcome]} />
                  <b>{connectionStepLabels[step]}</b>
                  <span>
                    {outcome === 'not-tried' ? 'skipped' : detail}
                    {remedy !== null && (
                      <small>
                        <WithCode text={remedy} />
                      </small>
                    )}
                  </span>
                </li>
              ))}
            </ol>
          </section>
        ))}
      {works && draft !== null && <RecordForm draft={draft} edited={edited} />}
    </div>
  )
}
