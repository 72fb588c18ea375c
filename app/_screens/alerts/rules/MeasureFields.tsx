'use client'

import { useQuery } from '@tanstack/react-query'
import { useApiItems } from '@/app/_client/useApi'
import { useHasKubernetes } from '@/app/_client/useContents'
import { FieldError } from '@/app/_ui/FormParts'
import { useTypedText } from '@/app/_ui/form/useTypedText'
import { Segmented } from '@/app/_ui/Segmented'
import { Select } from '@/app/_ui/Select'
import {
  type AlertExpression,
  type AlertMeasure,
  alertStateCatalogue,
  alertStates,
  issueText,
  plainIssues,
} from '@/lib/contract/plain'
import type { ParseResult } from '@/lib/core/parse/quantity'
import { MatcherFields } from '../MatcherFields'
import { ChangeFields } from './ChangeFields'
import { type FieldProps, InlineText } from './fields'
import { OverWindow } from './OverWindow'
import { churnOf, churnStates, eachChangeCondition, kindConditions, stateCondition } from './templates'

const kinds = [
  { value: 'state', label: 'Cluster state' },
  { value: 'metric', label: 'Metric' },
  { value: 'changes', label: 'Key changes' },
  { value: 'promql', label: 'PromQL' },
  { value: 'expression', label: 'Expression' },
] as const

type MeasureOf<K extends AlertMeasure['kind']> = Extract<AlertMeasure, { kind: K }>
type SetMeasure = (next: AlertMeasure) => void

type MeasureProps = FieldProps & { readonly cluster: string; readonly expressionError: string | null }

/** Edits what a rule measures, laid out as a sentence: "When WAL fsync p99 of each member over 5 min …". */
export function MeasureFields({ cluster, draft, change, expressionError }: MeasureProps) {
  const { measure } = draft
  const hasKubernetes = useHasKubernetes(cluster)
  const set = (next: AlertMeasure) => change({ measure: next })
  return (
    <>
      <div className="rule-line">
        When
        <Segmented
          label="Rule type"
          value={measure.kind}
          options={kinds}
          onChange={(kind) =>
            change(kind === 'changes' && !hasKubernetes ? eachChangeCondition({}) : kindConditions[kind])
          }
        />
        {measure.kind === 'metric' && <MetricFields cluster={cluster} measure={measure} set={set} />}
        {measure.kind === 'state' && <StateFields measure={measure} change={change} />}
        {measure.kind === 'changes' && <ChangeFields cluster={cluster} measure={measure} set={set} />}
      </div>
      {measure.kind === 'promql' && (
        <div className="rule-expression">
          <textarea
            aria-label="PromQL expression"
            aria-invalid={expressionError !== null}
            rows={Math.min(18, measure.expr.split('\n').length + 2)}
            spellCheck={false}
            value={measure.expr}
            onChange={({ target }) => set({ kind: 'promql', expr: target.value })}
          />
          {expressionError !== null && (
            <p className="form-error" role="alert">
              {expressionError}
            </p>
          )}
        </div>
      )}
      {measure.kind === 'expression' && <ExpressionField measure={measure} set={set} />}
    </>
  )
}

const aggregations = ['last', 'avg', 'min', 'max', 'rate', 'increase', 'delta', 'p50', 'p90', 'p99'] as const
const acrossOptions = [
  { value: 'each', label: 'each series' },
  { value: 'max', label: 'maximum' },
  { value: 'min', label: 'minimum' },
  { value: 'sum', label: 'sum' },
  { value: 'avg', label: 'average' },
] as const

