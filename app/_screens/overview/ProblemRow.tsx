'use client'

import { useState } from 'react'
import { useRange } from '@/app/_client/range'
import { useSharedSearch } from '@/app/_client/useUrlState'
import { StatusMark } from '@/app/_ui/StatusMark'
import { WithCode } from '@/app/_ui/WithCode'
import type { TriageItem } from '@/lib/contract'
import { recoveryHref } from '@/lib/contract/plain'
import { noKnownCauseText, revertedText } from '@/lib/format/explanation'
import { likelyCauseLabel, unexplainedLabel } from '@/lib/format/incident'
import { factsHeading } from '@/lib/format/incidentFacts'
import { faultText, lastingFaults } from '@/lib/format/incidentFaults'
import { severityTone } from '@/lib/format/severity'
import { formatSpan, plural } from '@/lib/format/units'
import { FaultList } from '../incidents/FaultList'

interface Props {
  readonly cluster: string
  readonly item: TriageItem
}

type Cause = NonNullable<TriageItem['cause']>

const MAX_LINKS = 4

const withoutCause: Partial<Record<TriageItem['type'], string>> = {
  incident: 'The cause is unknown.',
  problem: noKnownCauseText,
}

/** Shows a problem in two lines: what is wrong, and why. Its evidence and next step open below them. */
export function ProblemRow({ cluster, item }: Props) {
  const { type, severity, subject, title = subject.text, symptom, cause, related, since } = item
  const { nowMs } = useRange()
  const [isOpen, setOpen] = useState(false)
  const withRange = useWithRange(item)
  const faults = lastingFaults(item.faults).map(faultText).join('. ')
  const others = type === 'alert' || related.length === 0 ? '' : ` and ${plural(related.length, 'other')}`
  return (
    <li>
      <StatusMark tone={severityTone[severity]} />
      <div className="problem-lines">
        <p className="problem-line" data-faults={faults !== ''}>
          <span className="problem-kept">
            <a href={withRange(subject.href)}>
              <b>{title}</b>
            </a>
            {others}
          </span>{' '}
          <span title={symptom}>{faults === '' ? symptom : `· ${faults}.`}</span>
        </p>
        <p className="problem-line problems-cause">
          {cause ? <CauseLine {...cause} href={withRange(cause.href)} /> : withoutCause[type]}
          {type === 'alert' && related.length > 0 && (
            <span>
              Incident: <Related item={item} />
            </span>
          )}
        </p>
      </div>
      <div className="problem-side">
        {item.needsRecovery && (
          <a className="link" href={recoveryHref(cluster)}>
            Open the recovery plan
          </a>
        )}
        {item.incident && (
          <a className="link" href={item.incident.href} title={item.incident.text}>
            Incident
          </a>
        )}
        <time dateTime={since}>{formatSpan(Math.max(0, nowMs - Date.parse(since)))} ago</time>
        <button type="button" className="link" aria-expanded={isOpen} onClick={() => setOpen(!isOpen)}>
          {cause?.nextStep ? 'What to do' : 'Details'}
        </button>
      </div>
      {isOpen && <Details item={item} />}
    </li>
  )
}

/** The page of an incident or an alert chooses its own range. */
function useWithRange({ type }: TriageItem) {
  const shared = useSharedSearch()
  return (href: string) => (type !== 'problem' ? href : href + (href.includes('?') ? shared.replace('?', '&') : shared))
}

function Related({ item }: { item: TriageItem }) {
  const withRange = useWithRange(item)
  const { related } = item
  return (
    <>
      {related.slice(0, MAX_LINKS).map(({ text, href }, index) => (
        <span key={text}>
          {index > 0 && ', '}
          <a className="link" href={withRange(href)}>
            {text}
          </a>
        </span>
      ))}
      {related.length > MAX_LINKS && ` and ${plural(related.length - MAX_LINKS, 'other')}`}
    </>
  )
}

/** Only the cause of a Kubernetes problem has a step. */
const labelOf = ({ step, confirmed }: Cause) =>
  step === undefined ? likelyCauseLabel : confirmed ? 'Root cause' : 'Possibly related'

/** An edit comes first. Only its summary is cut, so that a long change cannot hide its object and author. */
function CauseLine(cause: Cause) {
  const { text, href, step } = cause
  if (step === undefined)
    return (
      <span title={text}>
        {labelOf(cause)}: <WithCode text={text} />
      </span>
    )
  const object = (
    <a className="link" href={href}>
      {step.object}
    </a>
  )
  const author = `${step.author === null ? '' : `, by ${step.author}`}${step.reverted ? ` (${revertedText})` : ''}`
  if (step.op !== 'update')
    return (
      <span title={text}>
        {labelOf(cause)}: {object} {step.summary}
        {step.isChange && author}
      </span>
    )
  return (
    <>
      <span title={text}>
        {labelOf(cause)}: {step.summary}
      </span>{' '}
      <span className="problem-kept">
        in {object}
        {author}
      </span>
    </>
  )
}

function Details({ item }: { item: TriageItem }) {
  const { type, subject, symptom, facts = [], omittedFacts, faults, cause, related } = item
  return (
    <div className="problem-details">
      {cause?.nextStep && (
        <p>
          <b>Next step:</b> <WithCode text={cause.nextStep} />
        </p>
      )}
      <p>{symptom}</p>
      {faults && <FaultList faults={faults} />}
      {facts.length > 0 && !faults && (
        <p>
          {factsHeading}: {facts.map(({ text }) => text).join(' ')}{' '}
          {omittedFacts && (
            <a className="link" href={subject.href}>
              {plural(omittedFacts, 'more fact')}
            </a>
          )}
        </p>
      )}
      {cause && (
        <p>
          {labelOf(cause)}: <WithCode text={cause.text} />
        </p>
      )}
      {cause?.unexplained && !faults && (
        <p>
          {unexplainedLabel}: {cause.unexplained}
        </p>
      )}
      {type !== 'alert' && related.length > 0 && (
        <p>
          Also affected: <Related item={item} />
        </p>
      )}
    </div>
  )
}
