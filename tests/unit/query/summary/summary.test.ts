// @module-tag exhaustive

import markdownIt from 'markdown-it'
import { expect, it, onTestFinished } from 'vitest'
import { limitedReader } from '@/lib/access/limitedReader'
import { downloads } from '@/lib/api/handlers'
import { endpoints } from '@/lib/contract'
import { timeOf } from '@/lib/core/time/instant'
import { hourMs, minuteMs } from '@/lib/core/time/lengths'
import { imageOf as image } from '@/lib/demo/story/names'
import { totalsText } from '@/lib/format/summary'
import { openOperatorWriter } from '@/lib/store'
import { quoting } from '../../../support/alerts/sentTexts'
import { replayedCluster } from '../../../support/history/replayedCluster'
import { scriptedDay, setEntry, setImage } from '../../../support/history/scriptedDay'

const startMs = Date.UTC(2026, 0, 1)
const minuteOf = (time: string | null) => time && Math.floor((Date.parse(time) - startMs) / minuteMs)
const rowsOf = ({ items }) =>
  items.map(({ state, from, title, author, outcome }) => [state, minuteOf(from), title, author, outcome])

async function textOf(day, name: 'report' | 'reportOfAll', query: object, reader = quoting(day.reader)) {
  const scope = { reader, nowMs: day.nowMs(), version: '1', externalUrl: 'https://scope.example' }
  const input = { ...endpoints[name].query.parse(query), ...(name === 'report' && { cluster: 'prod' }) }
  return (await Array.fromAsync((await downloads[name](scope, input)).pieces)).join('')
}

it('has one row for each cause of a bad morning, and what still fails comes first', { timeout: 120_000 }, async () => {
  const day = await scriptedDay({
    startMs,
    minutes: 120,
    etcd: { crashAt: 70, blind: [90, 100] },
    script: {
      5: setImage('search', image('search', '1.0.0')),
      20(world) {
        setEntry('checkout-config', 'DB_POOL', '40')(world)
        setImage('checkout', image('checkout', '2.0-debug'))(world)
      },
      33: setImage('checkout', image('checkout', '1.9.3'), 'kubectl-rollout'),
      50: setEntry('search-config', 'MODE', 'kiwi'),
      60: setEntry('search-config', 'MODE', 'plum'),
      105: setImage('payments', image('payments', '5.0-rcl'), 'argocd-controller'),
    },
  })
  const summary = await day.request('summary', { from: '-2h' })
  const [ben, argo] = ['ben@shop.example', 'argocd/argocd-application-controller']
  expect(rowsOf(summary)).toEqual([
    ['open', 105, 'Deployment shop/payments cannot pull its image', argo, 'Open for 14 min'],
    ['over', 89, "etcd's health was not recorded for 10 min", null, 'Recording resumed'],
    ['over', 69, expect.stringContaining('etcd-1'), null, 'Over after 2 min'],
    ['over', 20, 'Deployment shop/checkout has Pods that crash', null, 'Rolled back, over after 12 min'],
    ['routine', 60, 'Changed ConfigMap shop/search-config', ben, ''],
    ['routine', 50, 'Changed ConfigMap shop/search-config', ben, ''],
    ['routine', 20, 'Changed ConfigMap shop/checkout-config', ben, ''],
    ['routine', 5, 'Deploy of Deployment shop/search', ben, 'Rolled out'],
  ])
  const [failing, , incident, undone, edit] = summary.items
  expect(failing.alerts).toEqual([{ rule: 'WorkloadRolloutFailed', isFiring: true }])
  expect(undone.detail).toMatch(
    /^Possibly related: .*by ben@shop\.example.*Deploy of Deployment shop\/checkout.*ended by.*2\.0-debug → 1\.9\.3.*ada@shop\.example/,
  )
  expect(edit.detail).toContain('plum')
  const [lane] = summary.lanes
  expect(lane.counts).toMatchObject({ incidents: 1, leaderChanges: 0, failedDeploys: 2, deploys: 1, edits: 3 })
  expect(lane.unrecorded.map(({ from, to }) => [minuteOf(from), minuteOf(to)])).toEqual([[89, 100]])

  // A past range knows how its events ended, and a limit hides no trouble behind routine work.
  const early = await day.request('summary', { from: `${day.msOf(10)}`, to: `${day.msOf(25)}` })
  expect(rowsOf(early)).toEqual([['over', 20, undone.title, null, 'Over after 12 min'], rowsOf(summary)[6]])
  const late = await day.request('summary', { from: '-5m' })
  expect(rowsOf(late)).toEqual([['open', 105, failing.title, argo, 'Open for 14 min']])
  const short = await day.request('summary', { from: '-2h', limit: '1' })
  expect([short.items.map(({ state }) => state), short.omitted]).toEqual([
    ['open', 'over', 'routine'],
    { open: 0, over: 2, routine: 3 },
  ])

  for (const text of [
    await textOf(day, 'reportOfAll', { from: '-2h' }),
    await textOf(day, 'report', { from: '-2h', format: 'markdown' }),
    await textOf(day, 'report', { from: '-2h' }),
  ]) {
    for (const { title } of summary.items) expect(text.replaceAll('&#39;', "'")).toContain(title)
    expect(text).toContain('MODE')
    expect(text).not.toMatch(/kiwi|plum/)
  }
  const masked = await textOf(day, 'report', { from: '-2h', mask: 'true' })
  expect(masked).toContain('2 failed deploys')
  expect(masked).not.toMatch(/checkout|shop/)

  const id = incident.href.split('/').at(-1)
  const postmortem = markdownIt().render(await textOf(day, 'report', { incident: id, format: 'markdown' }))
  expect(postmortem).toContain(`<a href="https://scope.example${incident.href}">`)
  expect(postmortem).toMatch(/Impact.*Cause.*Confidence.*fired.*etcd-1 is down.*Leader change.*is back.*ended/s)

  const viewerOf = (namespace: string) =>
    limitedReader(quoting(day.reader), { role: 'viewer', clusters: null, namespaces: [namespace] })
  const inShop = await day.request('summary', { from: '-2h' }, viewerOf('shop'))
  expect(inShop.items).toEqual(summary.items.filter(({ kind }) => kind === 'deploy' || kind === 'edit'))
  const elsewhere = await day.request('summary', { from: '-2h' }, viewerOf('data'))
  expect(elsewhere.items).toEqual([])
  expect(Object.values(elsewhere.lanes[0].counts).filter(Boolean)).toEqual([])
  expect(JSON.stringify(elsewhere) + (await textOf(day, 'reportOfAll', {}, viewerOf('data')))).not.toMatch(
    /shop|etcd-1/,
  )
})