function MetricFields({ cluster, measure, set }: { cluster: string; measure: MeasureOf<'metric'>; set: SetMeasure }) {
  const metrics = useApiItems('metrics', { cluster })
  return (
    <>
      <InlineText
        label="Metric"
        value={measure.metric}
        widthCh={38}
        suggestions={metrics.data?.map(({ name }) => name)}
        onChange={(metric) => set({ ...measure, metric })}
      />
      <Select
        label="Aggregation over the window"
        value={measure.agg}
        options={aggregations.map((value) => ({ value, label: value }))}
        onChange={(agg) => set({ ...measure, agg })}
      />
      {measure.agg !== 'last' && (
        <OverWindow valueMs={measure.windowMs} onChange={(windowMs) => set({ ...measure, windowMs })} />
      )}
      of
      <Select
        label="Across series"
        value={measure.across}
        options={acrossOptions}
        onChange={(across) => set({ ...measure, across })}
      />
      {measure.across !== 'each' && measure.by !== undefined && `by ${measure.by.join(', ')}`}
      <div className="basis-full">
        <MatcherFields matchers={measure.where} errorOf={() => null} onChange={(where) => set({ ...measure, where })} />
      </div>
    </>
  )
}

/** The options for a "Cluster state" rule. All leader change states share one option and have their own controls. */
const stateOptions = alertStates
  .filter((state) => state === 'leader-changes' || churnOf({ kind: 'state', state }) === undefined)
  .map((value) => ({ value, label: alertStateCatalogue[value].label }))

function StateFields({ measure, change }: { measure: MeasureOf<'state'>; change: FieldProps['change'] }) {
  const set = (part: Partial<MeasureOf<'state'>>) => change({ measure: { ...measure, ...part } })
  const churn = churnOf(measure)
  return (
    <>
      <Select
        label="State"
        value={churn === undefined ? measure.state : 'leader-changes'}
        options={stateOptions}
        onChange={(state) => change(stateCondition(state))}
      />
      {measure.windowMs !== undefined && (
        <OverWindow valueMs={measure.windowMs} onChange={(windowMs) => set({ windowMs })} />
      )}
      {churn !== undefined && (
        <Select
          label="Leader of"
          value={churn.all}
          options={[
            { value: churnStates.etcd.all, label: 'of etcd' },
            { value: churnStates.applications.all, label: 'of each application' },
          ]}
          onChange={(state) => set({ state })}
        />
      )}
      {churn !== undefined && (
        <label className="form-check" title="Planned changes are requested switchovers and handovers at shutdown.">
          <input
            type="checkbox"
            checked={measure.state === churn.all}
            onChange={({ target }) => set({ state: target.checked ? churn.all : churn.unplanned })}
          />
          Count planned changes
        </label>
      )}
    </>
  )
}

/** Edits an expression as JSON. */
function ExpressionField({ measure, set }: { measure: MeasureOf<'expression'>; set: SetMeasure }) {
  // The schemas are loaded lazily, to keep them out of the page bundle.
  const { data: schema } = useQuery({
    queryKey: ['schema', 'expression'],
    queryFn: async () => (await import('@/lib/contract')).alertExpression,
    staleTime: Number.POSITIVE_INFINITY,
  })
  function parse(text: string): ParseResult<AlertExpression> {
    try {
      const { data, error } = schema?.safeParse(JSON.parse(text), plainIssues) ?? {}
      const issue = error?.issues[0]
      return data ? { value: data } : { fault: `${issue?.path.join('.') || 'The expression'}: ${issueText(issue)}` }
    } catch {
      return { fault: 'This is not valid JSON.' }
    }
  }
  const { input, fault } = useTypedText({
    value: measure.expression,
    textOf: (expression) => JSON.stringify(expression, null, 2),
    parse,
    onChange: (expression) => set({ kind: 'expression', expression }),
  })
  return (
    <div className="rule-expression">
      <textarea
        className="mono"
        aria-label="Expression, as JSON"
        aria-invalid={fault !== null}
        rows={Math.min(18, input.value.split('\n').length + 1)}
        spellCheck={false}
        disabled={schema === undefined}
        {...input}
      />
      {fault !== null && <FieldError>{fault}</FieldError>}
    </div>
  )
}
