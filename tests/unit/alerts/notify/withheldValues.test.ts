// @module-tag slow

import { expect, it, onTestFinished } from 'vitest'
import { ChannelWorker } from '@/lib/alerts/notify/channelWorker'
import { messageRenderer } from '@/lib/alerts/notify/message/renderMessage'
import { contextAt } from '@/lib/alerts/notify/message/withContext'
import { notifiedAlertOf } from '@/lib/alerts/notify/notification'
import { Planner } from '@/lib/alerts/notify/planner'
import { createDescriber } from '@/lib/applications'
import { objectMessageSummary, plainMessageSummary } from '@/lib/applications/messageSummary'
import { systemClock } from '@/lib/core/clock'
import { FailureLog } from '@/lib/core/failureLog'
import { messageSummaryOf } from '@/lib/history/changes/messageSummaryOf'
import { openAlertStore, openNotifyStore } from '@/lib/store'
import { startHttpReceiver } from '@/tests/support/alerts/httpReceiver'
import { sentAt } from '@/tests/support/alerts/sentTexts'
import { configMap, custom, deployment, places, plain, type Version } from '@/tests/support/generators/plantedEdits'
import { seededRandom } from '@/tests/support/generators/seededRandom'
import { eachChangeRule, feedHistory } from '@/tests/support/history/feedHistory'
import { storedChanges } from '@/tests/support/history/prunedHistory'
import { replayedCluster } from '@/tests/support/history/replayedCluster'
import { scriptedWrites } from '@/tests/support/history/scriptedWrites'
import { until } from '@/tests/support/until'
import { deliver, externalUrl } from './messageFixture'
import { fakeChannel, workerSettings } from './notifyFixture'

const each = eachChangeRule('Each', {})
const annotations = {
  summary: '{{ labels.summary }}',
  description: 'Now: {{ labels.summary }}',
  own: '({{ labels.summary }})',
}
const counting = { ...each, name: 'Counting', measure: { ...each.measure, by: ['key'] } }
const templated = { ...counting, name: 'Templated', annotations }

/** Records the versions of each key as the collector would, and evaluates the rules. */
async function recorded(keys: readonly (readonly Version[])[], rules = [templated]) {
  const history = await feedHistory()
  for (const rule of rules) history.save(rule)
  const describer = createDescriber({ prefixes: [], fingerprintKey: Buffer.alloc(32) })
  const changes = keys.flatMap((versions, index) => {
    let last = { value: null, fingerprint: null }
    return versions.map(([prefix, content], at) => {
      const key = Buffer.from(`${prefix}/x${index}`)
      const value = Buffer.from(typeof content === 'string' ? content : JSON.stringify(content))
      const before = { previous: last.value, previousFingerprint: last.fingerprint }
      last = describer.describe({ op: 'put', key, value, created: at === 0, leaseId: 0n, ...before })
      return history.write({ ...last, key, significance: 'spec' })
    })
  })
  await history.append(changes)
  await history.evaluate()
  return history
}

/** Queues the alerts for the channels, and returns a function that sends the messages of one. */
async function queued({ reader, databaseUrl, nowMs }, channels) {
  const clock = systemClock
  const [writer, alerts] = [await openNotifyStore({ databaseUrl, clock }), await openAlertStore({ databaseUrl, clock })]
  onTestFinished(async () => void (await Promise.all([writer.close(), alerts.close()])))
  const planner = new Planner({
    reader,
    writer,
    loadChannels: async () => channels,
    newKey: () => crypto.randomUUID(),
    contextAt: (atMs) => contextAt(reader, atMs, new FailureLog(expect.fail)),
  })
  const ownership = await alerts.acquireAlerts('test', 3_600_000)
  for (const afterMs of [0, 30_000]) await planner.plan(nowMs + afterMs, ownership)
  return async (channel) => {
    const options = { reader, writer, deliver, clock, externalUrl, random: Math.random, log: expect.fail }
    const worker = new ChannelWorker(workerSettings(channel), {
      newKey: () => crypto.randomUUID(),
      ...options,
      render: messageRenderer(reader, { nowMs: () => nowMs }, new FailureLog(expect.fail)),
      contextAt: (atMs) => contextAt(reader, atMs, new FailureLog(expect.fail)),
      isCoordinator: () => true,
    })
    onTestFinished(() => worker.stop())
    await until('an empty outbox', async () => (await writer.waiting(channel.id, 1)).length === 0)
  }
}

