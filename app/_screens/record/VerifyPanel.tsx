'use client'

import { useState } from 'react'
import { useRange } from '@/app/_client/range'
import { emptyTimeField } from '@/app/_client/timeField'
import { useApi } from '@/app/_client/useApi'
import { useSharedSearch } from '@/app/_client/useUrlState'
import { Button } from '@/app/_ui/Button'
import { CopyButton } from '@/app/_ui/CopyButton'
import { Count, Duration, Time } from '@/app/_ui/Figures'
import { Panel } from '@/app/_ui/Panel'
import { SaveButton } from '@/app/_ui/SaveButton'
import { Select } from '@/app/_ui/Select'
import { FailedState } from '@/app/_ui/States'
import { StatusMark } from '@/app/_ui/StatusMark'
import { TimeInput } from '@/app/_ui/TimeInput'
import type { VerifyResponse } from '@/lib/contract'
import { objectHref, repairedText } from '@/lib/contract/plain'
import { isHeadHash, verifyOutcome } from './prepareRecord'
import { useVerification, type Verification } from './useVerification'
import {
  describeRangeCoverage,
  isRangeComplete,
  startOfSpan,
  type VerifySpan,
  verifyReportText,
  verifySpans,
} from './verifyReport'

/** Verifies the hash chain and the coverage. It reads the whole history, so it runs only on request. */
export function VerifyPanel({ cluster }: { cluster: string }) {
  const check = useVerification(cluster)
  const { nowMs } = useRange()
  const [span, setSpan] = useState<VerifySpan>('all')
  const [typed, setTyped] = useState(emptyTimeField)
  const start = span === 'from' ? new Date(typed.ms) : startOfSpan(span, nowMs)
  const from = start === null ? 'start' : Number.isNaN(start.getTime()) ? '' : start.toISOString()
  const [head, setHead] = useState('')
  const expectedHead = head.trim()
  const isInvalid = expectedHead !== '' && !isHeadHash(expectedHead)
  return (
    <Panel title="Verification" note="recomputes the hash chain over every stored change">
      <form
        className="proof-ask"
        onSubmit={(event) => {
          event.preventDefault()
          if (!isInvalid) check.start({ head: expectedHead, from })
        }}
      >
        <div className="proof-since">
          <span>Check for gaps</span>
          <Select label="Start of the check" value={span} options={verifySpans} onChange={setSpan} />
          {span === 'from' && <TimeInput label="Start time" hasSeconds={false} value={typed} onChange={setTyped} />}
        </div>
        <label className="proof-head">
          <span>Previous head hash (optional)</span>
          <span className="field">
            <input
              value={head}
              onChange={(event) => setHead(event.target.value)}
              placeholder="64 hexadecimal digits"
              spellCheck={false}
              autoComplete="off"
              aria-invalid={isInvalid}
              aria-describedby={isInvalid ? 'proof-head-problem' : undefined}
            />
          </span>
          {isInvalid && (
            <small id="proof-head-problem" className="proof-problem">
              A head has 64 hexadecimal digits; this has {expectedHead.length} characters.
            </small>
          )}
        </label>
        {check.state === 'running' ? (
          <Button onClick={check.cancel}>Cancel</Button>
        ) : (
          <Button type="submit" tone="ink" icon="check" disabled={isInvalid || (span === 'from' && from === '')}>
            Verify
          </Button>
        )}
      </form>
      <Outcome cluster={cluster} check={check} />
    </Panel>
  )
}

function Running({ cluster, elapsedMs }: { cluster: string; elapsedMs: number }) {
  const percent = useApi('progress', { cluster, task: 'verify' }, { gcTime: 0 }).data?.percent ?? null
  return (
    <p className="proof-outcome" role="status">
      <StatusMark tone="progress" /> Reading every change, for <Duration ms={elapsedMs} /> so far.{' '}
      {percent !== null && `About ${percent}% is done. `}You can keep using other pages.
    </p>
  )
}

function Outcome({ cluster, check }: { cluster: string; check: Verification }) {
  if (check.state === 'running') return <Running cluster={cluster} elapsedMs={check.elapsedMs} />
  if (check.state === 'failed') return <FailedState title="Verification failed to run" error={check.error} />
  if (check.state !== 'done') return null
  return <VerifyResult cluster={cluster} result={check.result} head={check.head} />
}

function VerifyResult({ cluster, result, head }: { cluster: string; result: VerifyResponse; head: string }) {
  const shared = useSharedSearch()
  const { tone, sentence } = verifyOutcome(result, head !== '')
  const { range } = result
  const name = `${cluster}-record-${result.checkedAt.slice(0, 10)}`
  const key = result.firstBad?.key
  return (
    <>
      <p className="print-only">
        Record of {cluster}, checked {result.checkedAt}
      </p>
      <p className="proof-outcome" role="status">
        <StatusMark tone={tone} /> <b>{sentence}</b>
        {key !== undefined && (
          <a className="link" href={objectHref(cluster, { key }, {}, shared)}>
            Open the key
          </a>
        )}
      </p>
      {range !== undefined && (
        <div className="proof-outcome">
          <StatusMark tone={isRangeComplete(range) ? 'ok' : 'warn'} /> <b>{describeRangeCoverage(range)}</b>
          <span className="mid">
            <Time value={range.from} as="moment" /> to <Time value={range.to} as="moment" />
          </span>
          {range.missing.map((one) => (
            <small key={one.from} className="proof-missing">
              <Time value={one.from} /> to <Time value={one.to} />: {one.reason}
            </small>
          ))}
          {range.thinned.length > 0 && (
            <small className="proof-missing">
              Pruned by retention: {range.thinned.map(({ class: what }) => what).join(', ')}
            </small>
          )}
        </div>
      )}
      <p className="proof-files">
        <SaveButton name={`${name}.txt`} tone="ink" content={() => verifyReportText(result, cluster, head)}>
          Download report
        </SaveButton>
        <SaveButton name={`${name}.json`} content={() => JSON.stringify({ cluster, ...result }, null, 2)}>
          As JSON
        </SaveButton>
        <Button icon="print" onClick={() => window.print()}>
          Print
        </Button>
      </p>
      <dl className="kv">
        <dt>Head</dt>
        <dd className="proof-value">
          <code>{result.chain.head}</code>
          <CopyButton label="Copy" text={() => result.chain.head} />
        </dd>
        <dt>Links</dt>
        <dd>
          <Count value={result.chain.links} />
        </dd>
        {result.repairs !== undefined && (
          <>
            <dt>Repaired</dt>
            <dd>
              {result.repairs.map((repair) => (
                <div key={`${repair.epoch} ${repair.fromRevision}`}>Revisions {repairedText(repair)}.</div>
              ))}
            </dd>
          </>
        )}
        {result.firstBad === null && result.notChecked && (
          <>
            <dt>Not checked</dt>
            <dd>{result.notChecked}</dd>
          </>
        )}
        <dt>Took</dt>
        <dd>
          <Duration ms={result.tookMs} />
        </dd>
      </dl>
      <p className="mid">
        Keep the head hash in another place. It proves later that nothing up to here was changed or removed. The command{' '}
        <code>etcdscope verify</code> compares the newest state with etcd&apos;s own as well.
      </p>
    </>
  )
}