it('shares the row of a gap between clusters, and takes one line for a quiet day', { timeout: 120_000 }, async () => {
  const quiet = { startMs, minutes: 40, etcd: { blind: [20, 30] } }
  const prod = await scriptedDay(quiet)
  await scriptedDay({ ...quiet, name: 'staging', beside: prod })
  const { items } = await prod.request('summary', { from: '-40m' })
  expect(items).toMatchObject([{ kind: 'gap', clusters: ['prod', 'staging'] }])
  const text = await textOf(prod, 'reportOfAll', { from: `${startMs}`, to: `${prod.msOf(15)}` })
  expect(text.trim().split('\n').slice(2)).toEqual([expect.stringMatching(/^No incident, alert, deploy or change/)])
})

it('asks for nobody while the alert is silenced, and lists it either way', { timeout: 120_000 }, async () => {
  const rule = {
    name: 'Busy',
    enabled: true,
    measure: { kind: 'changes', where: {}, by: [], windowMs: hourMs },
    comparison: '>',
    // Without a pending period, its alert would be a notice.
    thresholds: [{ severity: 'critical', value: 0, forMs: 1_000 }],
  }
  const writes = [{ atMs: startMs + 1_000, key: '/app/mode', value: Buffer.from('a') }]
  const day = await replayedCluster({ startMs, writes, rules: [endpoints.createAlertRule.body.parse(rule)] })
  await day.runUntil(startMs + 2 * minuteMs)
  const stateOf = async () => (await day.request('summary')).items.find(({ severity }) => severity === 'critical').state
  expect(await stateOf()).toBe('open')
  const operator = await openOperatorWriter({ databaseUrl: day.databaseUrl, clock: { nowMs: day.nowMs } })
  onTestFinished(operator.close)
  const matchers = [{ name: 'alertname', op: '=', value: 'Busy' }]
  await operator.saveSilence({
    id: 's',
    matchers,
    startsMs: startMs,
    endsMs: startMs + hourMs,
    reason: '',
    author: 'ada',
    createdMs: startMs,
    updatedMs: startMs,
  })
  expect(await stateOf()).toBe('over')
})