it.each([
  [1, 'this release'],
  [2, 'this release'],
  [4, 'a channel that has since opted out'],
])('sends no planted value of seed %i in the messages of %s', async (seed, source) => {
  const random = seededRandom(seed)
  const pick = (from) => from[Math.floor(random() * from.length)]
  const word = (letters: string) => Array.from({ length: 9 }, () => pick(letters)).join('')
  const planted: string[] = []
  const keys = places.map((place) => {
    const texts = [0, 1, 2].map(() => word(pick(['123456789', 'abcdef0123', 'PearTree', 'xyzXYZ789_'])))
    planted.push(...texts)
    return texts.map((text, at) => place(text, at === 1 ? texts.slice(0, 2) : [text]))
  })
  const history = await recorded(keys, [each, counting, templated, { ...each, name: 'EachTemplated', annotations }])
  const { url, requests } = await startHttpReceiver()
  const channels = [
    ...['webhook', 'alertmanager', 'slack', 'teams', 'discord'].map((kind) =>
      fakeChannel(kind, { target: { kind, url } }),
    ),
    fakeChannel('body', { target: { kind: 'webhook', url, body: { text: '{{ title }} {{ text }} {{ summary }}' } } }),
    fakeChannel('template', {
      target: { kind: 'slack', url },
      template: { body: '{{ summary }} {{ labels.summary }}' },
    }),
    fakeChannel('quoting', { target: { kind: 'webhook', url }, quoteValues: true }),
  ]
  const whenQueued = source === 'this release' ? channels : channels.map((one) => ({ ...one, quoteValues: true }))
  const send = await queued(history, whenQueued)
  for (const channel of channels) {
    await send(channel)
    const bodies = requests.splice(0).map(({ body }) => body)
    const leaked = planted.filter((text) => bodies.some((body) => body.includes(text)))
    expect(bodies.length, channel.name).toBeGreaterThanOrEqual(4)
    if (channel.quoteValues) expect(leaked.length).toBeGreaterThan(planted.length * 0.8)
    else expect(leaked, channel.name).toEqual([])
    if (channel.name === 'webhook') expect(bodies.join()).toContain('"own":"(env DB of web changed)"')
  }
})

const file = (text: string) => configMap({ 'values.yaml': text })
const password = (value: string) => file(`- name: DB_PASSWORD\n  value: ${value}\n`)
const builtIn = (resource: string, kind: string, content: object): Version => [
  `/registry/${resource}/shop`,
  { apiVersion: 'v1', kind, metadata: { name: 'x' }, ...content },
]

