'use client'

import { isNotCovered } from '@/app/_client/apiProblem'
import { plural } from '@/app/_client/format'
import { useRange } from '@/app/_client/range'
import { useSharedSearch } from '@/app/_client/useUrlState'
import { Time } from '@/app/_ui/Figures'
import { Panel, type PanelProps } from '@/app/_ui/Panel'
import { FailedState } from '@/app/_ui/States'
import type { Change, Explanation, ExplanationStep, Suspect } from '@/lib/contract'
import { objectHref } from '@/lib/contract/plain'
import { groupBy } from '@/lib/core/groupBy'
import { authorOrManager } from '@/lib/format/author'
import {
  noKnownCauseText,
  objectName,
  otherChanges,
  reasonLabels,
  revertedText,
  shownSteps,
  stepAuthor,
} from '@/lib/format/explanation'
import { RollBackChange } from '../compare/RollBackChange'
import { GitopsRows } from '../history/change/GitopsRows'
import { useOperationLink } from '../history/change/OperationRow'
import { objectTitle } from '../history/objectNames'
import { EffectRows } from './EffectRows'
import { RemedyRow } from './RemedyRow'
import { type ExplainedPoint, useExplanation } from './useExplanation'
import './explanation.css'

export interface CausePanelProps {
  readonly cluster: string
  readonly objectKey: string
  readonly point?: ExplainedPoint | undefined
}

/** Shows the chain from an object's symptom to the change that started it. Renders nothing for a healthy object. */
export function CausePanel({ cluster, objectKey, point, foot }: CausePanelProps & Pick<PanelProps, 'foot'>) {
  const query = useExplanation(cluster, objectKey, point)
  const explanation = query.data
  if (explanation === undefined && query.isError && !isNotCovered(query.error)) {
    return (
      <Panel title="Cause">
        <FailedState title="The cause could not be loaded" error={query.error} onRetry={() => void query.refetch()} />
      </Panel>
    )
  }
  if (explanation?.symptom == null) return null
  const [root] = explanation.causes
  const { remedy } = root ?? explanation.evidence[0] ?? {}
  return (
    <Panel title="Cause" note={point && `At revision ${point.at}`} foot={foot}>
      <ol className="cause-chain">
        {shownSteps(explanation).map((step) => (
          <StepRow
            key={`${step.key} ${step.revision} ${step.summary}`}
            cluster={cluster}
            step={step}
            isRoot={step === root}
          />
        ))}
      </ol>
      <dl className="kv cause-rows">
        {remedy && <RemedyRow cluster={cluster} remedy={remedy} />}
        {root === undefined ? (
          <NoCauseRows cluster={cluster} explanation={explanation} />
        ) : (
          <>
            {root.change !== null && <GitopsRows cluster={cluster} change={root.change} />}
            <EffectRows
              cluster={cluster}
              change={{ revision: root.revision, epoch: explanation.epoch }}
              label="Also affected"
              except={objectKey}
            />
          </>
        )}
      </dl>
    </Panel>
  )
}

export function StepRow({
  cluster,
  step,
  isRoot,
  isOver = false,
}: {
  cluster: string
  step: ExplanationStep & Partial<Suspect>
  isRoot: boolean
  isOver?: boolean
}) {
  const shared = useSharedSearch()
  const { nowMs } = useRange()
  const { change, operation, reasonsFor = [], reasonsAgainst = [] } = step
  const author = stepAuthor(step)
  const link = useOperationLink(cluster, step.release !== null || operation.length > 0 ? change : null)
  return (
    <li data-root={isRoot}>
      <p>
        {isRoot && <b>Root cause: </b>}
        <a
          className="link underline"
          href={objectHref(cluster, step, change === null ? {} : { to: step.revision }, shared)}
        >
          {objectName(step)}
        </a>
        {change === null ? ' ' : ': '}
        {step.summary}
        {author !== null && (
          <>
            , by <b>{author}</b>
          </>
        )}{' '}
        <span className="dim cause-time">
          {change === null && (step.atIsBound ? 'since at least ' : 'since ')}
          <Time value={step.at} nowMs={nowMs} />
        </span>
        {step.reverted && <b> ({revertedText})</b>}
      </p>
      {link && <p className="cause-detail mid">Part of: {link}</p>}
      {step.canRollBack && change !== null && (
        <RollBackChange cluster={cluster} change={{ ...step, epoch: change.epoch }} isProven={isRoot && !isOver} />
      )}
      {reasonsFor.length > 0 && (
        <p className="cause-detail mid">
          {reasonLabels.for}: {reasonsFor.join(' ')}
        </p>
      )}
      {reasonsAgainst.length > 0 && (
        <p className="cause-detail mid">
          {reasonLabels.against}: {reasonsAgainst.join(' ')}
        </p>
      )}
      {operation.length > 0 && (
        <details className="cause-detail">
          <summary className="mid">{plural(operation.length, 'other change')} in the same operation</summary>
          <ul className="effect-list">
            {operation.map((one) => (
              <RecentChange key={one.revision} cluster={cluster} change={one} />
            ))}
          </ul>
        </details>
      )}
    </li>
  )
}

export function NoCauseRows({
  cluster,
  explanation,
}: {
  cluster: string
  explanation: Pick<Explanation, 'state' | 'causes' | 'suspects' | 'recentChanges'>
}) {
  const { state, causes, suspects } = explanation
  const recentChanges = otherChanges(explanation)
  const [first, ...others] = suspects
  const listOf = (steps: typeof suspects) => (
    <ol className="suspect-list">
      {steps.map((step) => (
        <StepRow key={step.revision} cluster={cluster} step={step} isRoot={false} />
      ))}
    </ol>
  )
  const verdict = state === 'progressing' ? 'No failure has been reported so far.' : noKnownCauseText
  return (
    <>
      <dt>{suspects.length > 0 ? 'Possibly related' : 'Result'}</dt>
      <dd>
        <p className="mid">
          {causes.length > 0
            ? 'The Cause panel shows a proven cause.'
            : suspects.length > 0
              ? 'No cause is proven, and it may be outside the cluster. The most likely change is first.'
              : verdict}
        </p>
        {first !== undefined && listOf([first])}
        {[...groupBy(others, objectName)].map(([name, own]) => (
          <details key={name} className="suspect-group">
            <summary className="mid">
              {name}: {plural(own.length, 'less likely change')}
            </summary>
            {listOf(own)}
          </details>
        ))}
      </dd>
      {recentChanges.length > 0 && (
        <>
          <dt>Recent changes</dt>
          <dd>
            <details open={first === undefined}>
              <summary className="dim">These changes are not known to be related.</summary>
              <ul className="effect-list">
                {recentChanges.map((change) => (
                  <RecentChange key={`${change.revision} ${change.key}`} cluster={cluster} change={change} />
                ))}
              </ul>
            </details>
          </dd>
        </>
      )}
    </>
  )
}

function RecentChange({ cluster, change }: { cluster: string; change: Change }) {
  const shared = useSharedSearch()
  const { nowMs } = useRange()
  const author = authorOrManager(change)
  return (
    <li>
      <a className="link underline" href={objectHref(cluster, change, { to: change.revision }, shared)}>
        {objectTitle(change)}
      </a>
      : {change.summary}
      {author !== '' && `, by ${author}`}{' '}
      <span className="dim cause-time">
        <Time value={change.at} nowMs={nowMs} />
      </span>
    </li>
  )
}
