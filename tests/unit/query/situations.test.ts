import { withCaveats } from '@/lib/history/common/caveats'

// @module-tag exhaustive
// @module-tag replay

import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { limitedReader } from '@/lib/access/limitedReader'
import { openClusterView } from '@/lib/alerts'
import { builtInRules } from '@/lib/alerts/builtin'
import { problemRules } from '@/lib/alerts/builtin/problemRules'
import { ClusterRules } from '@/lib/alerts/engine/clusterRules'
import { backtest } from '@/lib/alerts/evaluation/backtest'
import { notifiedAlertOf } from '@/lib/alerts/notify/notification'
import { effectiveRules } from '@/lib/alerts/rules/effectiveRules'
import { endpoints } from '@/lib/contract'
import { objectName, problemText } from '@/lib/format/explanation'
import { problems } from '@/lib/query/problems/problems'
import { sentAt } from '@/tests/support/alerts/sentTexts'
import { openSituations, type RecordedSituations } from '../../support/history/recordedSituations'
import { recordProblems } from '../../support/history/recordProblems'
import { scoreExplanations } from '../../support/history/scoreExplanations'
import { readRecording } from '../../support/history/situationRecording'

/** Replays a run of tests/acceptance/situations. The expected causes come from the log of its driver. */

const recording = readRecording()
const minuteMs = 60_000
const histories: Record<string, RecordedSituations> = {}
beforeAll(async () => {
  for (const source of ['etcd', 'apiserver'] as const) histories[source] = await openSituations(source, recording)
})
afterAll(() => Promise.all(Object.values(histories).map((history) => history.close())))

const causeOf = (name: string) => recording.questions.find(({ situation, cause }) => situation === name && cause).cause

it.each(['etcd', 'apiserver'])('names the change that broke each object from the %s source', async (source) => {
  const score = await scoreExplanations(histories[source])
  expect(score.rightShare, score.report).toBeGreaterThanOrEqual(0.9)
  expect(score.provenShare, score.report).toBeGreaterThanOrEqual(0.9)
  expect(score.wrongShare, score.report).toBeLessThanOrEqual(0.02)
  expect(score.blamedHealthy).toEqual([])
})

describe('problems', () => {
  async function problemsAt(atMs: number, reader = histories.etcd.reader) {
    const scope = { reader, nowMs: histories.etcd.quietUntilMs, version: '' }
    const input = { cluster: 'prod', at: new Date(atMs).toISOString() }
    return endpoints.problems.response.parse(await withCaveats(problems)(scope, input))
  }
  let atEnd: Awaited<ReturnType<typeof problemsAt>>
  beforeAll(async () => {
    atEnd = await problemsAt(recording.endMs + 30_000)
  })

  it.each([
    ['podguard', ['webhook podguard', 'service admission', 'workload invoices', 'workload mailer']],
    ['certs', ['webhook certs', 'workload indexer']],
    ['template-label', ['service web']],
    ['service-selector', ['service web']],
    ['drain', ['drain drain-1']],
    ['injector', ['runaway api']],
    ['binding-deleted', ['client system:serviceaccount:binding-deleted:sync']],
    ['role-narrowed', ['client system:serviceaccount:role-narrowed:sync']],
  ])('lists everything that %s broke as one problem', (situation, expected) => {
    const { user, changes } = causeOf(situation)
    const caused = atEnd.items.filter(({ causes }) => changes.some(({ revision }) => revision === causes[0]?.revision))
    expect(caused.map(({ causes }) => causes[0].user)).toEqual([user])
    const symptoms = caused[0].symptoms.map(({ type, name }) => `${type} ${name}`)
    expect([symptoms[0], symptoms.toSorted()]).toEqual([expected[0], expected.toSorted()])
  })

  it('lists neither repaired objects nor a Helm operation that may still be running', () => {
    const namespaces = atEnd.items.flatMap(({ symptoms }) => symptoms.map(({ namespace }) => namespace))
    expect(namespaces.filter((name) => ['routine-work', 'helm-interrupted'].includes(name))).toEqual([])
    expect(atEnd.truncated).toBe(false)
  })

  it('shows a caller who is limited to a namespace nothing from outside it', async () => {
    const grant = { role: 'viewer', clusters: null, namespaces: ['mail'] }
    const { items } = await problemsAt(recording.endMs + 30_000, limitedReader(histories.etcd.reader, grant))
    expect(items.map(({ symptoms }) => symptoms.map(objectName))).toEqual([['Deployment mail/mailer']])
    expect(items[0].causes).toEqual([])
  })

  it('puts the alerts of one cause into one group, and notifies the cause', async () => {
    const { reader, cluster, quietUntilMs: nowMs } = histories.etcd
    await recordProblems(histories.etcd, nowMs)
    const rules = new ClusterRules(cluster, openClusterView(reader, cluster), [])
    const names = [...problemRules.map(({ rule }) => rule.name), 'WorkloadNotConverged']
    rules.setRules(effectiveRules(builtInRules, []).filter(({ rule }) => names.includes(rule.name)))
    const { signal } = new AbortController()
    const { alerts, faults } = await rules.evaluateCycle({ nowMs, maxStepMs: minuteMs, signal }, 0)
    expect(faults).toEqual([])
    // ClientLostPermission does not fire, because the recording has no denied request in its last five minutes.
    // It has no routes either.
    expect([...new Set(alerts.map(({ rule }) => rule))].sort()).toEqual(
      names.filter((name) => !['ClientLostPermission', 'RouteUnavailable'].includes(name)).sort(),
    )

    const webhook = alerts.find(({ labels }) => labels.name === 'podguard')
    const group = alerts.filter(({ groupKey }) => groupKey === webhook.groupKey)
    expect(group.map(({ labels }) => labels.name).sort()).toEqual(['admission', 'invoices', 'mailer', 'podguard'])
    const withContext = sentAt(reader, nowMs)
    const { surroundings } = await withContext(notifiedAlertOf({ ...webhook, acknowledged: null }))
    expect(surroundings).toMatch(
      new RegExp(`Deployment podguard/admission: .*by ${causeOf('podguard').user}. Affected: .*Deployment mail/mailer`),
    )
  })

  it('names the denied request and the client in the notification about a lost permission', () => {
    const problem = atEnd.items.find(({ symptoms }) => symptoms[0].name.includes('binding-deleted'))
    expect(problemText(problem)).toMatch(/^Cause: binding-deleted\/sync can no longer .* → RoleBinding/)
    expect(objectName({ kind: 'User', namespace: 'shop', name: 'erin' })).toBe('User erin')
  })

  it('previews the rule for clients that lost a permission', async () => {
    const { reader, cluster } = histories.etcd
    const { firings } = await backtest({
      reader,
      cluster,
      rule: builtInRules.find(({ name }) => name === 'ClientLostPermission'),
      fromMs: recording.endMs - 10 * minuteMs,
      toMs: recording.endMs + 20 * minuteMs,
      intervalMs: minuteMs,
      series: false,
      thresholds: [],
      elapsedMs: () => 0,
    })
    expect(firings.map(({ labels }) => labels.namespace).sort()).toEqual(['binding-deleted', 'role-narrowed'])
  })
})
