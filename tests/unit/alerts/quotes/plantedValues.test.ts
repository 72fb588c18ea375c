// @module-tag slow

import { readFileSync } from 'node:fs'
import { gunzipSync } from 'node:zlib'
import { expect, it, onTestFinished, vi } from 'vitest'
import { builtInRules } from '@/lib/alerts/builtin'
import { redactOf } from '@/lib/config/clusters/redactSettings'
import { endpoints } from '@/lib/contract'
import { ruleTitle } from '@/lib/format/ruleTitle'
import { provideServerContext } from '@/lib/query/service/serverContext'
import { maskedReader } from '@/lib/redaction/maskedReader'
import { purgeHistory } from '@/lib/runtime/purgeHistory'
import { tableLifetimes } from '@/lib/store/sql/retention/tableLifetimes'
import { plantedAlerts, plantedChannels, textsOfMessage } from '@/tests/support/alerts/plantedAlerts'
import { asSent, quoting } from '@/tests/support/alerts/sentTexts'
import { noChannels, openToAll } from '@/tests/support/fakes/fakeOperator'
import { openTables } from '@/tests/support/history/databaseTables'
import { indexEverything, indexedWords } from '@/tests/support/history/indexHistory'
import { farFutureMs, prune } from '@/tests/support/history/prunedHistory'
import { callRoute } from '../../api/routes'

const fingerprintKey = Buffer.alloc(32, 1)
const all = { limit: 5_000, after: null, beforeSeq: null }
const textOf = (value: unknown) => JSON.stringify(value, (_, part) => (typeof part === 'bigint' ? 0 : part))

/** The manual says that no rule covers field managers, reasons, the names of a Secret's entries and audit events. */
const isRedactable = (place: string) => !/field manager|reason|Secret key|a denial|URL of a request/.test(place)

/** Returns the planted places that each column has. */
function placesByColumn({ databaseUrl, placesIn }) {
  const tables = openTables(databaseUrl)
  const found = {}
  for (const table of Object.values(tableLifetimes).flatMap(Object.values).flat()) {
    for (const [column, cell] of tables.rows(`SELECT * FROM "${table}"`).flatMap(Object.entries)) {
      const places = placesIn(cell instanceof Uint8Array ? Buffer.from(cell).toString('latin1') : String(cell))
      for (const place of places.filter(isRedactable)) found[`${table}.${column}`] = place
    }
  }
  tables.close()
  for (const place of placesIn(indexedWords(databaseUrl)).filter(isRedactable)) found['change_block.words'] = place
  return found
}

async function messagesOf(reader, { queued }) {
  const messages = []
  for (const row of queued) {
    const channel = plantedChannels.find(({ id }) => id === row.channelId)
    const notification = await asSent(reader, row, channel)
    messages.push([notification, textsOfMessage(channel, notification)])
  }
  return textOf(messages)
}

/** Returns the planted places in the responses of each GET route. */
async function placesByRoute(reader, { operator, placesIn, nowMs }) {
  const settings = { databaseUrl: 'file:x', clusters: [{ name: 'prod', endpoints: [], kubernetesPrefixes: [] }] }
  const shown = quoting(reader, nowMs())
  const context = { access: openToAll, notify: noChannels, operator, version: '1', startedAtMs: 0, settings }
  const release = provideServerContext({ ...context, reader: shown })
  onTestFinished(release)
  const range = { from: new Date(nowMs() - 3_600_000).toISOString(), to: new Date(nowMs()).toISOString() }
  const queries = [{}, range, { limit: '1000' }, { key: '/apisix/routes/1' }, { key: '/registry/deployments/shop/api' }]
  const [{ id }] = await reader.alerts({ rule: 'EachRoute' }, all)
  const params = { id, kind: 'Deployment', namespace: 'shop', name: 'api' }
  const found = {}
  for (const [name, { method = 'GET' }] of Object.entries(endpoints)) {
    for (const query of method === 'GET' && name !== 'stream' ? queries : []) {
      const places = placesIn(await (await callRoute(name, query, { params })).text()).filter(isRedactable)
      if (places.length > 0) found[name] = places
    }
  }
  release()
  return found
}

it('keeps each value only in the history, so that a rule and a purge leave it nowhere', {
  timeout: 300_000,
}, async () => {
  const planted = await plantedAlerts()
  const { reader, databaseUrl, placesIn } = planted
  // In small blocks, the purge has to find those of the next edits.
  await indexEverything(planted, 4n)
  expect(placesIn(indexedWords(databaseUrl)).length).toBeGreaterThan(25)
  const fired = new Set((await reader.alerts({}, all)).map(({ rule }) => rule))
  expect(builtInRules.map(({ name }) => name).filter((name) => !fired.has(name))).toEqual([])
  const ofHistory = [tableLifetimes.changes, tableLifetimes.workloads].flatMap(Object.values).flat()
  const elsewhere = Object.keys(placesByColumn(planted)).filter((column) => !ofHistory.includes(column.split('.')[0]))
  expect.soft(elsewhere, 'columns outside the history').toEqual([])
  // The searches can find something.
  expect(placesIn(await messagesOf(reader, planted)).length).toBeGreaterThan(25)
  expect(Object.keys(await placesByRoute(reader, planted))).toEqual(
    expect.arrayContaining(['alert', 'alerts', 'alertHistory']),
  )

  const clusters = [
    { name: 'prod', kubernetesPrefixes: [], redact: redactOf({ redact: { keyPrefixes: ['/'] } }, String) },
  ]
  const masked = maskedReader(reader, clusters, fingerprintKey)
  expect.soft(placesIn(await messagesOf(masked, planted)).filter(isRedactable), 'messages under the rule').toEqual([])
  expect.soft(await placesByRoute(masked, planted), 'routes under the rule').toEqual({})

  const { signal } = new AbortController()
  const settings = { databaseUrl, clusters }
  const purged = await purgeHistory({ secretKeys: [fingerprintKey], settings, fingerprintKey, apply: true, signal })
  expect.soft(purged.unchecked).toEqual([])
  // A new reader has no cached result, as after a restart without the rule.
  const unmasked = maskedReader(reader, [{ name: 'prod', kubernetesPrefixes: [] }], fingerprintKey)
  expect.soft(placesByColumn(planted), 'columns after the purge').toEqual({})
  await indexEverything(planted)
  expect.soft(placesByColumn(planted), 'columns after a new index').toEqual({})
  expect.soft(await placesByRoute(unmasked, planted), 'routes after the purge').toEqual({})
  expect.soft(placesIn(await messagesOf(unmasked, planted)).filter(isRedactable), 'later messages').toEqual([])
})