it.each([
  ['key values.yaml: […].value changed', password, 'Pear-Tree-70', 'Pear-Tree-71'],
  ['key values.yaml: […].value changed', password, '70', '71'],
  ['key paymentKey changed', (paymentKey) => configMap({ paymentKey }), '70', '71'],
  ['key values.yaml: db.timeout 30s → 1m30s', (text) => file(`db:\n  timeout: ${text}\n`), '30s', '1m30s'],
  ['key values.yaml: db.host changed', (text) => file(`db:\n  host: ${text}\n`), 'a', 'b'],
  ['debug true → false', (debug) => configMap({ debug }), 'true', 'false'],
  ['limit 5 → 999', (limit) => configMap({ limit }), '5', '999'],
  ['key limit changed', (limit) => configMap({ limit }), '999', '1000'],
  ['env HEAP of web: 512Mi → 1.5GB', (value) => deployment({ env: [{ name: 'HEAP', value }] }), '512Mi', '1.5GB'],
  ['env TOKEN of web changed', (value) => deployment({ env: [{ name: 'TOKEN', value }] }), '1', '2'],
  ['web args[--db] changed', (text) => deployment({ args: [`--db=${text}`] }), 'a', 'b'],
  ['web args[--db] added, web args[--v=2] added', (args) => deployment({ args }), [], ['--db=a', '--v=2']],
  ['web args[--auth-pin] changed', (text) => deployment({ args: [`--auth-pin=${text}`] }), '123', '124'],
  ['env AUTH_PIN of web changed', (value) => deployment({ env: [{ name: 'AUTH_PIN', value }] }), '123', '124'],
  ['web args[1] changed', (text) => deployment({ args: ['--pin', text] }), '123', '124'],
  ['image web: 1.4 → 1.5', (image) => deployment({ image }), 'shop:1.4', 'shop:1.5'],
  ['image db:15 → db:16', (image) => custom({ spec: { image } }), 'db:15', 'db:16'],
  ['image changed', (token) => custom({ spec: { image: `https://h/i?t=${token}` } }), 'pear', 'plum'],
  ['replicas 3 → 1200', (replicas) => deployment({}, { replicas }), 3, 1200],
  [
    'web resources.limits.cpu unset → 1500m',
    (resources) => deployment({ resources }),
    undefined,
    { limits: { cpu: '1500m' } },
  ],
  ['label tier added', (labels) => configMap({}, { labels }), {}, { tier: 'gold' }],
  [
    'type ClusterIP → NodePort',
    (type) => builtIn('services/specs', 'Service', { spec: { type } }),
    'ClusterIP',
    'NodePort',
  ],
  ['Secret key "db" changed', (db) => builtIn('secrets', 'Secret', { data: { db } }), 'MQ==', 'Mg=='],
  ['10 → 99', plain, '10', '99'],
  ['value changed', plain, 'a', 'b'],
  ['clients.… changed', (clients) => plain({ clients }), {}, { ['a1'.repeat(16)]: 'ada' }],
])('says "%s"', async (expected, place, before, after) => {
  const { reader, nowMs, fired } = await recorded([[place(before), place(after)]])
  const alert = await sentAt(reader, nowMs)(notifiedAlertOf((await fired({ asStored: true }))[0]))
  expect(alert.summary).toBe(expected)
})

it('keeps recognizable credentials out of the stored summary too', async () => {
  const { fired } = await recorded([
    ['Pear-Tree-70', 'Pear-Tree-71'].map(password),
    ['a1', 'b2'].map((digits) => configMap({ paymentKey: digits.repeat(16) })),
  ])
  expect((await fired()).map(({ summary }) => summary).sort()).toEqual([
    'key paymentKey changed',
    'key values.yaml: [DB_PASSWORD].value changed',
  ])
})

it('quotes no generated value in a channel with quoteValues, although History shows it', async () => {
  const versions = ['a1', 'b2'].map((digits) => configMap({ payment: digits.repeat(16), mode: digits }))
  const { reader, nowMs, fired } = await recorded([versions])
  expect((await fired())[0].summary).toContain('b2'.repeat(16))
  const alert = notifiedAlertOf((await fired({ asStored: true }))[0])
  const { summary } = await sentAt(reader, nowMs)(alert, 'firing', { quoteValues: true })
  expect(summary.split(', ').sort()).toEqual(['mode a1 → b2', 'payment … → …'])
})

it('leaves out the details that it cannot read', async () => {
  const { reader, nowMs, fired } = await recorded([[plain('pear'), plain('plum')]])
  const alert = notifiedAlertOf((await fired({ asStored: true }))[0])
  const failing = { ...reader, valueAt: () => Promise.reject(new Error('down')) }
  const logged: string[] = []
  const sent = await sentAt(failing, nowMs, (line) => logged.push(line))(alert)
  expect([sent.summary, logged[0]]).toEqual(['the details are not available', expect.stringContaining('down')])
  expect(JSON.stringify(sent)).not.toMatch(/pear|plum/)
})

