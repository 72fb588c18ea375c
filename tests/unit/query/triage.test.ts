// @module-tag slow

import { afterAll, beforeAll, expect, it } from 'vitest'
import { limitedReader } from '@/lib/access/limitedReader'
import { alertRules } from '@/lib/api/alerts/alertRules'
import { triage } from '@/lib/api/triage'
import { endpoints } from '@/lib/contract'
import { withCaveats } from '@/lib/history/common/caveats'
import { historyFor } from '@/lib/history/common/historyFor'
import { isIdleService } from '@/lib/history/problems/idleService'
import { workloads } from '@/lib/query/workloads/list'
import { kindsOf } from '../../support/history/caveats'
import { openSituations, type RecordedSituations } from '../../support/history/recordedSituations'
import { recordProblems } from '../../support/history/recordProblems'
import { openWorkloadDatabase, recordedChanges } from '../../support/history/workloadDatabase'

let history: RecordedSituations
beforeAll(async () => {
  history = await openSituations('etcd')
  await recordProblems(history, history.quietUntilMs)
})
afterAll(() => history.close())

async function ranked(namespaces: string[] | null) {
  const caller = { role: 'viewer', clusters: null, namespaces } as const
  const scope = { reader: limitedReader(history.reader, caller), caller, nowMs: history.quietUntilMs, version: '' }
  const response = await withCaveats(triage)(scope, { cluster: 'prod', ...endpoints.triage.query.parse({}) })
  expect(kindsOf(response)).not.toContain('unfinished')
  return endpoints.triage.response.parse(response).items
}

it('puts the outages of a recorded cluster first, on the overview and in the workload list', async () => {
  const items = await ranked(null)
  expect(items.map(({ severity }) => severity).join(' ')).toMatch(/^(critical )+(warning ?)+$/)
  const scope = { reader: history.reader, nowMs: history.quietUntilMs, version: '' }
  const list = (
    await workloads(scope, {
      cluster: 'prod',
      ...endpoints.workloads.query.parse({ kind: 'Deployment', health: 'Degraded,Progressing' }),
    })
  ).items
  const down = list.filter(({ available, desired }) => available === 0 && desired > 0)
  expect(down.length).toBeGreaterThan(1)
  expect(list.slice(0, down.length)).toEqual(down)
  const critical = items
    .filter(({ severity }) => severity === 'critical')
    .flatMap(({ subject, related }) => [subject, ...related].map(({ text }) => text))
  for (const { namespace, name } of down) expect(critical).toContain(`Deployment ${namespace}/${name}`)
})

it('shows a caller who is limited to a namespace nothing from outside it', async () => {
  expect(await ranked(['mail'])).toMatchObject([{ subject: { text: 'Deployment mail/mailer' }, related: [] }])
})

it('lists the rules for such a caller without saying whether backups are checked', async () => {
  const missingFor = async (namespaces) => {
    const reader = limitedReader(history.reader, { role: 'viewer', clusters: null, namespaces })
    const { items } = await alertRules({ reader, nowMs: history.quietUntilMs, version: '' }, { cluster: 'prod' })
    return items.find(({ name }) => name === 'etcdBackupCheckFailed').missingInput
  }
  expect(await missingFor(null)).toBe('No check of a backup has been reported.')
  expect(await missingFor(['mail'])).toBeUndefined()
})

it('returns the object and the change of a cause apart, and keeps its complete text', async () => {
  const causes = (await ranked(null)).flatMap(({ cause }) => cause ?? [])
  expect(causes.filter(({ step }) => step.isChange).length).toBeGreaterThan(1)
  for (const { text, step } of causes) {
    expect(step.object).toMatch(/^\w+ \S+$/)
    expect(text).toContain(`${step.object}${step.isChange ? ':' : ''} ${step.summary}`)
  }
})

const deployment = (path: string, replicas: number, value = '') => [
  `deployments/${path}`,
  'Deployment',
  {
    spec: {
      replicas,
      template: {
        metadata: { labels: { app: path } },
        spec: { containers: [{ name: 'app', env: [{ name: 'URL', value }] }] },
      },
    },
  },
]
const service = (type: string) => [
  'services/specs/shop/tiny',
  'Service',
  { spec: { type, selector: { app: 'shop/tiny' } } },
]

it.each([
  ['nothing refers to it', deployment('shop/web', 1, 'http://tiny-cache'), true],
  ['another namespace uses the same short name', deployment('mail/web', 1, 'http://tiny'), true],
  ['its client is scaled to zero too', deployment('shop/web', 0, 'http://tiny'), true],
  ['a workload calls it', deployment('shop/web', 1, 'http://tiny:80'), false],
  ['a ConfigMap names it', ['configmaps/mail/hosts', 'ConfigMap', { data: { hosts: 'a\ntiny.shop.svc' } }], false],
  [
    'an Ingress routes to it',
    ['ingress/shop/web', 'Ingress', { spec: { defaultBackend: { service: { name: 'tiny' } } } }],
    false,
  ],
  ['it is exposed', service('LoadBalancer'), false],
  ['it is scaled up again', deployment('shop/tiny', 1), false],
])('decides whether a Service that was scaled to zero is idle if %s', async (_, other, expected) => {
  const events = [service('ClusterIP'), deployment('shop/tiny', 0), other].map(([path, kind, content], index) => {
    const [namespace, name] = path.split('/').slice(-2)
    const value = Buffer.from(JSON.stringify({ apiVersion: 'v1', kind, metadata: { namespace, name }, ...content }))
    const revision = BigInt(index + 1)
    return {
      op: 'put',
      key: Buffer.from(`/registry/${path}`),
      value,
      version: 1n,
      leaseId: 0n,
      modRevision: revision,
      createRevision: revision,
    }
  })
  const database = await openWorkloadDatabase()
  try {
    await database.append(recordedChanges(events))
    const { reader } = database
    const key = '/registry/services/specs/shop/tiny'
    const objects = historyFor(
      { reader, nowMs: 0, version: '' },
      await reader.cluster('prod'),
      { epoch: 1, revision: 3n, atMs: 0 },
      key,
    )
    expect(await isIdleService(objects, key)).toBe(expected)
  } finally {
    await database.close()
  }
})
