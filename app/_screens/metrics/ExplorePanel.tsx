'use client'

import { stepForSpan } from '@/app/_charts/prepareSeries'
import { useRange } from '@/app/_client/range'
import { useApiItems } from '@/app/_client/useApi'
import { useUrlParam, writeParams } from '@/app/_client/useUrlState'
import { Panel } from '@/app/_ui/Panel'
import { Segmented } from '@/app/_ui/Segmented'
import { Select } from '@/app/_ui/Select'
import { aggregationsOf } from '@/lib/contract/plain'
import type { NamedMember } from '../members/memberNames'
import { AlertLink } from './AlertLink'
import { withoutGrafanaVariables } from './grafanaVariables'
import { MetricChart } from './MetricChart'
import { PromqlChart } from './PromqlChart'

const groupings = [
  { value: 'member', label: 'By member' },
  { value: 'labels', label: 'All labels' },
] as const

/** Charts any collected metric, or a PromQL expression. */
export function ExplorePanel({ cluster, members }: { cluster: string; members: readonly NamedMember[] }) {
  const metrics = useApiItems('metrics', { cluster }).data ?? []
  const [name] = useUrlParam('metric')
  const [aggParam, setAgg] = useUrlParam('agg')
  const [by, setBy] = useUrlParam('by')
  const similar = name === null ? [] : metrics.filter((one) => one.name.includes(name.toLowerCase()))
  const metric = metrics.find((one) => one.name === name) ?? (similar.length === 1 ? similar[0] : undefined)
  const offered = aggregationsOf[metric?.kind ?? 'gauge'].filter((one) => one !== 'sum' || metric?.kind === 'counter')
  const query = metric && { metric: metric.name, agg: offered.find((one) => one === aggParam) ?? offered[0] ?? 'max' }
  const { span } = useRange()
  const rangeMs = span.toMs - span.fromMs
  const { expr: replaced, notes } = withoutGrafanaVariables(name ?? '', rangeMs, stepForSpan(rangeMs))
  // Input that could be a metric name is treated as a metric search. Anything else is treated as PromQL.
  const expr = name !== null && /[^\w:]/.test(name) ? replaced : null
  const charted = expr === null ? query : { expr }
  return (
    <Panel
      title="Explore"
      actions={charted && <AlertLink cluster={cluster} title={query?.metric ?? 'PromQL'} query={charted} />}
    >
      <div className="explore-controls">
        <input
          className="text-field"
          list="collected-metrics"
          aria-label="Metric"
          placeholder="Search for a metric, or enter PromQL"
          defaultValue={name ?? ''}
          spellCheck={false}
          onChange={({ target }) => writeParams({ metric: target.value.trim(), agg: null }, 'replace')}
        />
        <datalist id="collected-metrics">
          {metrics.map((one) => (
            <option key={one.name} value={one.name}>
              {one.help}
            </option>
          ))}
        </datalist>
        {query && (
          <>
            <Select
              label="Function"
              value={query.agg}
              options={offered.map((value) => ({ value, label: value }))}
              onChange={setAgg}
            />
            <Segmented label="Lines" value={by === 'labels' ? by : 'member'} options={groupings} onChange={setBy} />
          </>
        )}
      </div>
      {notes.length > 0 && <p className="metric-normal">Grafana variables: {notes.join(' ')}</p>}
      {expr !== null && <PromqlChart {...{ cluster, members, expr }} />}
      {name !== null && expr === null && metrics.length > 0 && query === undefined && (
        <p className="metric-normal" role="status">
          {similar.length > 1
            ? `${similar.length} metrics match. Choose one from the list.`
            : 'etcdscope does not collect a metric with this name.'}
        </p>
      )}
      {query && (
        <>
          <p className="metric-normal">
            <b>{metric.name}</b> {metric.help}
          </p>
          <MetricChart
            {...{ cluster, members, query }}
            title={query.metric}
            byMember={by !== 'labels'}
            heightPx={220}
          />
        </>
      )}
    </Panel>
  )
}
