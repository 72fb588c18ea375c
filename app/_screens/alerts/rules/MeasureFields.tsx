'use client'

import { Fragment, useEffect, useRef, useState } from 'react'
import { useApiItems } from '@/app/_client/useApi'
import { Segmented } from '@/app/_ui/Segmented'
import { Select } from '@/app/_ui/Select'
import {
  type AlertExpression,
  type AlertMeasure,
  alertStateCatalogue,
  alertStates,
  changeGroupNames,
} from '@/lib/contract/plain'
import { dayMs } from '@/lib/core/time/lengths'
import { MatcherFields } from '../MatcherFields'
import { listOf } from './draft'
import { type FieldProps, InlineText } from './fields'
import { churnOf, churnStates, kindConditions, stateCondition } from './templates'

const kinds = [
  { value: 'state', label: 'Cluster state' },
  { value: 'metric', label: 'Metric' },
  { value: 'changes', label: 'Key changes' },
  { value: 'promql', label: 'PromQL' },
  { value: 'expression', label: 'Expression' },
] as const

const windows = [60_000, 120_000, 300_000, 600_000, 900_000, 1_800_000, 3_600_000, 14_400_000, dayMs, 604_800_000]
const minutes = (ms: number) =>
  ms < 3_600_000 ? `${ms / 60_000} min` : ms < dayMs ? `${ms / 3_600_000} h` : `${ms / dayMs} d`

type MeasureOf<K extends AlertMeasure['kind']> = Extract<AlertMeasure, { kind: K }>
type SetMeasure = (next: AlertMeasure) => void
type Grouping = MeasureOf<'changes'>['by']

type MeasureProps = FieldProps & { readonly cluster: string; readonly expressionError: string | null }

