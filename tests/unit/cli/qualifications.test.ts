// @module-tag slow

import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { createServer } from 'node:http'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { openSource } from '@/lib/cli/source/openSource'
import { queryEndpoints, type Source } from '@/lib/cli/source/source'
import { routes } from '@/lib/contract'
import { stringifyExactJson } from '@/lib/core/json/exactJson'
import { unpackDatabase } from '../../support/history/releasedDatabase'
import { runCli } from '../../support/product/runCli'

/** Gives the CLI real responses with one qualification added, and requires it in the text. */

type Edit = (response: never) => object
const edits = new Map<string, Edit>()
const folder = mkdtempSync(path.join(tmpdir(), 'etcdscope-cli-'))
let source: Source

const server = createServer(async (request, response) => {
  const { pathname, searchParams } = new URL(request.url, 'http://localhost')
  for (const name of queryEndpoints) {
    const match = new RegExp(`^${routes[name].path.replace(/\{(\w+)\}/g, '(?<$1>[^/]+)')}$`).exec(pathname)
    if (match === null) continue
    const recorded = await source.request(name, { ...match.groups, ...Object.fromEntries(searchParams) })
    // This history was backfilled, so its own times are estimates.
    const answer = JSON.parse(stringifyExactJson(recorded).replaceAll('"bound"', '"observed"'))
    response.setHeader('content-type', 'application/json')
    response.end(stringifyExactJson({ ...answer, ...edits.get(name)?.(answer) }))
  }
})

beforeAll(async () => {
  const env = { DATABASE_URL: unpackDatabase('1', folder).databaseUrl }
  source = await openSource({}, { env, abort: new AbortController(), terminal: { note() {} } })
  await once(server.listen(0, '127.0.0.1'), 'listening')
})
afterAll(async () => {
  server.close()
  await source.close()
  rmSync(folder, { recursive: true, force: true })
})

async function textOf(line: string, endpoint = '', edit: Edit = () => ({})) {
  edits.clear()
  edits.set(endpoint, edit)
  const { out, err, code } = await runCli(line.split(' '), {
    env: { ETCDSCOPE_URL: `http://127.0.0.1:${server.address().port}` },
  })
  return { text: `${out}${err}`, out, code }
}

const key = 'deploy/media/thumbnailer'
const at = '2026-11-22T12:10:00.000Z'
const each = (list: string, fields: object) => (response) => ({
  [list]: response[list].map((item) => ({ ...item, ...fields })),
})
const lacking = () => ({ caveats: [{ kind: 'gap', from: at, to: null, text: 'Lost at 2026-11-22 12:10:00 UTC.' }] })
const leaderChange = {
  ...{ term: '3', fromMemberId: 'a', toMemberId: 'b', revision: null },
  at,
  fromName: 'm0',
  toName: 'm1',
  planned: false,
  classification: 'unplanned',
  leaderlessMs: 2000,
  elections: 1,
  causes: [],
}
const logLine = { id: '1', kind: 'other', at, member: 'm0', level: 'info', message: 'ready', fields: {} }
const estimated = /^ *(\d+ +)?≈\d.*≈ Estimated time/ms

it.each<[string, string, Edit, RegExp]>([
  ['changes --limit 2', 'changes', each('items', { atSource: 'bound' }), estimated],
  ['changes --limit 2', 'changes', each('items', { origin: 'resync' }), /\[found later\].*was not observed/s],
  [`history ${key} --limit 2`, 'changes', each('items', { atSource: 'bound' }), estimated],
  [
    `history ${key} --limit 2`,
    'history',
    () => ({ removed: [{ epoch: 1, fromRevision: '1', toRevision: '9', beforeRevision: '10', changes: 3 }] }),
    /Retention removed 3 versions/,
  ],
  [
    `history ${key} --limit 2`,
    'history',
    () => ({ removed: [{ epoch: 1, fromRevision: '3', toRevision: '3', beforeRevision: '10', changes: 1 }] }),
    /Retention removed 1 version at revision 3\./,
  ],
  [`blame ${key}`, 'blame', each('lines', { atSource: 'bound' }), /\d +≈\d.*^≈ Estimated time/ms],
  [`blame ${key}`, 'blame', each('lines', { revision: '7', afterGap: true }), /<=7/],
  [`get ${key}`, 'value', () => ({ truncated: true }), /Only the first 2 MiB/],
  [`diff ${key}`, 'diff', () => ({ truncated: true }), /too large to compare completely/],
  ['keys /registry/ --limit 1', 'keys', () => ({}), /There are more keys/],
  ['workloads --limit 1', 'workloads', () => ({}), /There are more workloads/],
  ['compare --from 10780', 'compare', each('items', { approximate: true }), /last kept version is compared/],
  ['leader-changes', 'leaderChanges', () => ({ items: [leaderChange] }), /unplanned +m0 to m1 +≤ 2/],
  [
    'leader-changes',
    'leaderChanges',
    () => ({ items: [{ ...leaderChange, imported: { source: 'metrics', earliestAt: at } }] }),
    /^≈\d.*≥ 1.*derived from metrics/ms,
  ],
  [
    'leader-changes --limit 1',
    'leaderChanges',
    () => ({ items: [leaderChange, leaderChange] }),
    /older leader changes/,
  ],
  ['logs', 'logLines', () => ({ items: [{ ...logLine, fields: { isTimeEstimated: true } }] }), estimated],
])('marks a qualification in %s (%#)', async (line, endpoint, edit, mark) => {
  const { text } = await textOf(line, endpoint, edit)
  expect(text).toMatch(mark)
  // No collector runs for this database, and it never had a log.
  if (line !== 'logs') expect(text).toMatch(/^Warning: .*as of 2026-/m)
  expect((await textOf(line.replace(' --limit 1', ''))).text).not.toMatch(mark)
})

