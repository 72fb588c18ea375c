'use client'

import { useState } from 'react'
import { useRange } from '@/app/_client/range'
import { useApi } from '@/app/_client/useApi'
import { useSharedSearch } from '@/app/_client/useUrlState'
import { Panel } from '@/app/_ui/Panel'
import { queryState } from '@/app/_ui/States'
import { StatusMark } from '@/app/_ui/StatusMark'
import type { TriageItem } from '@/lib/contract'
import { screenHref } from '@/lib/contract/plain'
import { revertedText } from '@/lib/format/explanation'
import { severityTone } from '@/lib/format/severity'
import { formatSpan, plural } from '@/lib/format/units'

/** Critical rows are always shown, up to the second limit. */
const MAX_ROWS = 6
const MAX_CRITICAL_ROWS = 20
const MAX_LINKS = 4

/** Polls, because a problem can begin without a change, such as when a Helm operation stays pending. */
export function useProblems(cluster: string, hasKubernetes: boolean) {
  const input = { cluster, ...useRange().params }
  const query = useApi(
    'triage',
    { ...input, kubernetes: `${hasKubernetes}` },
    { refetchInterval: ({ state }) => (state.data?.unfinished ? 1_000 : 15_000) },
  )
  // Examining Kubernetes objects can be slow or fail. Incidents and alerts must not wait for it.
  const early = useApi('triage', hasKubernetes && query.data === undefined ? { ...input, kubernetes: 'false' } : null)
  return { query, data: query.data ?? early.data }
}

/** Lists what is wrong and why, in the order of impact that the server returns. */
export function ProblemsPanel({ cluster, query, data }: { cluster: string } & ReturnType<typeof useProblems>) {
  const [showsAll, setShowsAll] = useState(false)
  const { items = [], truncated = false, unfinished = false } = data ?? {}
  if (items.length === 0 && !truncated && query.isSuccess) return null
  const shown = items.filter(
    ({ type, severity }, at) => type !== 'problem' || at < (severity === 'critical' ? MAX_CRITICAL_ROWS : MAX_ROWS),
  )
  return (
    <Panel
      title="Problems"
      flush
      actions={
        items.length > shown.length && (
          <button type="button" className="link text-xs" onClick={() => setShowsAll(!showsAll)}>
            {showsAll ? 'Show fewer' : `Show ${items.length - shown.length} more`}
          </button>
        )
      }
    >
      <ul className="problems">
        {(showsAll ? items : shown).map((item) => (
          <Row key={item.id} {...item} />
        ))}
        {(query.isPending || unfinished) && <li className="problems-note">Examining the cluster…</li>}
        {truncated && !unfinished && (
          <li className="problems-note">
            Not every object was examined. There may be more problems.{' '}
            <a className="link" href={screenHref(cluster, 'workloads', { health: 'Degraded,Progressing' })}>
              List all workloads that are not converged
            </a>
          </li>
        )}
      </ul>
      {query.isError && queryState(query, { failed: 'The problems could not be loaded' })}
    </Panel>
  )
}

function Row({ type, severity, subject, symptom, cause, related, since }: TriageItem) {
  const { nowMs } = useRange()
  const shared = useSharedSearch()
  // An incident's page chooses its own range.
  const withRange = (href: string) =>
    type === 'incident' ? href : href + (href.includes('?') ? shared.replace('?', '&') : shared)
  const link = ({ text, href }: TriageItem['subject'], at = 0) => (
    <span key={text}>
      {at > 0 && ', '}
      <a className="link" href={withRange(href)}>
        {text}
      </a>
    </span>
  )
  const links = [
    ...related.slice(0, MAX_LINKS).map(link),
    related.length > MAX_LINKS && ` and ${plural(related.length - MAX_LINKS, 'other')}`,
  ]
  return (
    <li>
      <StatusMark tone={severityTone[severity]} />
      <div>
        <a href={withRange(subject.href)}>
          <b>{subject.text}</b>
        </a>
        <p className="mid line-clamp-2" title={symptom}>
          {symptom}
        </p>
        {type === 'problem' && related.length > 0 && <small>Also affected: {links}</small>}
      </div>
      <p className="problems-cause">
        {type === 'alerts' ? links : cause === null && 'No cause was found.'}
        {cause && <Cause {...cause} href={withRange(cause.href)} />}
        {cause?.nextStep && <small>Next step: {cause.nextStep}</small>}
      </p>
      <time dateTime={since}>{formatSpan(Math.max(0, nowMs - Date.parse(since)))} ago</time>
    </li>
  )
}

/** A change comes first. Its object and author have their own line, so that a long change cannot hide them. */
function Cause({ text, href, confirmed, step }: NonNullable<TriageItem['cause']>) {
  const label = confirmed ? 'Root cause' : 'Possibly related'
  const object = step && (
    <a className="link" href={href}>
      {step.object}
    </a>
  )
  if (!step?.isChange) {
    return (
      <span className="line-clamp-3" title={text}>
        {label}: {object} {step?.summary ?? text}
      </span>
    )
  }
  return (
    <>
      <span className="line-clamp-2" title={text}>
        {label}: {step.summary}
      </span>
      {object}
      {step.author !== null && `, by ${step.author}`}
      {step.reverted && ` (${revertedText})`}
    </>
  )
}
