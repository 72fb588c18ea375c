'use client'

import { useApi } from '@/app/_client/useApi'
import { Button } from '@/app/_ui/Button'
import { Time } from '@/app/_ui/Figures'
import { Panel } from '@/app/_ui/Panel'
import { queryState } from '@/app/_ui/States'
import { Status } from '@/app/_ui/StatusMark'
import type { DoctorReport } from '@/lib/contract'
import { arrangeChecks, type Finding, findingLabels } from '@/lib/format/doctor'
import { etcdctlSetup } from '@/lib/format/etcdctl'
import { Lines, Steps } from './ProcedureList'

/** The checks of `etcdscope doctor`. Each finding takes one line until it is opened. */
export function ChecksPanel({ cluster }: { cluster: string }) {
  const query = useApi('doctor', { cluster })
  const report = query.data
  return (
    <Panel
      title="Checks"
      note={report && arrangeChecks(report).counts}
      actions={
        <Button disabled={query.isFetching} onClick={() => query.refetch()}>
          Check again
        </Button>
      }
    >
      {queryState(query, { failed: 'The checks could not be run' }) ?? (report && <Results report={report} />)}
    </Panel>
  )
}

function Results({ report }: { report: DoctorReport }) {
  const { findings, unchecked, passed } = arrangeChecks(report)
  const reasons = [...unchecked.map(({ titles, reason }) => `${titles}: ${reason}`), ...report.notes]
  return (
    <div id="checks" className="maintenance checks">
      {findings.map((finding) => (
        <FindingRow key={finding.id} finding={finding} />
      ))}
      {reasons.length > 0 && (
        <details>
          <summary>
            <Status tone="unknown">What was not checked</Status>
          </summary>
          <Lines lines={reasons} />
        </details>
      )}
      {passed !== '' && (
        <Status tone="ok">
          Passed: <span className="mid">{passed}</span>
        </Status>
      )}
      <p>
        Checked at <Time value={report.at} />. Checks never notify.
      </p>
    </div>
  )
}

function FindingRow({ finding: { status, title, details, why, fix, source } }: { finding: Finding }) {
  const [first, ...others] = details
  return (
    <details>
      <summary>
        <Status tone={status === 'failed' ? 'critical' : 'warn'}>
          <span className="visually-hidden">{findingLabels[status]}: </span>
          {title}
        </Status>{' '}
        <span className="checks-measured">
          {first}
          {others.length > 0 && <span className="checks-more"> ({others.length} more)</span>}
        </span>
      </summary>
      <Lines lines={others} />
      <p>
        {why}{' '}
        <a className="link" href={source} target="_blank" rel="noreferrer">
          Source
        </a>
      </p>
      <Steps steps={fix} />
      {fix.some(({ command }) => command?.startsWith('etcdctl')) && <p>{etcdctlSetup}</p>}
    </details>
  )
}
