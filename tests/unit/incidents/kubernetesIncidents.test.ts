// @module-tag slow

import { expect, it, onTestFinished } from 'vitest'
import { limitedReader } from '@/lib/access/limitedReader'
import { downloads, handlers } from '@/lib/api/handlers'
import { cleanupCutoffs } from '@/lib/collector/cleanup'
import { redactOf } from '@/lib/config/clusters/redactSettings'
import { endpoints, recommendedRetention } from '@/lib/contract'
import { dayMs } from '@/lib/core/time/lengths'
import { imageOf } from '@/lib/demo/story/names'
import { maskedReader } from '@/lib/redaction/maskedReader'
import { openOperatorWriter } from '@/lib/store'
import { kindsOf } from '../../support/history/caveats'
import { openTables } from '../../support/history/databaseTables'
import { scriptedDay, setImage } from '../../support/history/scriptedDay'
import { runCli } from '../../support/product/runCli'

const startMs = Date.UTC(2026, 0, 1)
const image = (tag: string) => imageOf('payments', tag)
const title = 'Deployment shop/payments cannot pull its image'
const timeout = 120_000

/** A deploy fails in minute 5, and is corrected in minute 12. */
async function failedDeploy() {
  const day = await scriptedDay({
    startMs,
    minutes: 30,
    script: {
      5: setImage('payments', image('5.0-rcl')),
      12: setImage('payments', image('5.0-rc1'), 'kubectl-rollout'),
    },
  })
  const [{ id }] = (await day.request('incidents', { about: 'kubernetes' })).items
  const scopeOf = (reader = day.reader, nowMs = day.nowMs()) => ({ reader, nowMs, version: '' })
  const ask = async (name: string, query: object, scope = scopeOf()) =>
    endpoints[name].response.parse(
      await (await handlers[name]())(scope, { ...query, ...endpoints[name].query?.parse(query), cluster: 'prod' }),
    )
  const markdown = async (scope = scopeOf()) => {
    const input = { ...endpoints.report.query.parse({ incident: id, format: 'markdown' }), cluster: 'prod' }
    return (await Array.fromAsync((await downloads.report(scope, input)).pieces)).join('')
  }
  return { ...day, id, scopeOf, ask, markdown }
}

it('has a list, a page, notes, Markdown, the search and the CLI, and stays out of those about etcd', {
  timeout,
}, async () => {
  const { id, ask, markdown, scopeOf, databaseUrl, nowMs, msOf } = await failedDeploy()
  expect((await ask('incidents', {})).items).toEqual([])
  expect((await ask('incidents', { about: 'all' })).items).toMatchObject([{ id, title }])
  expect((await ask('search', { q: 'payments image' })).storedIncidents).toMatchObject([{ id, title }])
  expect((await ask('search', { q: 'checkout image' })).storedIncidents).toEqual([])

  const { problem, from, to } = await ask('incident', { id })
  expect(Date.parse(from) - msOf(5)).toBeLessThan(15_000)
  const { items } = await ask('workloads', { q: 'payments', kind: 'Deployment' })
  expect(items).toMatchObject([{ health: 'Healthy', healthSince: to }])
  expect(problem).toMatchObject({ isProven: true, isFixProven: true, isEndUnseen: false })
  // The change was corrected, so its rollback would conflict.
  expect(problem.cause).toMatchObject({ user: 'ben@shop.example', canRollBack: false })
  expect(problem.fix).toMatchObject({ user: 'ada@shop.example', summary: expect.stringContaining('5.0-rc1') })
  expect(problem.objects[0].summary).toContain('cannot pull image')

  const operator = await openOperatorWriter({ databaseUrl, clock: { nowMs } })
  onTestFinished(operator.close)
  const scope = { ...scopeOf(), operator, caller: { name: 'ada' } }
  await (await handlers.addIncidentNote())(scope, {
    cluster: 'prod',
    id,
    body: { text: 'A typo', verdict: 'confirmed' },
  })
  expect(await markdown()).toMatch(
    /payments cannot pull its image.*ada confirmed the cause: The change to Deployment.*Root cause.*Ended by.*has recovered.*A typo/s,
  )

  const cli = (...args: string[]) => runCli(['incidents', ...args], { env: { DATABASE_URL: databaseUrl } })
  const range = ['--from', '2026-01-01T00:00:00Z']
  expect((await cli(...range)).out).toContain(title)
  expect(JSON.parse((await cli(...range, '--json')).out).items).toEqual([])
  expect(JSON.parse((await cli(...range, '--json', '--about', 'all')).out).items).toMatchObject([{ id }])
  expect((await cli(id)).out).toMatch(/Root cause:.*5\.0-rcl.*Ended by:.*Timeline:/s)
})