it('finds an edit behind the heartbeats of an application, and keeps a key that changes rarely', async () => {
  const put = (second: number, key: string, value: string | null) => ({
    atMs: startMs + second * 1_000,
    key,
    value: value && Buffer.from(value),
  })
  const workers = [0, 1, 2, 3, 4].map((at) => `/app/workers/w${at}`)
  const beats = Array.from({ length: 200 }, (_, at) => workers.map((key) => put(20 + 10 * at, key, `{"seen":${at}}`)))
  const rare = Array.from({ length: 10 }, (_, at) => put(3_000 + 700 * at, '/app/limit', `${at}`))
  const day = await replayedCluster({
    startMs,
    setup: [...workers, '/app/mode', '/app/limit'].map((key) => put(0, key, '{}')),
    writes: [
      put(5, '/app/mode', 'safe'),
      ...beats.flat(),
      put(2_100, workers[1], '{"seen":199,"paused":true}'),
      put(2_500, workers[0], null),
      ...rare,
    ],
    rules: [],
  })
  await day.runUntil(startMs + 3 * hourMs, hourMs)
  const { items, caveats } = await day.request('summary', { limit: '50' })
  expect(items.map(({ title }) => title)).toEqual([
    ...rare.map(() => 'Changed /app/limit'),
    'Deleted /app/workers/w0',
    'Changed /app/workers/w1',
    'Changed /app/mode',
    '5 keys rewritten again and again',
  ])
  expect(caveats.filter(({ kind }) => kind === 'limit')).toEqual([
    expect.objectContaining({ text: expect.stringContaining('Edits of the keys that are rewritten') }),
  ])
})

it('counts a series of new keys exactly, names its prefix and start, and counts only the edits around it for people', async () => {
  const put = (second: number, key: string) => ({ atMs: startMs + second * 1_000, key, value: Buffer.from('a') })
  const burst = Array.from({ length: 1_234 }, (_, at) => put(120 + at, `/jobs/queue/${at}`))
  const spelled = (number: number) => `o${String(number).replace(/\d/g, (digit) => 'ghijklmnop'[digit])}`
  const scattered = Array.from({ length: 400 }, (_, at) => put(4_000 + at, `/tenant-${spelled(at)}/plan`))
  const writes = [put(5, '/app/config/early'), ...burst, put(1_400, '/app/config/a'), ...scattered]
  const day = await replayedCluster({ startMs, writes, rules: [] })
  await day.runUntil(startMs + 2 * hourMs, hourMs)
  const summary = await day.request('summary', { to: `${startMs + hourMs}` })
  expect(summary.items.map(({ title, from, detail }) => [title, minuteOf(from), detail])).toEqual([
    ['Created /app/config/a', 23, expect.any(String)],
    [expect.stringContaining('under /jobs/queue/'), 2, '1,234 changes'],
    ['Created /app/config/early', 0, expect.any(String)],
  ])
  expect(totalsText(summary)).toBe('2 changes by people')
  expect(totalsText(await day.request('summary'))).toBe('at least 300 changes by people')
})

it('reports as many events as the screen can list, and counts the others', async () => {
  const keys = Array.from({ length: 203 }, (_, at) => `/app/setting-${at}`)
  const writes = keys.map((key, at) => ({ atMs: startMs + (at + 1) * 6 * minuteMs, key, value: Buffer.from('on') }))
  const day = await replayedCluster({ startMs, writes, rules: [] })
  await day.runUntil(startMs + 21 * hourMs, 7 * hourMs)
  const keysIn = (text: string) => text.match(/(?<=Created )\/app\/setting-\d+/g)
  const { items, omitted } = await day.request('summary', { limit: '200' })
  const listed = keysIn(items.map(({ title }) => title).join())
  expect([listed, omitted.routine]).toEqual([keys.slice(3).reverse(), 3])
  for (const text of [
    await textOf(day, 'reportOfAll', {}),
    await textOf(day, 'report', { from: '-24h', format: 'markdown' }),
  ]) {
    expect(keysIn(text)).toEqual(listed)
    expect(text).toContain('And 3 more')
  }
  expect(keysIn(await textOf(day, 'report', { from: '-24h' }))).toEqual(expect.arrayContaining(listed))
})