it.each([
  ['changes --limit 2', 'changes'],
  [`history ${key} --limit 2`, 'history'],
  [`blame ${key}`, 'blame'],
  [`get ${key}`, 'value'],
  [`diff ${key}`, 'diff'],
  [`explain ${key}`, 'explain'],
  ['keys /registry/', 'keys'],
  ['workloads', 'workloads'],
  ['compare --from 10780', 'compare'],
  ['leader-changes', 'leaderChanges'],
  ['incidents', 'incidents'],
  ['alerts', 'alerts'],
  ['logs', 'logLines'],
])('prints a caveat of %s once, on standard error', async (line, endpoint) => {
  for (const typed of [line, `${line} --json`]) {
    const { text, out } = await textOf(typed, endpoint, lacking)
    expect(text.slice(out.length).match(/^Warning: Lost.*/gm)).toEqual(['Warning: Lost at 2026-11-22T12:10:00Z.'])
  }
})

it.each(['compare --from 10780', `diff ${key}`])(
  '%s exits with 0 only if it knows that nothing differs',
  async (line) => {
    const same = { items: [], nextCursor: null, unified: '', changes: [], language: 'text' }
    const codeWith = async (typed: string, fields: object) =>
      (await textOf(typed, line.split(' ')[0], () => ({ ...same, caveats: [], ...fields }))).code
    const having = (kind: string) => ({ caveats: [{ kind, from: at, to: null, text: 'Something is missing.' }] })
    for (const typed of [line, `${line} --json`]) {
      expect(await codeWith(typed, {})).toBe(0)
      // A comparison lists the keys whose state was removed, but a diff leaves out the status that it cannot know.
      expect(await codeWith(typed, having('retention'))).toBe(line.startsWith('compare') ? 0 : 1)
      for (const kind of ['outdated', 'gap', 'scope', 'expired', 'unobserved', 'unfinished', 'limit'])
        expect(await codeWith(typed, having(kind)), kind).toBe(1)
      if (line.startsWith('compare')) continue
      for (const field of ['truncated', 'incomparable']) expect(await codeWith(typed, { [field]: true }), field).toBe(1)
    }
  },
)

it("does not print the caveats of the search for an object's key", async () => {
  expect((await textOf(`get ${key}`, 'changes', lacking)).text).not.toContain('Lost at')
})

it('hides routine differences only in the table of compare, and counts them', async () => {
  const rowsOf = (text: string) => text.trimEnd().split('\n').filter(Boolean)
  const json = await textOf('compare --from 10780 --json')
  const items = rowsOf(json.out).map((line) => JSON.parse(line))
  const edited = items.filter(({ significance }) => ['spec', 'metadata'].includes(significance))
  const table = await textOf('compare --from 10780')
  expect(edited.length).toBeGreaterThan(0)
  expect(rowsOf(table.out)).toHaveLength(edited.length + 1)
  expect(table.text).toContain(`Hidden: ${items.length - edited.length} differences`)
  expect(rowsOf((await textOf('compare --from 10780 --all')).out)).toHaveLength(items.length + 1)

  const inMedia = rowsOf((await textOf('compare --from 10780 -n media --json')).out).map((line) => JSON.parse(line))
  expect(inMedia).toEqual(items.filter(({ namespace }) => namespace === 'media'))
  const onlyRoutine = await textOf('compare --from 10780', 'compare', each('items', { significance: 'status' }))
  expect(onlyRoutine).toMatchObject({ out: '', code: 1 })
})

it('get --raw says that a hidden value is still in the database', async () => {
  const hidden = { redacted: { fingerprint: '00', valueBytes: 1, entries: null }, note: 'It stays in the database.' }
  const { text, out, code } = await textOf(`get ${key} --raw`, 'value', () => hidden)
  expect([out, code]).toEqual(['', 3])
  expect(text).toContain(hidden.note)
  expect(text).not.toContain('never stored')
})
