import type { Family } from './prometheusText'

/**
 * A dashboard for Grafana over our `/metrics`, made of the families that stand there: one panel each, with its help as
 * title, the unit that its name says, and a choice of clusters.
 */

const width = 8
const height = 7
const columns = 3
// biome-ignore lint/suspicious/noTemplateCurlyInString: Grafana fills it in
const datasource = { type: 'prometheus', uid: '${datasource}' }

export function grafanaDashboard(families: readonly Family[]): object {
  const groups = [
    { title: 'Clusters', of: families.filter(isOfCluster) },
    { title: 'etcdscope itself', of: families.filter((one) => !isOfCluster(one)) },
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
    templating: {
      list: [
        { name: 'datasource', label: 'Data source', type: 'datasource', query: 'prometheus' },
        {
          name: 'cluster',
          label: 'Cluster',
          type: 'query',
          datasource,
          query: { query: 'label_values(etcdscope_members, cluster)', refId: 'clusters' },
          refresh: 2,
          includeAll: true,
          multi: true,
          current: { text: 'All', value: '$__all' },
        },
      ],
    },
    panels,
  }
}

/** What Prometheus would answer for each panel, `$cluster` and the interval as Grafana writes them. */
export const queryOf = (family: Family): string => {
  const selector = isOfCluster(family) ? '{cluster=~"$cluster"}' : ''
  if (family.name === 'ALERTS') return `count by (cluster, alertname, severity, alertstate) (ALERTS${selector})`
  if (family.type === 'counter') return `increase(${family.name}${selector}[$__rate_interval])`
  return `${family.name}${selector}${isMoment(family) ? ' * 1000' : ''}`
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

const isOfCluster = ({ labelNames }: Family) => labelNames.includes('cluster')
const isMoment = ({ name }: Family) => /_(timestamp|start_time)_seconds$/.test(name)

function unitOf(family: Family): string {
  if (isMoment(family)) return 'dateTimeAsIso'
  if (family.name.endsWith('_bytes')) return 'bytes'
  return /_seconds(_total)?$/.test(family.name) ? 's' : 'short'
}
