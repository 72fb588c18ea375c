import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { redactOf } from '@/lib/config/clusters/redactSettings'
import { applications } from '@/lib/query/applications/applications'
import { emptyDatabase } from '../../support/history/emptyDatabase'
import { eventsOf, recordPlain } from '../../support/history/plainHistory'
import { runCli } from '../../support/product/runCli'
import { fingerprintKey } from '../alerts/countedChanges'

const profiles = [
  {
    name: 'billing',
    keys: [
      { key: 'owner', resource: 'owners', role: 'leader', leased: true },
      { key: 'accounts/{id}', resource: 'accounts', nameField: 'holder.name' },
    ],
  },
]
const hiding = (field: string) => ({ paths: [{ keyPrefix: '/billing/', path: field }] })

async function recorded(writes: Parameters<typeof eventsOf>[0], redactFromStart = {}, profileName = 'billing') {
  const folder = mkdtempSync(path.join(tmpdir(), 'etcdscope-purged-'))
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }))
  const databaseUrl = await emptyDatabase(folder)
  const options = { profiles, databaseUrl, redact: redactOf({ redact: redactFromStart }, String) }
  const { scope, cluster, dispose } = await recordPlain(eventsOf(writes), options)
  onTestFinished(dispose)
  const configFile = path.join(folder, 'config.yaml')
  const env = {
    DATABASE_URL: databaseUrl,
    ETCDSCOPE_CONFIG: configFile,
    ETCDSCOPE_FINGERPRINT_KEY: fingerprintKey.toString('base64'),
  }
  return {
    scope,
    purge(redact: object, ...flags: string[]) {
      const clusters = [{ name: 'plain', endpoints: ['http://127.0.0.1:1'], redact }]
      writeFileSync(configFile, JSON.stringify({ clusters, profiles: [{ ...profiles[0], name: profileName }] }))
      return runCli(['purge', ...flags], { env })
    },
    async summaries() {
      const changes = await scope.reader.changes(cluster, {}, { order: 'asc', limit: 100, after: null })
      return changes.map(({ summary }) => summary)
    },
  }
}

const handover = (from: object, to: object) => [
  ['/billing/owner', from, 1],
  ['/billing/owner', null],
  ['/billing/owner', to, 2],
]
const kiwi = { holder: 'kiwi-host', pin: 'pear' }
const lime = { holder: 'lime-host', pin: 'plum' }

it('keeps both names of a handover if another field is purged', async () => {
  const { purge, summaries } = await recorded(handover(kiwi, lime))
  const before = await summaries()
  expect(before.at(-1)).toBe('leader kiwi-host → lime-host')
  expect(await purge(hiding('pin'), '--apply')).toMatchObject({ code: 0, out: expect.stringContaining('2 changes') })
  expect(await summaries()).toEqual(before)
})

it.each([
  ['pin', lime, 'leader kiwi-host → lime-host'],
  ['holder', { name: 'fig-host' }, expect.stringMatching(/^leader redacted \w+ → fig-host$/)],
])('purges only %s from a handover after its profile was renamed', async (field, next, summary) => {
  const { purge, summaries } = await recorded(handover(kiwi, next), {}, 'payments')
  await purge(hiding(field), '--apply')
  expect((await summaries()).at(-1)).toEqual(summary)
})

it.each([
  ['both leaders', lime],
  ['only the earlier leader', { name: 'fig-host' }],
  ['only the earlier leader, and another field', { name: 'fig-host', pin: 'plum' }],
])('removes the name of %s from a handover, as recording does', async (_, next) => {
  const redact = { paths: [...hiding('holder').paths, ...hiding('pin').paths] }
  const { purge, summaries } = await recorded(handover(kiwi, next))
  expect(await purge(redact, '--apply')).toMatchObject({ code: 0 })
  expect((await summaries()).join()).not.toMatch(/kiwi|lime/)
  expect(await summaries()).toEqual(await (await recorded(handover(kiwi, next), redact)).summaries())
  expect((await purge(redact)).out).toContain('No stored change contains')
})

it.each([
  ['lime-host', ['unknown', 'unknown', 'first']],
  ['kiwi-host', ['reacquired', 'first']],
])('tells redacted holders of one lease apart if %s follows kiwi-host', async (holder, classifications) => {
  const writes = [kiwi, null, { holder }, { holder: 'kiwi-host' }].map((value) => ['/billing/owner', value, 1])
  const { purge, summaries, scope } = await recorded(writes)
  await purge(hiding('holder'), '--apply')
  const [{ leadership }] = (await applications(scope, { cluster: 'plain', from: '-1h', to: 'now' })).items
  expect(leadership.changes.map(({ classification }) => classification)).toEqual(classifications)
  expect((await summaries())[2].endsWith('again')).toBe(holder === 'kiwi-host')
  expect(JSON.stringify([leadership, await summaries()])).not.toMatch(/kiwi|lime/)
})

it('keeps the note that keys are busy', async () => {
  const writes = Array.from({ length: 30 }, (_, index) => [`/billing/locks/${index}`, { pin: 'pear' }, index + 1])
  const { purge, summaries } = await recorded(writes)
  await purge(hiding('pin'), '--apply')
  expect((await summaries()).filter((summary) => summary.includes('busy'))).toHaveLength(1)
  expect(await summaries()).toEqual(await (await recorded(writes, hiding('pin'))).summaries())
})
