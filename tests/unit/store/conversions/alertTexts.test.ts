// @module-tag slow

import { readFileSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { gunzipSync } from 'node:zlib'
import { expect, it, onTestFinished } from 'vitest'
import { notification } from '@/lib/alerts/notify/notification'
import { incidentSteps } from '@/lib/alerts/notify/senders/incident'
import { redactOf } from '@/lib/config/clusters/redactSettings'
import { systemClock } from '@/lib/core/clock'
import { changeWithId } from '@/lib/history/changes/changeWithId'
import { maskedReader } from '@/lib/redaction/maskedReader'
import { openNotifyStore, openReader, upgradeDatabase } from '@/lib/store'
import { plantedChannels } from '@/tests/support/alerts/plantedAlerts'
import { asSent, quoted, quoting } from '@/tests/support/alerts/sentTexts'
import { openTables } from '@/tests/support/history/databaseTables'
import { runCli } from '@/tests/support/product/runCli'
import { temporaryFolder } from '../testDatabase'

/** Format 19 wrote this database in `plantedAlerts`, and the JSON file has the texts that it gave for it. */
const unpacked = (name: string) =>
  gunzipSync(readFileSync(new URL(`../../../fixtures/store/${name}.gz`, import.meta.url)))
const expected = JSON.parse(unpacked('planted-alerts-19.json').toString())
const fingerprintKey = Buffer.alloc(32, 1)
const all = { limit: 5_000, after: null, beforeSeq: null }
const textOf = (value: unknown) => JSON.stringify(value, (_, part) => (typeof part === 'bigint' ? 0 : part))

async function upgraded(upgrade = (options) => upgradeDatabase(options), prepare = (_tables) => {}) {
  const folder = temporaryFolder()
  const databaseUrl = `file:${path.join(folder, 'etcdscope.db')}`
  writeFileSync(path.join(folder, 'etcdscope.db'), unpacked('planted-alerts-19.db'))
  const tables = openTables(databaseUrl)
  prepare(tables)
  const before = tables.rows('SELECT id, group_key, document FROM notification')
  await upgrade({ databaseUrl, clock: systemClock })
  const [reader, outbox] = [
    await openReader({ databaseUrl }),
    await openNotifyStore({ databaseUrl, clock: systemClock }),
  ]
  onTestFinished(async () => void (await Promise.all([reader.close(), outbox.close(), tables.close()])))
  const masked = (redact: object) =>
    maskedReader(
      reader,
      [{ name: 'prod', kubernetesPrefixes: [], redact: redactOf({ redact }, String) }],
      fingerprintKey,
    )
  return {
    tables,
    before,
    reader,
    outbox,
    alerts: (redact = {}) => quoting(masked(redact)).alerts({}, all),
    history: async (redact = {}) => (await quoting(masked(redact)).alertHistory({}, all)).map(({ summary }) => summary),
    async messages(redact = {}) {
      const messages = []
      for (const { id } of before) {
        const row = await outbox.message(Number(id))
        messages.push(
          await asSent(
            masked(redact),
            row,
            plantedChannels.find(({ id }) => id === row.channelId),
          ),
        )
      }
      return messages
    },
    purge(redact: object, ...flags: string[]) {
      const config = path.join(folder, 'config.yaml')
      writeFileSync(config, JSON.stringify({ clusters: [{ name: 'prod', endpoints: ['http://127.0.0.1:1'], redact }] }))
      const env = {
        DATABASE_URL: databaseUrl,
        ETCDSCOPE_CONFIG: config,
        ETCDSCOPE_FINGERPRINT_KEY: fingerprintKey.toString('base64'),
      }
      return runCli(['purge', ...flags], { env })
    },
  }
}

/** No rule covers the two field managers and the reason of a Node. */
const withoutNames = (text: string) => text.replace(/kiwi(aa|ab|bd)o/g, '')
const routeWords = /kiwib[r-y]o/

/** Gives the messages about one route the key that a rule with `groupBy: [name]` had. */
function groupByName(tables) {
  const groupKey = JSON.stringify(['RoutesByName', 'prod', ['name', 'kiwibro']])
  tables.run(`UPDATE notification SET group_key = '${groupKey}', document = json_set(document, '$.groupKey', '${groupKey}')
    WHERE group_key LIKE '%RoutesByName%'`)
}

it('keeps the texts of alerts and their transitions', async () => {
  const { alerts, history } = await upgraded()
  const shown = (await alerts()).map(({ id, rule, summary, annotations }) => ({ id, rule, summary, annotations }))
  expect(shown).toEqual(expected.alerts)
  expect(await history()).toEqual(expected.history)
})

it('leaves recorded text only in its own table, and in the keys of the groups that are still to be ended', async () => {
  const { tables } = await upgraded()
  const rows = ['alert', 'alert_transition', 'notify_group', 'notification'].flatMap((table) =>
    tables.rows(`SELECT * FROM ${table}`).map(({ group_key, document = '{}', ...row }) => {
      return [row, table === 'alert' && group_key, { ...JSON.parse(document), groupKey: undefined }]
    }),
  )
  expect(withoutNames(textOf(rows)).match(/.{80}kiwi..o/g)).toBeNull()
})

it('sends each waiting message to its group, with values only if its channel gets them', async () => {
  const { messages, before } = await upgraded()
  const identityOf = ({ reason, groupKey, alerts }) => [reason, groupKey, alerts.map(({ fingerprint }) => fingerprint)]
  const sent = await messages()
  const queued = before.map(({ document }) => JSON.parse(document))
  expect(sent.map(identityOf)).toEqual(queued.map(identityOf))
  const summariesOf = ({ alerts }) => alerts.map(({ summary }) => summary)
  expect(sent.map(summariesOf)).toEqual(queued.map(summariesOf))
})

it('hides a text as a whole if a rule covers its object, and keeps those of other objects', async () => {
  const { alerts, history, messages } = await upgraded()
  const redact = { keyPrefixes: ['/apisix/'] }
  const shown = textOf([await alerts(redact), await history(redact), await messages(redact)])
  expect(shown).not.toMatch(routeWords)
  expect(shown).toContain('"prod: EachRoute: /apisix/routes/1"')
  const summariesOf = (list) =>
    list.filter(({ rule }) => /^(Workload|RBAC|Writers)/.test(rule)).map(({ summary }) => summary)
  expect(summariesOf(await alerts(redact))).toEqual(summariesOf(expected.alerts))
  const everything = { keyPrefixes: ['/'] }
  expect(withoutNames(textOf([await alerts(everything), await history(everything)])).match(/.{80}kiwi..o/g)).toBeNull()
})

it('names the changed key in place of a hidden text, also if the labels do not', async () => {
  const { alerts, messages, reader } = await upgraded()
  const redact = { keyPrefixes: ['/apisix/'] }
  const isCounting = ({ rule }) => rule === 'RoutesByAuthor'
  const [alert] = (await alerts(redact)).filter(isCounting)
  const { key } = await changeWithId(reader, await reader.cluster('prod'), alert.annotations.change_id)
  const summary = `prod: RoutesByAuthor: ${Buffer.from(key)}`
  expect(alert.summary).toBe(summary)
  const sent = (await messages(redact)).flatMap((message) => message.alerts).filter(isCounting)
  const ofNewestChange = sent.filter(({ changeId }) => changeId === alert.annotations.change_id)
  expect(new Set(ofNewestChange.map((copy) => copy.summary))).toEqual(new Set([summary]))
})

it('sends the name in a group key only while no rule hides it, and still ends the incident of a pager', async () => {
  const { messages, before } = await upgraded(undefined, groupByName)
  const queued = before.map(({ document }) => notification.parse(JSON.parse(document)))
  const keysOf = (all) => all.map(({ groupKey }) => groupKey)
  expect(keysOf(await messages({ resources: ['configmaps'] }))).toEqual(keysOf(queued))
  const sent = await messages({ keyPrefixes: ['/'] })
  expect(textOf(sent)).not.toMatch(routeWords)
  expect(sent.map(incidentSteps)).toEqual(queued.map(incidentSteps))
  const others = (all) => all.filter((_, at) => !routeWords.test(queued[at].groupKey))
  expect(keysOf(others(sent))).toEqual(keysOf(others(queued)))
})

it('keeps no group key of a message that has been sent', async () => {
  const { tables, outbox, before } = await upgraded(undefined, groupByName)
  const reasons = () => tables.rows('SELECT document FROM notification').map((row) => JSON.parse(row.document).reason)
  const queued = reasons()
  for (const { id } of before) await outbox.recordSent(await outbox.message(Number(id)), 1)
  expect(textOf(tables.rows('SELECT * FROM notification'))).not.toMatch(routeWords)
  expect(reasons()).toEqual(queued)
})

it('purges such a text only with the flags that the purge prints', async () => {
  const { tables, purge, alerts } = await upgraded()
  const redact = { keyPrefixes: ['/apisix/'] }
  const stored = () => textOf(tables.rows('SELECT text FROM earlier_text'))
  const [dryRun, applied] = [await purge(redact), await purge(redact, '--apply')]
  expect([dryRun.code, applied.code]).toEqual([0, 1])
  for (const { out } of [dryRun, applied])
    expect(out).toMatch(/prod: \d+ texts that an earlier release wrote for alert rule "EachRoute"/)
  expect(stored()).toMatch(routeWords)

  const [, flags] = dryRun.out.match(/harmless, add (.*)\.$/m)
  expect(await purge(redact, ...flags.split(' '))).toMatchObject({
    code: 0,
    out: expect.not.stringContaining('Not checked'),
  })
  expect(stored()).not.toMatch(routeWords)
  expect(textOf(await alerts())).toContain('is not allowed')
})

it('ends an open alert whose label was taken from a value, without an all-clear', async () => {
  const reopen = (tables) => tables.run("UPDATE alert SET phase = 'firing', ends_ms = NULL WHERE rule LIKE 'Routes%'")
  const { reader } = await upgraded(undefined, reopen)
  const statesOf = async (rule: string) =>
    (await reader.alerts({ rule }, all)).map(({ phase, labels, annotations }) => [
      phase,
      labels.name,
      annotations.end_reason,
    ])
  expect((await statesOf('RoutesByName')).sort()).toEqual(['1', '2', '3'].map((id) => ['resolved', id, 'rule-changed']))
  expect(await statesOf('RoutesByAuthor')).toEqual([['firing', undefined, undefined]])
})

it('keeps the message of an open alert, from which its end is worded', async () => {
  const { reader, tables } = await upgraded()
  const states = tables.rows("SELECT state FROM alert WHERE rule = 'ServiceLostEndpoints'")
  const stored = states.map(({ state }) => JSON.parse(state).details.message)
  const texts = await Promise.all(stored.map(async (quote) => quoted({ reader }, await reader.cluster('prod'), quote)))
  const summaries = expected.alerts.filter(({ rule }) => rule === 'ServiceLostEndpoints').map(({ summary }) => summary)
  expect(texts.map((text) => `prod: ${text}`)).toEqual(summaries)
  expect(stored[0].otherwise).toMatch(/^ServiceLostEndpoints: shop\//)
})

it('sends a waiting message with its details after its cluster was renamed', async () => {
  const { tables, messages } = await upgraded()
  const summaries = async () => (await messages()).flatMap(({ alerts }) => alerts.map(({ summary }) => summary))
  const before = await summaries()
  tables.run("UPDATE cluster SET name = 'prod-eu'")
  expect(await summaries()).toEqual(before)
})

it('gives the same result if three instances upgrade at once', async () => {
  const textsOf = ({ tables }) => tables.rows('SELECT alert_id, at_ms, subject, text FROM earlier_text ORDER BY id')
  const shared = await upgraded((options) => Promise.all([1, 2, 3].map(() => upgradeDatabase(options))))
  expect(textsOf(shared)).toEqual(textsOf(await upgraded()))
})