/** Edits what a rule measures, laid out as a sentence: "When WAL fsync p99 of each member over 5 min …". */
export function MeasureFields({ cluster, draft, change, expressionError }: MeasureProps) {
  const { measure } = draft
  const set = (next: AlertMeasure) => change({ measure: next })
  return (
    <>
      <div className="rule-line">
        When
        <Segmented
          label="Rule type"
          value={measure.kind}
          options={kinds}
          onChange={(kind) => change(kindConditions[kind])}
        />
        {measure.kind === 'metric' && <MetricFields cluster={cluster} measure={measure} set={set} />}
        {measure.kind === 'state' && <StateFields measure={measure} change={change} />}
        {measure.kind === 'changes' && <ChangeFields measure={measure} set={set} />}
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

function OverWindow({ valueMs, onChange }: { valueMs: number; onChange: (windowMs: number) => void }) {
  const offered = windows.includes(valueMs) ? windows : [...windows, valueMs].sort((a, b) => a - b)
  return (
    <>
      over
      <Select
        label="Window"
        value={String(valueMs)}
        options={offered.map((ms) => ({ value: String(ms), label: minutes(ms) }))}
        onChange={(next) => onChange(Number(next))}
      />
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
        <MatcherFields matchers={measure.where} invalidField={null} onChange={(where) => set({ ...measure, where })} />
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

const groupings = [
  { value: 'none', label: 'all together' },
  { value: 'resource,namespace,name', label: 'each object' },
  { value: 'resource,namespace,name,revision', label: 'each change' },
  { value: 'author', label: 'each author' },
  { value: 'namespace', label: 'each namespace' },
  { value: 'resource', label: 'each resource' },
  { value: 'manager', label: 'each manager' },
  { value: 'key', label: 'each key' },
]

/** Selects which changes are counted together. A custom grouping from a file is added as an extra option. */
function GroupSelect({ by, onChange }: { by: Grouping; onChange: (by: Grouping) => void }) {
  const value = by.length === 0 ? 'none' : by.join(',')
  const options = groupings.some((one) => one.value === value)
    ? groupings
    : [...groupings, { value, label: `each ${by.join(', ')}` }]
  return (
    <Select
      label="Count changes per"
      value={value}
      options={options}
      onChange={(next) => onChange(changeGroupNames.filter((name) => next.split(',').includes(name)))}
    />
  )
}

const authorKinds = [
  { value: 'anyone', label: 'anyone' },
  { value: 'people', label: 'people' },
]

/** These filters are shown only if the rule came with them, as from History. */
const furtherFilters = [
  { name: 'search', label: 'matching the search' },
  { name: 'user', label: 'from the user, client or address' },
  { name: 'key', label: 'with the key' },
  { name: 'prefix', label: 'under the prefix' },
] as const

function ChangeFields({ measure, set }: { measure: MeasureOf<'changes'>; set: SetMeasure }) {
  const { where } = measure
  const [initial] = useState(where)
  const further = furtherFilters.filter(({ name }) => (where[name] ?? initial[name]) !== undefined)
  const select = (part: Partial<typeof where>) => {
    const next = Object.entries({ ...where, ...part }).filter(([, value]) => value !== undefined && value !== '')
    set({ ...measure, where: Object.fromEntries(next) })
  }
  return (
    <>
      of
      <InlineText
        label="Resources, comma-separated"
        placeholder="any resource"
        widthCh={18}
        value={(where.resources ?? []).join(', ')}
        onChange={(text) => select({ resources: listOf(text) })}
      />
      in
      <InlineText
        label="Namespaces, comma-separated"
        placeholder="any namespace"
        widthCh={14}
        value={(where.namespaces ?? []).join(', ')}
        onChange={(text) => select({ namespaces: listOf(text) })}
      />
      named
      <InlineText
        label="Object name"
        placeholder="any name"
        widthCh={14}
        value={where.name ?? ''}
        onChange={(name) => select({ name })}
      />
      by
      <Select
        label="Kind of author"
        value={where.people ? 'people' : 'anyone'}
        options={authorKinds}
        onChange={(kind) => select({ people: kind === 'people' || undefined })}
      />
      with the user name
      <InlineText
        label="Authors, comma-separated. A leading minus excludes one."
        placeholder="any, or -excluded"
        widthCh={18}
        value={(where.authors ?? []).join(', ')}
        onChange={(text) => select({ authors: listOf(text) })}
      />
      and the field manager
      <InlineText
        label="Managers, comma-separated"
        placeholder="any"
        widthCh={14}
        value={(where.managers ?? []).join(', ')}
        onChange={(text) => select({ managers: listOf(text) })}
      />
      except
      <InlineText
        label="Excluded managers, comma-separated"
        placeholder="none"
        widthCh={14}
        value={(where.notManagers ?? []).join(', ')}
        onChange={(text) => select({ notManagers: listOf(text) })}
      />
      in the field
      <InlineText
        label="Field path"
        placeholder="any"
        widthCh={14}
        value={where.path ?? ''}
        onChange={(path) => select({ path })}
      />
      {further.map(({ name, label }) => (
        <Fragment key={name}>
          {label}
          <InlineText
            label={label}
            placeholder="any"
            widthCh={18}
            value={where[name] ?? ''}
            onChange={(text) => select({ [name]: text })}
          />
        </Fragment>
      ))}
      <OverWindow valueMs={measure.windowMs} onChange={(windowMs) => set({ ...measure, windowMs })} />
      <span className="inline-flex items-center gap-2">
        counted
        <GroupSelect by={measure.by} onChange={(by) => set({ ...measure, by })} />
      </span>
    </>
  )
}

/** Edits an expression as JSON. Invalid text stays in the field with an error, and does not change the rule. */
function ExpressionField({ measure, set }: { measure: MeasureOf<'expression'>; set: SetMeasure }) {
  const [text, setText] = useState(() => JSON.stringify(measure.expression, null, 2))
  const [problem, setProblem] = useState<string | null>(null)
  const typed = useRef(JSON.stringify(measure.expression))
  const stored = JSON.stringify(measure.expression)
  // Resets the text when the expression changes externally, as on Discard. Typed text is not reformatted.
  useEffect(() => {
    if (typed.current === stored) return
    typed.current = stored
    setText(JSON.stringify(JSON.parse(stored), null, 2))
    setProblem(null)
  }, [stored])
  const type = async (next: string) => {
    setText(next)
    const read = await readExpression(next)
    setProblem(read.problem)
    if (read.expression === null) return
    typed.current = JSON.stringify(read.expression)
    set({ kind: 'expression', expression: read.expression })
  }
  return (
    <div className="rule-expression">
      <textarea
        className="mono"
        aria-label="Expression, as JSON"
        aria-invalid={problem !== null}
        rows={Math.min(18, text.split('\n').length + 1)}
        spellCheck={false}
        value={text}
        onChange={(event) => void type(event.target.value)}
      />
      {problem !== null && (
        <p className="form-error" role="alert">
          {problem}
        </p>
      )}
    </div>
  )
}

type ReadExpression =
  | { readonly expression: AlertExpression; readonly problem: null }
  | { readonly expression: null; readonly problem: string }

async function readExpression(text: string): Promise<ReadExpression> {
  let json: unknown
  try {
    json = JSON.parse(text)
  } catch {
    return { expression: null, problem: 'This is not valid JSON.' }
  }
  // The schemas are loaded lazily, to keep them out of the page bundle.
  const { alertExpression } = await import('@/lib/contract')
  const parsed = alertExpression.safeParse(json)
  if (parsed.success) return { expression: parsed.data, problem: null }
  const issue = parsed.error.issues[0]
  return { expression: null, problem: `${issue?.path.join('.') || 'The expression'}: ${issue?.message ?? ''}` }
}