const write = (second: number, name: string, generation: number, tag: string, ready: number, more = {}) => ({
  atMs: startMs + second * 1_000,
  key: `/registry/deployments/${name === 'solo' ? 'data' : 'shop'}/${name}`,
  value: Buffer.from(
    JSON.stringify({
      apiVersion: 'apps/v1',
      kind: 'Deployment',
      metadata: {
        name,
        namespace: name === 'solo' ? 'data' : 'shop',
        uid: name,
        generation,
        managedFields: [
          { manager: name === 'solo' ? 'tide' : 'kubectl', time: timeOf(startMs + generation * 24 * hourMs) },
        ],
      },
      spec: { replicas: 1, template: { spec: { containers: [{ name, image: image(name, tag) }] } } },
      status: {
        observedGeneration: generation,
        replicas: 1,
        updatedReplicas: 1,
        readyReplicas: ready,
        availableReplicas: ready,
        conditions: [
          { type: 'Available', status: 'True' },
          { type: 'Progressing', status: 'True', reason: ready ? 'NewReplicaSetAvailable' : 'ReplicaSetUpdated' },
        ],
        ...more,
      },
    }),
  ),
})

it('does not say "Rolled out" of a command that was partly undone, and keeps a later failure apart from it', async () => {
  const names = ['api', 'web', 'cart', 'solo']
  const conditions = [{ type: 'ReplicaFailure', status: 'True', reason: 'FailedCreate' }]
  const day = await replayedCluster({
    startMs,
    rules: [],
    setup: names.map((name) => write(0, name, 1, '1', 1)),
    writes: [
      ...names.map((name, at) => write(10 + at / 10, name, 2, '2', 0)),
      ...['web', 'cart', 'solo'].map((name) => write(20, name, 2, '2', 1)),
      write(50, 'solo', 2, '2', 0, { conditions }),
      write(200, 'api', 3, '1', 1),
    ],
  })
  await day.runUntil(startMs + 5 * minuteMs)
  expect((await day.request('summary')).items).toEqual(
    expect.arrayContaining([
      expect.objectContaining({ state: 'open', kind: 'problem', title: 'Deployment data/solo cannot create its Pods' }),
      expect.objectContaining({ state: 'routine', title: 'Deploy of Deployment data/solo' }),
      expect.objectContaining({ title: 'Deploy of Deployment shop/api and 2 more', outcome: 'Rolled back' }),
    ]),
  )
})

it('lists only the newest deploys of a long range, says so, and keeps an older one that failed', async () => {
  const later = Array.from({ length: 510 }, (_, at) => [
    write(2_400 + 120 * at, 'solo', at + 2, `${at + 2}`, 0),
    write(2_410 + 120 * at, 'solo', at + 2, `${at + 2}`, 1),
  ])
  const day = await scriptedDay({
    startMs,
    minutes: 18 * 60,
    script: {
      5: setImage('checkout', image('checkout', '2.0-debug')),
      12: setImage('checkout', image('checkout', '1.9.3'), 'kubectl-rollout'),
    },
    later: [write(2_000, 'solo', 1, '1', 1), ...later.flat()],
  })
  const whole = await day.request('summary')
  expect(whole.lanes[0].counts).toMatchObject({ deploys: 500, failedDeploys: 1 })
  expect(totalsText(whole)).toContain('at least 500 other deploys')
  expect(whole.caveats.map(({ text }) => text)).toContain('Deploys before 2026-01-01 01:00:00 UTC are not listed.')
  expect(totalsText(await day.request('summary', { from: '2026-01-01T00:59:00Z' }))).toMatch(/(?<!least )500 deploys/)
}, 120_000)

it('keeps an incident open until its member is seen to work', { timeout: 120_000 }, async () => {
  const day = await scriptedDay({ startMs, minutes: 30, etcd: { crashAt: 10, isUnseenAfterwards: true } })
  expect((await day.request('summary', { from: '-30m' })).items).toContainEqual(
    expect.objectContaining({ kind: 'incident', state: 'open', outcome: 'Not yet seen to recover' }),
  )
})