it('stores no recorded text, so that a later rule hides it', { timeout }, async () => {
  const { id, ask, markdown, scopeOf, reader, databaseUrl } = await failedDeploy()
  expect(JSON.stringify(await ask('incident', { id }))).toContain('5.0-rcl')
  const tables = openTables(databaseUrl)
  onTestFinished(() => tables.close())
  expect(tables.cell('SELECT document FROM problem')).not.toMatch(/5\.0-rc|registry\.example/)

  const redact = redactOf({ redact: { resources: ['deployments', 'replicasets', 'pods', 'events'] } }, () => '')
  const masked = scopeOf(maskedReader(reader, [{ name: 'prod', kubernetesPrefixes: [], redact }], Buffer.alloc(32, 1)))
  const answers = [await ask('incident', { id }, masked), await ask('incidents', { about: 'all' }, masked)]
  expect(answers[0].problem.cause).toMatchObject({ name: 'payments', user: 'ben@shop.example' })
  expect(JSON.stringify(answers) + (await markdown(masked))).not.toContain('5.0-rc')
})

it('keeps its times, cause and fix after the status changes have expired', { timeout }, async () => {
  const { id, ask, scopeOf, reader, writer, cluster, ownership } = await failedDeploy()
  const before = await ask('incident', { id })
  const nowMs = startMs + 300 * dayMs
  const run = { ownership: () => ownership, signal: new AbortController().signal, pause: async () => {} }
  await writer.retain(cluster, { ...run, cutoffs: cleanupCutoffs(recommendedRetention, nowMs), nowMs: () => nowMs })
  expect((await reader.horizons(cluster)).map((one) => one.class)).toContain('status')

  const after = await ask('incident', { id }, scopeOf(reader, nowMs))
  const gist = ({ title, from, to, problem: { cause, fix, isProven } }) => [
    title,
    from,
    to,
    isProven,
    ...[cause, fix].flatMap(({ revision, user, summary }) => [revision, user, summary]),
  ]
  expect(gist(after)).toEqual(gist(before))
  expect(after.problem.causes.at(-1)).toMatchObject({ name: 'payments', change: null })
})

it('is shown to a viewer of its namespace without its notes, and to no other viewer', { timeout }, async () => {
  const { id, ask, markdown, scopeOf, reader, databaseUrl, nowMs, cluster } = await failedDeploy()
  const operator = await openOperatorWriter({ databaseUrl, clock: { nowMs } })
  onTestFinished(operator.close)
  await operator.addIncidentNote(cluster, id, { by: 'ada', text: 'See bank/ledger', verdict: null, cause: null })
  const viewerOf = (namespace: string) =>
    scopeOf(limitedReader(reader, { role: 'viewer', clusters: null, namespaces: [namespace] }))

  const own = await ask('incidents', { about: 'all' }, viewerOf('shop'))
  expect([own.items.map((one) => one.id), kindsOf(own).includes('scope')]).toEqual([[id], true])
  expect(await markdown(viewerOf('shop'))).toMatch(/Root cause/)
  expect(await markdown(viewerOf('shop'))).not.toContain('ledger')
  expect(await markdown()).toContain('ledger')

  expect((await ask('incidents', { about: 'all' }, viewerOf('data'))).items).toEqual([])
  expect((await ask('search', { q: 'payments image' }, viewerOf('data'))).storedIncidents).toEqual([])
  await expect(ask('incident', { id }, viewerOf('data'))).rejects.toMatchObject({ code: 'NOT_FOUND' })
})

it('does not say that a workload recovered if another failure followed', { timeout }, async () => {
  const script = { 5: setImage('payments', image('5.0-rcl')), 9: setImage('payments', image('5.1-rcl')) }
  const day = await scriptedDay({ startMs, minutes: 15, script })
  const { items } = await day.request('incidents', { about: 'kubernetes' })
  expect(items.map(({ to, problem }) => [to === null, problem.cause.summary.split(' → ')[1]])).toEqual([
    [true, '5.1-rcl'],
    [false, '5.0-rcl'],
  ])
  const { problem } = await day.request('incident', { id: items[1].id })
  expect(problem.timeline.map(({ text }) => text).join()).toMatch(/^(?!.*recovered).*payments failed in another way/)
  expect((await day.request('summary')).items[1].outcome).toMatch(/^Followed by another failure/)
})

it('leaves a healthy deploy its own row, although its author broke another workload seconds later', {
  timeout,
}, async () => {
  const both = (world) => {
    setImage('search', imageOf('search', '1.0.0'))(world)
    setImage('payments', image('5.0-rcl'))(world)
  }
  const day = await scriptedDay({ startMs, minutes: 12, script: { 5: both } })
  const { items, lanes } = await day.request('summary')
  expect(items.filter(({ kind }) => kind === 'deploy')).toMatchObject([
    { state: 'open', title, detail: expect.not.stringMatching(/search|1 more/) },
    { state: 'routine', title: 'Deploy of Deployment shop/search', outcome: 'Rolled out' },
  ])
  expect(lanes[0].counts).toMatchObject({ failedDeploys: 1, deploys: 1 })
})