it('has the words that format 19 stored, and omits a value once it has expired', { timeout: 300_000 }, async () => {
  const fixture = new URL('../../../fixtures/store/planted-alerts-19.json.gz', import.meta.url)
  const expected = JSON.parse(gunzipSync(readFileSync(fixture)).toString())
  // The engine yields by real time, which decides in which cycle a search for problems ends.
  const frozen = vi.spyOn(performance, 'now').mockReturnValue(0)
  onTestFinished(() => frozen.mockRestore())
  const messages = []
  const onQueued = async ({ reader }, row, channel) => {
    messages.push({ channel: channel.id, ...textsOfMessage(channel, await asSent(reader, row, channel)) })
  }
  const planted = await plantedAlerts(onQueued, { hasDrift: false })
  // A label that was taken from a value has changed.
  const withRouteIds = JSON.stringify(expected.messages).replace(/"name":"(kiwi\w+)"/g, (_, word) => {
    return `"name":"${planted.placesIn(word)[0].at(-1)}"`
  })
  // A title now has the rule's title instead of its identifier.
  const withTitles = withRouteIds.replace(/(?<=prod: )\w+(?=: (at least )?\d+ changes by)/g, ruleTitle)
  const reworded = withTitles.replaceAll('unschedulable unset → true', 'cordoned')
  // Format 19 did not have this rule, this sentence of a runbook, or these words for a missing author or contact.
  const isOld = (one) => !/access to etcd was widened/.test(textOf(one))
  const asThen = (value) =>
    textOf(value).replace(
      /If the list takes longer .+? closer to the cluster\. |an unknown user of |(?<=down) or unreachable|, or no member reachable/g,
      '',
    )
  // The messages of different groups are sent at the same time, so they have no order.
  const sorted = (json: string) => {
    const keyOf = ({ channel, title, text }) => `${channel} ${title} ${text}`
    return JSON.parse(json).sort((a, b) => keyOf(a).localeCompare(keyOf(b)))
  }
  // Format 19 searched for problems once a minute, so it sent their alerts at other times and in other groups.
  const ofProblems = new Set(expected.alerts.filter((one) => one.annotations.problem).map(({ rule }) => rule))
  // It also had no order and no title for grants.
  ofProblems.add('RBACWidened')
  const comparable = (json: string) => {
    const { exact, regrouped } = Object.groupBy(sorted(json), ({ alerts = [] }) =>
      alerts.some(({ labels }) => ofProblems.has(labels.alertname)) ? 'regrouped' : 'exact',
    )
    const texts = regrouped.flatMap(({ channel, alerts }) =>
      alerts.flatMap(({ labels, annotations: { problem: _, ...annotations } }) =>
        Object.entries(annotations).map((one) => `${channel} ${textOf(labels)} ${one}`),
      ),
    )
    const timeless = texts.map((text) => text.replace(/\(\S+ UTC\)|\d+(?= copies)|(?<=converged for) .*/g, ''))
    return { exact, texts: [...new Set(timeless)].sort() }
  }
  expect(comparable(asThen(messages.filter(isOld)))).toEqual(comparable(reworded))
  const shown = quoting(planted.reader, planted.nowMs())
  const textsOf = (alerts) =>
    alerts
      .filter(isOld)
      .map(({ summary, annotations }) => asThen([summary, annotations]))
      .sort()
  expect(textsOf(await shown.alerts({}, all))).toEqual(textsOf(expected.alerts))
  const history = (await shown.alertHistory({}, all)).map(({ summary }) => summary).filter(isOld)
  const inAnyOrder = (texts: string[]) => texts.map((text) => text.replace(/\d+(?= copies)/, '')).sort()
  expect(inAnyOrder(JSON.parse(asThen(history)))).toEqual(inAnyOrder(expected.history))

  await prune(planted, {
    heartbeats: farFutureMs,
    events: farFutureMs,
    status: farFutureMs,
    configuration: farFutureMs,
  })
  const later = await quoting({ ...planted.reader }, planted.nowMs()).alertHistory({}, all)
  const summaries = later.map(({ summary }) => summary)
  expect(summaries).toContain('prod: EachRoute: an unknown author created apisix/routes 1')
  expect(summaries.filter((summary) => /undefined|null|\[object/.test(summary))).toEqual([])
})
