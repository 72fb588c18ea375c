import { leaderChangeMetric, rolloutMetric } from './eventFamilies'
import type { Family } from './prometheusText'

/** A Grafana dashboard for `/metrics`. Events are annotations, and every other metric has a panel. */

const width = 8
const height = 7
const columns = 3
// biome-ignore lint/suspicious/noTemplateCurlyInString: Grafana fills it in
const datasource = { type: 'prometheus', uid: '${datasource}' }

const annotations: Readonly<Record<string, object>> = {
  [leaderChangeMetric]: {
    name: 'Leader changes',
    iconColor: 'orange',
    titleFormat: '{{leader}} became the leader',
    textFormat: 'Term {{term}}, planned: {{planned}}',
    tagKeys: 'cluster',
  },
  [rolloutMetric]: {
    name: 'Rollouts',
    iconColor: 'blue',
    titleFormat: 'Rollout of {{resource}}/{{name}}',
    textFormat: 'Started at revision {{revision}}',
    tagKeys: 'cluster,namespace',
  },
}

export function grafanaDashboard(exposed: readonly Family[]): object {
  const families = exposed.filter(({ name }) => !(name in annotations))
  const groups = [
    { title: 'Clusters', of: families.filter(hasClusterLabel) },
    { title: 'etcdscope itself', of: families.filter((one) => !hasClusterLabel(one)) },
  ]
  let y = 0
  let id = 0
  const panels = groups.flatMap(({ title, of }) => {
    const row = { id: ++id, type: 'row', title, gridPos: { x: 0, y: y++, w: width * columns, h: 1 }, panels: [] }
    const own = of.map((family, at) => ({
      ...panelOf(family),
      id: ++id,
      gridPos: { x: (at % columns) * width, y: y + Math.floor(at / columns) * height, w: width, h: height },
    }))
    y += Math.ceil(of.length / columns) * height
    return [row, ...own]
  })
  return {
    title: 'etcdscope',
    uid: 'etcdscope',
    tags: ['etcd'],
    schemaVersion: 39,
    editable: true,
    time: { from: 'now-6h', to: 'now' },
    refresh: '30s',
    annotations: { list: exposed.filter(({ name }) => name in annotations).map(annotationOf) },
    templating: {
      list: [
        { name: 'datasource', label: 'Data source', type: 'datasource', query: 'prometheus' },
        {
          name: 'cluster',
          label: 'Cluster',
          type: 'query',
          datasource,
          // Unlike most metrics, this one is also exposed for a cluster whose collector has stopped.
          query: { query: 'label_values(etcdscope_collector_state, cluster)', refId: 'clusters' },
          refresh: 2,
          includeAll: true,
          allValue: '.*',
          multi: true,
          current: { text: 'All', value: '$__all' },
        },
      ],
    },
    panels,
  }
}

/** Returns the PromQL query of a panel. Grafana substitutes `$cluster` and the interval. */
export const queryOf = (family: Family): string => {
  const selector = hasClusterLabel(family) ? '{cluster=~"$cluster"}' : ''
  if (family.name === 'ALERTS') return `count by (cluster, alertname, severity, alertstate) (ALERTS${selector})`
  if (family.type === 'counter') return `increase(${family.name}${selector}[$__rate_interval])`
  return `${family.name}${selector}${isTimestamp(family) ? ' * 1000' : ''}`
}

/**
 * `max_over_time` finds a short-lived series even if the step is longer than its lifetime. `max by` merges the series
 * of several replicas.
 */
function annotationOf({ name, labelNames }: Family): object {
  return {
    ...annotations[name],
    datasource,
    enable: true,
    expr: `max by (${labelNames.join(', ')}) (max_over_time(${name}{cluster=~"$cluster"}[$__interval])) * 1000`,
    step: '60s',
    useValueForTime: true,
  }
}

function panelOf(family: Family): object {
  return {
    type: 'timeseries',
    title: family.help.replace(/\.$/, ''),
    description: family.name,
    datasource,
    fieldConfig: { defaults: { unit: unitOf(family), min: 0 }, overrides: [] },
    options: { legend: { displayMode: 'list', placement: 'bottom' }, tooltip: { mode: 'multi' } },
    targets: [
      {
        refId: 'A',
        datasource,
        expr: queryOf(family),
        legendFormat: family.labelNames.map((label) => `{{${label}}}`).join(' ') || family.name,
      },
    ],
  }
}

const hasClusterLabel = ({ labelNames }: Family) => labelNames.includes('cluster')
const isTimestamp = ({ name }: Family) => /_(timestamp|start_time)_seconds$/.test(name)

function unitOf(family: Family): string {
  if (isTimestamp(family)) return 'dateTimeAsIso'
  if (family.name.endsWith('_bytes')) return 'bytes'
  return /_seconds(_total)?$/.test(family.name) ? 's' : 'short'
}
