// @module-tag slow

import { afterAll, beforeAll, expect, it } from 'vitest'
import { limitedReader } from '@/lib/access/limitedReader'
import { openClusterView } from '@/lib/alerts'
import { builtInRules } from '@/lib/alerts/builtin'
import { ClusterRules } from '@/lib/alerts/engine/clusterRules'
import { endCheckOf } from '@/lib/alerts/engine/endCheck'
import { notifiedAlertOf } from '@/lib/alerts/notify/notification'
import { effectiveRules } from '@/lib/alerts/rules/effectiveRules'
import { explain } from '@/lib/query/explain/explain'
import { sentAt } from '@/tests/support/alerts/sentTexts'
import { openSituations, type RecordedSituations } from '../../support/history/recordedSituations'
import { recordProblems } from '../../support/history/recordProblems'
import { scoreExplanations } from '../../support/history/scoreExplanations'
import { readRecording } from '../../support/history/situationRecording'
import { runCli } from '../../support/product/runCli'
import { alertOf } from '../alerts/notify/messageFixture'

/** Replays tests/acceptance/situations/inferenceSituations.ts. The expected causes come from the log of its driver. */

const recording = readRecording(new URL('../../fixtures/kubernetes/inference.br', import.meta.url))
let history: RecordedSituations
beforeAll(async () => {
  history = await openSituations('apiserver', recording)
  await recordProblems(history, history.quietUntilMs)
})
afterAll(() => history.close())

const questionsOf = (name: string) => recording.questions.filter(({ situation }) => situation === `infer-${name}`)
const iso = (ms?: number) => ms && new Date(ms).toISOString()
const ask = ({ key, atMs, sinceMs }, reader = history.reader) =>
  explain(
    { reader, nowMs: history.quietUntilMs, version: '' },
    { cluster: 'prod', key, at: iso(atMs), since: iso(sinceMs) },
  )

it('gives each breaking change as the cause or the first suspect, and blames no other', async () => {
  const { rightShare, provenShare, wrong, report } = await scoreExplanations(history)
  expect([rightShare, wrong], report).toEqual([1, []])
  expect(provenShare, report).toBeGreaterThanOrEqual(5 / 27)
})

it('suspects nobody of an outside failure, even after a new Pod has read a harmless edit', async () => {
  for (const question of [...questionsOf('outside'), ...questionsOf('registry')])
    expect(await ask(question)).toMatchObject({ state: 'problem', causes: [], suspects: [] })
})

it('lists a Helm upgrade once, and offers no rollback for an edited Secret', async () => {
  expect((await ask(questionsOf('release')[0])).suspects).toMatchObject([
    { name: 'settings', operation: [{ name: 'web' }], canRollBack: true },
  ])
  expect((await ask(questionsOf('cronjob')[0])).causes[0]).toMatchObject({ kind: 'Secret', canRollBack: false })
})

it('shows a limited caller no suspect from another namespace', async () => {
  const reader = limitedReader(history.reader, { role: 'viewer', clusters: null, namespaces: ['infer-dns'] })
  const { suspects } = await ask(questionsOf('dns')[0], reader)
  expect(new Set(suspects.map(({ namespace }) => namespace))).toEqual(new Set(['infer-dns']))
})

it('rejects a failure that begins after the explained time', async () => {
  const [question] = questionsOf('flag')
  await expect(ask({ ...question, sinceMs: question.atMs + 1_000 })).rejects.toThrow('since must be')
})

it('prints the suspects with their reasons', async () => {
  const [{ key, sinceMs, cause }] = questionsOf('flag')
  const args = ['explain', key, '--since', iso(sinceMs), '--at', String(recording.lastRevision)]
  const { out, err } = await runCli(args, { env: { DATABASE_URL: history.databaseUrl } })
  expect(out, err).toMatch(
    new RegExp(`Possibly related:\n1. ConfigMap infer-flag/flags: .*by ${cause.user}.*\n +Why it may be the cause: `),
  )
})

it('announces each problem with its cause or suspect', async () => {
  const { reader, cluster, quietUntilMs: nowMs } = history
  const expected = [
    ['cronjob', 'WorkloadNotConverged', 'Secret'],
    ['egress', 'ServiceLostEndpoints', 'Possibly related: NetworkPolicy'],
    ['ingress', 'RouteUnavailable', 'Cause: '],
    ['autoscaler', 'AutoscalerFailing', 'Cause: '],
    ['volume', 'VolumeClaimUnbound', 'Cause: '],
    ['namespace', 'DeletionHangs', 'Cause: '],
  ]
  const rules = new ClusterRules(cluster, openClusterView(reader, cluster), [])
  rules.setRules(effectiveRules(builtInRules, []).filter(({ rule }) => expected.some(([, name]) => name === rule.name)))
  const { alerts } = await rules.evaluateCycle({ nowMs, maxStepMs: 60_000, signal: new AbortController().signal }, 0)
  const withContext = sentAt(reader, nowMs)
  for (const [name, rule, text] of expected) {
    const own = alerts.filter(({ labels }) => (labels.namespace ?? labels.name) === `infer-${name}`)
    expect(new Set(own.map(({ annotations }) => annotations.problem)), name).toEqual(new Set([expect.any(String)]))
    const alert = own.find((one) => one.rule === rule)
    const { surroundings, brief } = await withContext({
      ...notifiedAlertOf({ ...alert, acknowledged: null }),
      firing: true,
    })
    expect(surroundings).toMatch(new RegExp(`${text}.*by ${questionsOf(name)[0].cause.user}`))
    if (name === 'ingress') expect(brief.next).toMatch(/^Review the change to Service infer-ingress\/web/)
  }
})

it.each([
  ['was deleted', 'Service', 'web', 'subject-gone'],
  ['still exists', 'Ingress', 'shop', undefined],
  ['was never recorded', 'Widget', 'shop', undefined],
])('says whether the object of an ended alert %s', async (_, kind, name, reason) => {
  const { reader, cluster, quietUntilMs: nowMs } = history
  const [deletion] = questionsOf('ingress')[0].cause.changes
  const [created] = await reader.changes(
    cluster,
    { epoch: 1, key: Buffer.from(deletion.key) },
    { limit: 1, order: 'asc', after: null },
  )
  const labels = { object_kind: kind, namespace: 'infer-ingress', name }
  const ended = { labels, activeMs: created.atMs + 1, startsMs: created.atMs + 1, endsMs: nowMs }
  const rule = builtInRules.find(({ measure }) => measure.state === 'problem-route-seconds')
  expect(await endCheckOf(reader, cluster)(rule, ended, nowMs)).toBe(reason ?? null)
})

it('quotes the value of a suspect only for a channel that has opted in', async () => {
  const { reader, quietUntilMs: nowMs } = history
  const withContext = sentAt(reader, nowMs)
  const alert = alertOf('a', { labels: { kind: 'Deployment', namespace: 'infer-release', name: 'web' } })
  const textFor = async (quoteValues: boolean) =>
    (await withContext(alert, 'firing', { alerts: [alert], quoteValues })).surroundings
  expect(await textFor(true)).toContain('STORE s3://a → s4://a')
  expect(await textFor(false)).toBe((await textFor(true)).replace('STORE s3://a → s4://a', 'key STORE changed'))
})
