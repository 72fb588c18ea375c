'use client'

import { formatTimestamp } from '@/app/_client/format'
import { useRange } from '@/app/_client/range'
import { LinkButton } from '@/app/_ui/Button'
import { Time } from '@/app/_ui/Figures'
import { Headline } from '@/app/_ui/Headline'
import { Panel } from '@/app/_ui/Panel'
import type { IncidentDetail, ProblemDetail } from '@/lib/contract'
import { objectHref, screenHref, workloadHref } from '@/lib/contract/plain'
import { objectName, shownSteps } from '@/lib/format/explanation'
import { incidentDuration } from '@/lib/format/incident'
import { fixHeading, noFixText, withoutSubject } from '@/lib/format/problem'
import { severityTone } from '@/lib/format/severity'
import { AsOfPanel } from '../AsOfPanel'
import { NoCauseRows, StepRow } from '../explanation/CausePanel'
import { RemedyRow } from '../explanation/RemedyRow'
import { IncidentNotes } from './IncidentNotes'
import { IncidentStanding } from './IncidentStanding'
import { ProblemReplicas } from './ProblemReplicas'
import { ReportMenu } from './ReportMenu'
import { useRangeAround } from './useRangeAround'
import './incidents.css'

interface Props {
  readonly cluster: string
  readonly problem: ProblemDetail
}

/** Shows what a postmortem of a Kubernetes incident needs: its cause, objects, replicas, timeline and fix. */
export function ProblemIncident({ cluster, incident, problem }: Props & { readonly incident: IncidentDetail }) {
  const { nowMs } = useRange()
  useRangeAround(incident)
  const start = formatTimestamp(Date.parse(incident.from), nowMs)
  const end = incident.to === null ? '' : `, until ${formatTimestamp(Date.parse(incident.to), nowMs)}`
  return (
    <div className="stack">
      <Headline
        tone={severityTone[incident.severity]}
        sentence={incident.title}
        reasons={`Started ${start}, ${incident.to === null ? '' : 'lasted '}${incidentDuration(incident, nowMs)}${end}.`}
        actions={
          <>
            <ReportMenu of={{ cluster, incident: incident.id }} />
            <LinkButton href={screenHref(cluster, 'incidents')}>All incidents</LinkButton>
          </>
        }
      />
      <IncidentStanding cluster={cluster} incident={incident} />
      <div className="incident-diagnosis">
        <Cause cluster={cluster} problem={problem} isOpen={incident.to === null} />
        <Objects cluster={cluster} problem={problem} />
      </div>
      <ProblemReplicas cluster={cluster} problem={problem} />
      <Panel title="Timeline">
        <ol className="problem-timeline">
          {problem.timeline.map(({ at, text, href }) => (
            <li key={at + text}>
              <Time value={at} nowMs={nowMs} />
              {href === undefined ? (
                <span>{text}</span>
              ) : (
                <a className="link" href={href}>
                  {text}
                </a>
              )}
            </li>
          ))}
        </ol>
      </Panel>
      <AsOfPanel
        cluster={cluster}
        point={{ at: incident.from }}
        when="at the start"
        namespace={problem.objects[0]?.namespace ?? null}
      />
      <IncidentNotes cluster={cluster} incident={incident} />
    </div>
  )
}

function Cause({ cluster, problem, isOpen }: Props & { readonly isOpen: boolean }) {
  const { causes, fix, isFixProven } = problem
  const [root] = causes
  const { remedy } = root ?? problem.evidence[0] ?? {}
  return (
    <Panel title="Cause">
      <ol className="cause-chain">
        {shownSteps(problem).map((step) => (
          <StepRow
            key={`${step.key} ${step.revision} ${step.summary}`}
            cluster={cluster}
            step={step}
            isRoot={step === root}
            isOver={!isOpen}
          />
        ))}
      </ol>
      <dl className="kv cause-rows">
        {remedy && <RemedyRow cluster={cluster} remedy={remedy} />}
        {root === undefined && (
          <NoCauseRows cluster={cluster} explanation={{ ...problem, state: 'problem', recentChanges: [] }} />
        )}
        {!isOpen && (
          <>
            <dt>{fixHeading(fix === null || isFixProven)}</dt>
            <dd>
              {fix === null ? (
                <span className="mid">{noFixText(problem)}</span>
              ) : (
                <ol>
                  <StepRow cluster={cluster} step={fix} isRoot={false} />
                </ol>
              )}
            </dd>
          </>
        )}
      </dl>
    </Panel>
  )
}

function Objects({ cluster, problem: { objects } }: Props) {
  const { nowMs } = useRange()
  return (
    <Panel title="Affected objects" note={objects.length}>
      <ul className="problem-objects">
        {objects.map((object) => {
          const { type, key, summary, periods } = object
          const page = key === null ? screenHref(cluster, 'history/requests') : objectHref(cluster, { key }, {})
          return (
            <li key={`${type} ${objectName(object)}`}>
              <a className="link" href={type === 'workload' ? workloadHref(cluster, { ...object, group: '' }) : page}>
                {objectName(object)}
              </a>{' '}
              <span className="dim">
                {incidentDuration(object, nowMs)}
                {periods > 1 && `, in ${periods} periods`}
              </span>
              <p className="mid">{withoutSubject(summary, object)}</p>
            </li>
          )
        })}
      </ul>
    </Panel>
  )
}
