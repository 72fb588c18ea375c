// @module-tag slow

import { hash } from 'node:crypto'
import { expect, it } from 'vitest'
import { keepAll } from '@/lib/contract'
import { runRetention } from '../../support/history/agedHistory'
import { openTables } from '../../support/history/databaseTables'
import { servedTeam, teamRecording } from '../../support/history/teamRecording'
import { runCli } from '../../support/product/runCli'
import { unzipped } from '../../support/unzipped'
import { callRoute } from '../api/routes'

/** The expected values are what the users did, which tests/fixtures/team/README.md lists. */

const [ada, ben, carol] = ['ada', 'ben', 'carol'].map((name) => `${name}@example.com`)
const textOf = (markup: string) =>
  markup.replace(/<[^>]*>/g, '').replace(/&#(\d+);/g, (_, code) => String.fromCharCode(code))

function readArchive(archive: Uint8Array) {
  const [[fileName, file], [, page]] = Object.entries(unzipped(archive))
  const sections = page.split(/(?=<h[23]>)/)
  const rowsOf = (heading: string) =>
    [...(sections.find((one) => textOf(one.split(/<\/h[23]>/)[0]) === heading) ?? '').matchAll(/<tr>(.*?)<\/tr>/gs)]
      .filter(([row]) => row.includes('<td>'))
      .map(([, cells]) => [...cells.matchAll(/<t[dh].*?>(.*?)<\/t[dh]>/gs)].map(([, cell]) => textOf(cell)))
  const facts = Object.fromEntries(['The export', 'What was recorded', 'Verification'].flatMap(rowsOf))
  return { fileName, file, page, rowsOf, facts }
}

const coverSheet = async (query: Record<string, string>) =>
  readArchive(await (await callRoute('coverSheet', query, { keepsArchive: true })).bytes())

it('counts the operations of each person, with a drain as one', async () => {
  const { range, recording } = await servedTeam()
  const { rowsOf } = await coverSheet(range)
  const writesOf = (pattern: RegExp) => recording.writes.filter(({ key }) => pattern.test(key)).length
  expect(writesOf(/^\/registry\/pods\//)).toBe(33)
  const described = (user: string) => rowsOf(user).map(([, operation, changes]) => [operation, Number(changes)])
  expect(described(ben)).toEqual([
    ['Drain of Node node-1', 34],
    ['Uncordoned Node node-1', 1],
  ])
  expect(described(ada).map(([operation]) => operation)).toEqual([
    'Helm install of boutique, revision 1, in shop',
    'Helm upgrade of boutique, revision 2, in shop',
  ])
  expect(described(carol)).toEqual([
    ['kubectl apply: Created ConfigMap shop/flags-a, and 2 more changes', 3],
    ['Updated ConfigMap shop/menu', 1],
    ['Created ConfigMap bank/rates', 1],
  ])
  const byHelm = writesOf(/sh\.helm|api-token|\/cart$|\/menu$/) - 1
  expect(rowsOf('People').map((row) => row.slice(0, 3))).toEqual([
    [carol, '3', '5'],
    [ada, '2', String(byHelm)],
    [ben, '2', '35'],
  ])
  // Only a creation is exact at the level Metadata.
  expect(rowsOf('People')[0].slice(3)).toEqual(['4', '1'])
  expect(rowsOf(carol).map(([, , , confidence]) => confidence)).toEqual(['exact', 'likely', 'exact'])
  expect(rowsOf('Automation')).toEqual([['ci@example.com', '1', '1', '1', '0']])
  expect(rowsOf('Operations by author').at(-1)).toEqual(['Total', '8', String(recording.writes.length)])
})

it.each([{}, { people: 'true', format: 'ndjson' }, { namespace: 'shop', resource: 'configmaps,secrets' }])(
  'has the file that the export of %j returns, and its hash',
  async (filter) => {
    const { range } = await servedTeam()
    const { file, fileName, facts, rowsOf, page } = await coverSheet({ to: range.to, ...filter })
    const exported = Buffer.from(
      await (await callRoute('exportChanges', { to: range.to, ...filter })).bytes(),
    ).toString()
    const withoutOwnTime = (text: string) => text.replace(/(export,|"exportedAt":")[^,"]+/, '$1')
    expect(withoutOwnTime(file)).toBe(withoutOwnTime(exported))
    expect(facts['SHA-256']).toBe(hash('sha256', file))
    expect(facts.File).toContain(fileName)
    const changes = rowsOf('Operations by author').map((row) => Number(row[2]))
    expect(changes.pop()).toBe(file.match(/^(change,|\{"type":"change")/gm).length)
    expect(changes.reduce((sum, count) => sum + count)).toBe(Number.parseInt(facts.Contents, 10))
    expect(page + file).not.toMatch(/made-up|bWFkZS11c/)
  },
)

it('states the period, the filter, what it left out and what was recorded', async () => {
  const { range } = await servedTeam()
  const { facts, rowsOf } = await coverSheet({ ...range, people: 'true', namespace: 'shop' })
  const utc = (time: string) => `${time.slice(0, 19).replace('T', ' ')} UTC`
  expect(facts.Period).toBe(`${utc(range.from)} to ${utc(range.to)}`)
  expect(facts.Filter).toMatch(/^Changes by people.*ci@example.com.*Namespaces: shop$/)
  expect(rowsOf('Left out by the filter')).toEqual([['ci@example.com', '1']])
  expect(facts).toMatchObject({ Scope: 'all keys', Retention: expect.stringContaining('no change') })
})

it.each([null, ['shop']])('names the authors that an admin has marked, for the namespaces %j', async (namespaces) => {
  const corrections = { automation: [carol], notConfiguration: ['/results/'] }
  const { range, viewer } = await servedTeam({ settings: { automation: ['ci@example.com', carol], corrections } })
  viewer.namespaces = namespaces
  const mark = `An admin has marked these authors as automation: ${carol}.`
  for (const filter of [{ people: 'true' }, { significance: 'spec' }]) {
    const { file, facts } = await coverSheet({ ...range, ...filter })
    expect(file).toContain(mark)
    expect(facts['Warnings in the file']).toContain(mark)
    expect(file.includes('flags-a')).toBe(filter.people === undefined)
  }
  // This file lacks nothing, but the sheet does not count her among the people.
  const { file, facts, page } = await coverSheet(range)
  expect(file).not.toContain(mark)
  expect(facts['Marked as automation']).toContain(carol)
  expect(page).not.toContain('/results/')
})

it('passes the verification of an intact history, and fails it after an edit', async () => {
  const { range, reader, cluster, databaseUrl } = await servedTeam()
  const intact = await coverSheet(range)
  expect(intact.facts.Result).toMatch(/^Passed/)
  expect(intact.facts['Head of the hash chain']).toBe((await reader.verify(cluster)).chain.head)
  expect(intact.page).not.toContain('class="alarm"')

  const tables = openTables(databaseUrl)
  const revision = tables.cell('SELECT max(revision) FROM change')
  tables.run('UPDATE change SET at_ms = at_ms + 1 WHERE revision = ?', revision)
  tables.close()
  const edited = await coverSheet(range)
  expect(edited.facts.Result).toMatch(new RegExp(`^Verification failed.*${revision}`))
  expect(edited.page).toContain('class="alarm"')
  expect(edited.page).not.toContain('Passed')
})

it('shows a limited viewer only their namespace, and claims no verification', async () => {
  const { range, viewer } = await servedTeam()
  viewer.namespaces = ['bank']
  const { page, file, facts, rowsOf } = await coverSheet(range)
  expect(facts.Result).toMatch(/^Not verified/)
  expect(facts.Checked).toBeUndefined()
  expect(facts.Filter).toContain('Only the namespaces')
  expect(rowsOf('People')).toEqual([[carol, '1', '1', '1', '0']])
  expect(rowsOf('Operations by author').at(-1)).toEqual(['Total', '1', '1'])
  expect(page + file).not.toMatch(/shop|node-1|ada@|ben@|ci@/)
})

it('credits nobody without an audit log', async () => {
  const { range } = await servedTeam({ audit: undefined })
  const { facts, rowsOf } = await coverSheet(range)
  expect(facts['Audit log']).toBe('None. No author is known.')
  expect(rowsOf('People')).toEqual([])
  expect(rowsOf('Unknown authors')).toContainEqual(['unknown, with the field manager Helm', '2', '11'])
})

it('says which times the audit log and the recording do not cover', async () => {
  const team = await servedTeam()
  const { from } = team.range
  const [covered, later] = [15_000, 3_600_000].map((ms) => new Date(team.recording.startMs + ms).toISOString())
  const early = new Date(team.recording.startMs + 5_000).toISOString()
  expect((await coverSheet({ from: early, to: covered })).facts).toMatchObject({
    'Audit log': expect.stringMatching(/^It has events between/),
    Gaps: expect.stringMatching(/^None/),
  })
  await team.skipRevisions(7)
  const { facts } = await coverSheet({ from, to: later })
  expect(facts['Audit log']).toMatch(/^It covers only a part/)
  const first = team.recording.writes.at(-1).revision + 1
  expect(facts.Gaps).toContain(`Revisions ${first} to ${first + 6} of epoch 1 are not recorded`)
})

it('states a narrower scope, and what retention has removed', async () => {
  const { range, writer, cluster, ownership, nowMs } = await servedTeam()
  const scope = { include: [], exclude: [], namespaces: [], excludeNamespaces: ['bank'] }
  await writer.changeScope(cluster, ownership, { scope, reason: 'the scope changed', atMs: nowMs() + 1_000 })
  expect((await coverSheet(range)).facts.Scope).toBe('all keys')
  expect((await coverSheet({ from: range.from })).facts.Scope).toMatch(/^all keysFrom .*except namespace bank$/)
  await runRetention(writer, nowMs() + 500 * 86_400_000, { ...keepAll, configurationMs: 3_600_000 }, 'prod')
  expect((await coverSheet(range)).facts.Retention).toMatch(/^Retention removed configuration changes up to/)
})

it('credits a change with two candidates to neither, and keeps a name as text', async () => {
  const { audit } = teamRecording()
  const label = audit.find(({ verb, user }) => verb === 'patch' && user.username === carol)
  const eve = '<img src=x onerror=alert(1)>'
  const { range } = await servedTeam({ audit: [...audit, { ...label, auditID: 'other', user: { username: eve } }] })
  const { rowsOf, page } = await coverSheet(range)
  expect(rowsOf('Uncertain authors')).toEqual([[`${eve} or ${carol}`, '1', '1']])
  expect(rowsOf(`${eve} or ${carol}`)[0].slice(1, 4)).toEqual(['Updated ConfigMap shop/menu', '1', 'uncertain'])
  expect(rowsOf('People')).toContainEqual([carol, '2', '4', '4', '0'])
  expect(page).not.toContain('<img')
})

it('is written by the CLI, but not to a terminal', async () => {
  const { range, databaseUrl } = await servedTeam()
  const args = ['export-changes', '--people', '--from', range.from, '--to', range.to, '--cover-sheet']
  const env = { DATABASE_URL: databaseUrl }
  const pieces = []
  expect((await runCli(args, { env, onBytes: (piece) => pieces.push(piece) })).code).toBe(0)
  const { rowsOf, facts } = readArchive(Buffer.concat(pieces))
  expect(rowsOf('People').map(([user]) => user)).toEqual([carol, ada, ben])
  expect(facts.Result).toMatch(/^Passed/)
  expect(await runCli(args, { env, columns: 80 })).toMatchObject({
    out: '',
    err: expect.stringContaining('> changes.zip'),
  })
})