const summaryOf = (before: Version, after: Version) => objectMessageSummary(before[1], after[1])

it.each([
  ['Xk29fPq81LmZr47TbVw03NcYdHs6', 'clients.….tier changed'],
  ['f3a91c07be5d48e2a6c4d09b7e1f5a28', 'clients.….tier changed'],
  ['sk_live_notARealKey0123456789', 'clients.….tier changed'],
  ['SG.x7Kq2mPz9LbT4wYc.Vn3Rj8Hs5Df1Ga6U', 'clients.SG.….….tier changed'],
  ['spring.datasource.maximumPoolSize', 'clients.spring.datasource.maximumPoolSize.tier changed'],
])('names a setting below %s in a file as "%s"', (name, expected) => {
  const [before, after] = ['free', 'pro'].map((tier) =>
    configMap({ 'a.yaml': `clients:\n  ${name}:\n    tier: ${tier}\n` }),
  )
  expect(summaryOf(before, after)).toBe(`key a.yaml: ${expected}`)
})

it.each(['shop:{{ tag }}', 'shop:1.5 ', 'https://registry.example/shop:1.5'])('names the invalid image %j', (image) => {
  expect(summaryOf(deployment({ image: 'shop:1.4' }), deployment({ image }))).toBe('image web changed')
})

it.each([
  ['clients', 'c3f1b2a4-7d9e-4c55-8a10-2b6f0e9d7c41', '…'],
  ['clients', 'Xk29fLq0Zp7Rw3Ty', '…'],
  ['apiKeys', 'pear', '…'],
  ['clients', 'billing', 'billing'],
])('names the new key %s.%s of a map as "%s"', (map, name, shown) => {
  const [before, after] = [{ a: 'b' }, { a: 'b', [name]: 'x' }].map((one) =>
    Buffer.from(JSON.stringify({ [map]: one })),
  )
  expect(plainMessageSummary('/svc/gateway', before, after)).toBe(`${map}.${shown} changed`)
})

it.each([
  ['oidc:123e4567-e89b-12d3-a456-426614174000', 'oidc:…'],
  [`ghp_${'madeUp'.repeat(6)}`, '…'],
  ['oidc:ada@example.com', 'oidc:ada@example.com'],
  ['https://login.example.com#ada', 'https://login.example.com#ada'],
  ['system:serviceaccount:ci:token-cleaner', 'system:serviceaccount:ci:token-cleaner'],
])('describes the subject %s as %s', async (name, shown) => {
  const key = '/registry/rolebindings/shop/staff'
  const subjects = [{ kind: 'User', name }]
  const roleRef = { kind: 'Role', name: 'view' }
  const writer = { manager: 'kubectl' }
  const script = scriptedWrites(Date.parse('2027-01-01T00:00:00Z'))
  script.create(key, { apiVersion: 'rbac.authorization.k8s.io/v1', kind: 'RoleBinding', roleRef, subjects }, writer)
  script.patch(key, { subjects: [] }, writer)
  script.patch(key, { subjects }, writer)
  script.remove(key)
  const replayed = await replayedCluster({ setup: [], startMs: script.startMs - 1, writes: script.writes, rules: [] })
  await replayed.runUntil(script.atMs + 10_000, 10_000)
  const cluster = await replayed.reader.cluster(replayed.cluster.name)
  const rows = await storedChanges(replayed)
  expect(await Promise.all(rows.map((row) => messageSummaryOf(replayed.reader, cluster, row)))).toEqual([
    `created, grants Role view to User ${shown}`,
    `revokes Role view from User ${shown}`,
    `grants Role view to User ${shown}`,
    `deleted, revokes Role view from User ${shown}`,
  ])
  for (const { summary } of rows.filter(() => name.startsWith('oidc:'))) expect(summary).toContain(name)
})
