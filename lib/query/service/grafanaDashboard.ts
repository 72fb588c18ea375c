import { leaderChangeMetric, rolloutMetric } from './eventFamilies'
import type { Family } from './prometheusText'

/** A Grafana dashboard for `/metrics`. Leader changes and rollouts are annotations. */

const width = 12
const height = 7
const columns = 2
// biome-ignore lint/suspicious/noTemplateCurlyInString: Grafana fills it in
const datasource = { type: 'prometheus', uid: '${datasource}' }

const annotations: Readonly<Record<string, object>> = {
  [leaderChangeMetric]: {
    name: 'Leader changes',
    iconColor: 'orange',
    titleFormat: '{{leader}} became the leader',
    textFormat: 'Term {{term}}, type: {{type}}, time: {{time}}',
    tagKeys: 'cluster',
  },
  [rolloutMetric]: {
    name: 'Rollouts',
    iconColor: 'blue',
    titleFormat: 'Rollout of {{resource}}/{{name}}',
    textFormat: '{{change}} (revision {{revision}})',
    tagKeys: 'cluster,namespace',
  },
}

const own = '{cluster=~"$cluster"}'

/** Each panel answers one question. `max by` merges the series of several replicas. */
const panels = [
  {
    title: 'Leader and quorum confirmed',
    unit: 'bool_yes_no',
    expr: `max by (cluster) (etcdscope_cluster_up${own})`,
  },
  { title: 'Healthy members', unit: 'short', expr: `max by (cluster) (etcdscope_members_healthy${own})` },
  {
    title: 'Unplanned leader changes in the last hour',
    unit: 'short',
    expr: 'max by (cluster) (round(increase(etcdscope_leader_changes_total{cluster=~"$cluster", planned="false"}[1h])))',
  },
  {
    title: 'Firing alerts',
    unit: 'short',
    expr: 'count by (cluster, alertname) (ALERTS{cluster=~"$cluster", alertstate="firing"})',
    legend: '{{cluster}} {{alertname}}',
  },
  {
    title: 'Writes per second',
    unit: 'short',
    expr: `max by (cluster) (rate(etcdscope_head_revision${own}[$__rate_interval]))`,
  },
  { title: "Size of etcd's database", unit: 'bytes', expr: `max by (cluster) (etcdscope_db_size_bytes${own})` },
  {
    title: 'Quota used',
    unit: 'percentunit',
    expr: `max by (cluster) (etcdscope_db_size_bytes${own} / etcdscope_quota_bytes${own})`,
  },
  { title: 'Delay of the recording', unit: 's', expr: `max by (cluster) (etcdscope_lag_seconds${own})` },
]

export function grafanaDashboard(exposed: readonly Family[]): object {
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
    panels: panels.map(panelOf),
  }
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

function panelOf({ title, unit, expr, legend = '{{cluster}}' }: (typeof panels)[number], at: number): object {
  return {
    id: at + 1,
    type: 'timeseries',
    title,
    gridPos: { x: (at % columns) * width, y: Math.floor(at / columns) * height, w: width, h: height },
    datasource,
    fieldConfig: { defaults: { unit, min: 0 }, overrides: [] },
    options: { legend: { displayMode: 'list', placement: 'bottom' }, tooltip: { mode: 'multi' } },
    targets: [{ refId: 'A', datasource, expr, legendFormat: legend }],
  }
}
