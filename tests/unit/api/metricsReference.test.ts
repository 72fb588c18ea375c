import { expect, it, onTestFinished } from 'vitest'
import { wantedFamilies, wantedMetric } from '@/lib/collector/members/metrics/wantedMetrics'
import { metricCatalogue } from '@/lib/contract/clusters/metricCatalogue'
import { systemClock } from '@/lib/core/clock'
import { exposedFamilies } from '@/lib/query/service/exposition'
import { provideServerContext, serverContext } from '@/lib/query/service/serverContext'
import { openWriter } from '@/lib/store'
import { noChannels, openToAll } from '../../support/fakes/fakeOperator'
import { code, generatedNotice, markdownTable } from '../../support/generators/referencePage'
import { notifyFixture } from '../alerts/notify/notifyFixture'
import { member } from '../ui/membersFixtures'
import { callRoute } from './routes'

/**
 * Serves a database with a live cluster, an alert and a channel. Returns every exported metric family, including those
 * that have no samples.
 */
async function serveMetrics() {
  const { reader, operator, databaseUrl, alert } = await notifyFixture()
  const writer = await openWriter({ databaseUrl, clock: systemClock })
  onTestFinished(() => writer.close())
  const nowMs = Date.now()
  const since = new Date(nowMs).toISOString()
  await alert('one', 'firing', { labels: {} })
  await operator.recordChannelTest('hook', { atMs: nowMs, error: null })
  const document = {
    state: 'live',
    since,
    error: null,
    version: '3.5.30',
    clusterId: 'cafe',
    endpoint: null,
    healthy: true,
    raftTerm: '118',
    revision: '900',
    compactRevision: '1',
    storedRevision: '900',
    lagMs: 0,
    eventsPerSecond: 0,
    leader: { memberId: '1b', name: 'etcd-b', since },
    members: [member('a'), member('b'), member('c')],
    alarms: [],
  }
  await writer.writeStatusDocument(await writer.ensureCluster('prod', 'etcd', false), {
    state: 'live',
    atMs: nowMs,
    document,
  })
  const version = '1.0.0'
  const settings = { databaseUrl, clusters: [{ name: 'prod', endpoints: [] }] }
  onTestFinished(
    provideServerContext({
      access: openToAll,
      notify: noChannels,
      reader,
      operator,
      version,
      startedAtMs: nowMs,
      settings,
    }),
  )
  await callRoute('clusters')
  return exposedFamilies({ reader, nowMs, version }, serverContext())
}

it('every sample on /metrics has the documented type, labels and description', async () => {
  const documented = new Map((await serveMetrics()).map((family) => [family.name, family]))
  const text = await (await callRoute('exposition')).text()
  const samples = [...text.matchAll(/^(\w+)(\{.*\})? /gm)]
  expect(samples.map(([, name]) => name)).toEqual(
    expect.arrayContaining([
      'ALERTS',
      'etcdscope_channel_up',
      'etcdscope_http_requests_total',
      'etcdscope_collector_state',
    ]),
  )
  for (const [, name = '', labels = ''] of samples) {
    const family = documented.get(name)
    expect(text).toContain(`# HELP ${name} ${family?.help}\n# TYPE ${name} ${family?.type}\n`)
    expect((labels.match(/\w+(?==")/g) ?? []).toSorted(), name).toEqual(family?.labelNames.toSorted())
  }
})

it('every scraped metric is in the catalogue with the type that it is stored as', () => {
  const mismatched = [...wantedFamilies].filter((name) => wantedMetric(name)?.kind !== metricCatalogue.get(name)?.kind)
  expect(mismatched).toEqual([])
})

const usualUnits: Readonly<Record<string, string>> = { gauge: 'count', counter: '1/s', histogram: 'seconds' }

function catalogueList(includes: (name: string) => boolean, { withHelp = true } = {}): string {
  const metrics = [...metricCatalogue.values()].filter(({ name }) => includes(name))
  return [...new Set(metrics.map(({ kind }) => kind))]
    .map((type) => {
      const items = metrics
        .filter(({ kind }) => kind === type)
        .map(
          ({ name, unit, help }) =>
            `- ${code(name)}${unit === usualUnits[type] ? '' : ` (${unit})`}${withHelp ? `: ${help}` : ''}`,
        )
      return `These are ${type}s:\n\n${items.join('\n')}`
    })
    .join('\n\n')
}

it('docs/reference/metrics.md matches the exported and collected metrics', async () => {
  const families = await serveMetrics()
  expect(families.filter(({ name, type }) => type !== (name.endsWith('_total') ? 'counter' : 'gauge'))).toEqual([])
  const exported = families.map(({ name, labelNames, help }) => [code(name), labelNames.map(code).join(', '), help])
  const isMeasured = (name: string) => name === 'up' || name.startsWith('etcdscope_')
  const page = `# Metrics

${generatedNotice('metricsReference')}

## Exported metrics

\`GET /metrics\` serves these metrics in the Prometheus text format. From another account or with sign-in, scrape it with a viewer
[API token](../operations/authentication.md) or set \`access.openMetrics: true\`. \`GET /api/v1/grafana-dashboard\` returns a
Grafana dashboard for them.

Names that end in \`_total\` are counters, and the others are gauges. A series is omitted while its value is unknown. A managed cluster has no source for etcd's members, so it has no series about them, such as \`etcdscope_cluster_up\`. If a source stops answering, that gauge is 0. \`ALERTS\` also has the labels of each alert.

${markdownTable(['Metric', 'Labels', 'Description'], exported)}

## Collected metrics

These metrics are [stored in the database](../operations/sizing-and-retention.md#retention). Use them in [alert rules](../guides/alerting.md), or query them with
\`GET /api/v1/clusters/{cluster}/series\`. Per-member series have the labels \`member\` and \`member_id\`. For a counter, the unit
is that of its rate. Unless a unit is given, a gauge is a count, a counter is per second and a histogram is in seconds.

### Measured by etcdscope

${catalogueList(isMeasured)}

### Scraped from etcd

The **Metrics** page and etcd's own \`/metrics\` describe these. Not every etcd version provides every metric. A few cumulative values that etcd exposes as gauges are stored as counters.

${catalogueList((name) => !isMeasured(name) && wantedMetric(name) !== undefined, { withHelp: false })}
`
  await expect(page).toMatchFileSnapshot('../../../docs/reference/metrics.md')
})
