// @module-tag slow

import { expect, it } from 'vitest'
import { foldRows } from '@/app/_screens/history/log/foldRows'
import { countAwaitingAuthors, mergeNewestPage } from '@/app/_screens/history/log/mergePages'
import { prepareRows } from '@/app/_screens/history/log/prepareRows'
import { busiestWriters, fillsPanel, recentConfigChanges } from '@/app/_screens/overview/recentConfigChanges'
import { limitedReader } from '@/lib/access/limitedReader'
import { entriesOf, heartbeatLines } from '@/lib/format/changeEntries'
import { operationsOfChanges } from '@/lib/history/changes/operationsOfChanges'
import { writtenConfigMaps } from '../../support/history/writtenConfigMaps'

const apply = 'kubectl-client-side-apply'
const shapeOf = (changes) => entriesOf(changes).map(({ kind, changes }) => `${kind} ${changes.length}`)

it('keeps real edits in sight among 2,000 rewrites, and counts them across pages', async () => {
  const { write, list } = await writtenConfigMaps()
  const created = write('tide', 'state', { lastSync: 'never', mode: 'a' })
  const rewrite = (from: number, to: number) => {
    for (let at = from; at < to; at++) write('tide', 'state', { lastSync: `${at}` })
  }
  rewrite(0, 50)
  const edits = [
    write('tide', 'state', { lastSync: 'now', mode: 'b' }),
    write('kubectl-patch', 'state', { lastSync: 'by hand' }),
    write('kubectl-edit', 'state', { mode: 'c' }),
  ].reverse()
  rewrite(50, 2_000)
  const changes = await list()
  const [folded, ...others] = entriesOf(changes)
  expect(folded.changes).toHaveLength(2_000)
  expect(others.map(({ change }) => change.revision)).toEqual([...edits, created])
  const rows = recentConfigChanges(changes, 8)
  expect([rows.pop().times, rows.map(({ change }) => change.revision)]).toEqual([2_000, edits])
  expect(busiestWriters(changes)).toEqual(['tide'])
  expect(await list({ grouping: undefined })).toEqual(changes.map(({ grouping: _, ...change }) => change))
})

it('counts the overview as full only if edits take all its rows', async () => {
  const { write, list } = await writtenConfigMaps()
  for (let at = 0; at < 6; at++) write('operator', `map-${at}`, { a: '1' })
  for (let at = 0; at < 40; at++) write('tide', 'state', { lastSync: `${at}` })
  expect(fillsPanel(await list(), 0)).toBe(false)
  write('operator', 'eighth', { a: '1' })
  const changes = await list()
  expect([fillsPanel(changes, 0), fillsPanel(changes, Date.parse(changes.at(-1).at))]).toEqual([true, false])
})

it('folds an operator with many objects, and gives a loop of kubectl one row among the edits', async () => {
  const { write, list } = await writtenConfigMaps()
  for (const lastSync of ['1', '2']) for (let at = 0; at < 30; at++) write('tide', `state-${at}`, { lastSync })
  for (let at = 0; at <= 12; at++) write('kubectl-patch', 'cron', { ran: `${at}` })
  for (let at = 0; at <= 3; at++) write('kubectl-edit', 'prices', { apple: `${at}` })
  const changes = await list({ op: ['update'] })
  expect(shapeOf(changes)).toEqual(['change 1', 'change 1', 'change 1', 'batch 12', 'batch 30'])
  expect(heartbeatLines(entriesOf(changes)[3])).toBeNull()
  for (let at = 0; at < 30; at++) write('tide', `state-${at}`, { lastSync: '3' })
  expect(shapeOf(await list({ op: ['update'] }))[0]).toBe('rewrites 60')
})

it('folds a field of a plain JSON value, and a value without fields that is rewritten often', async () => {
  const { put, list } = await writtenConfigMaps()
  for (let at = 0; at <= 12; at++) {
    put('/app/json', Buffer.from(JSON.stringify({ seen: at, mode: at < 5 ? 'a' : 'b' })))
    put('/app/text', Buffer.from(`mode ${at}`))
  }
  expect(shapeOf(await list({ key: '/app/json' }))).toEqual(['rewrites 11', 'change 1', 'change 1'])
  expect(shapeOf(await list({ key: '/app/text' }))).toEqual(['rewrites 12', 'change 1'])
})

it('separates two authors in an open list and in a message, once the audit log names them', async () => {
  const { write, list, deliverAudit, reader } = await writtenConfigMaps()
  for (let at = 0; at < 8; at++) write(apply, `map-${at}`, { a: '1' }, { user: at % 2 ? 'ada' : 'ben', afterMs: 50 })
  const unknown = await list()
  await deliverAudit()
  const known = await list()
  const partly = mergeNewestPage({ items: unknown, nextCursor: null }, { items: known.slice(0, 2), nextCursor: 'next' })
  expect(countAwaitingAuthors(partly)).toBe(8)
  const { items } = mergeNewestPage(partly, { items: known, nextCursor: 'next' })
  expect(entriesOf(items).map(({ changes }) => changes.map(({ by }) => by.user).join())).toEqual([
    'ada,ada,ada,ada',
    'ben,ben,ben,ben',
  ])
  const ids = known.map(({ revision }) => `e1-${revision}`)
  const operations = await operationsOfChanges({ reader, nowMs: 0 }, 'prod', [...ids, 'e1-999', 'other'])
  expect([...operations.keys()].sort()).toEqual(ids.toSorted())
  expect(ids.map((id) => operations.get(id))).toMatchObject(
    known.map(({ by }) => ({ id: by.user === 'ben' ? 'e1-2' : 'e1-3', title: 'kubectl apply' })),
  )
})

it('does not fold a person who uses the field manager of an operator', async () => {
  const { write, list, deliverAudit } = await writtenConfigMaps()
  for (let at = 0; at < 9; at++)
    write('tide', 'state', { lastSync: `${at}` }, { user: at === 4 ? 'ada' : 'system:serviceaccount:ops:tide' })
  await list()
  await deliverAudit()
  const changes = await list({ op: ['update'] })
  expect(shapeOf(changes)).toEqual(['rewrites 7', 'change 1'])
  expect(heartbeatLines(entriesOf(changes)[1])).toBeNull()
})

it('ends a command at a pause or a second write, and counts only the namespaces that a viewer can see', async () => {
  const { write, list, reader } = await writtenConfigMaps()
  for (const a of ['1', '2'])
    for (let at = 0; at < 120; at++)
      write(apply, `map-${at}`, { a }, { afterMs: 20, namespace: at % 3 ? 'shop' : 'bank' })
  write(apply, 'later', { a: '1' })
  const changes = await list()
  expect(shapeOf(changes)).toEqual(['change 1', 'operation 120', 'operation 120'])
  const viewer = limitedReader(reader, { role: 'viewer', clusters: null, namespaces: ['bank'] })
  expect(shapeOf(await list({}, viewer))).toEqual(['operation 40', 'operation 40'])

  const rows = prepareRows({ changes, more: true, leaders: [], gaps: [], fromMs: 0 })
  expect(foldRows(rows, new Set(), true).map(({ isMinimum }) => isMinimum)).toEqual([undefined, false, true])
  expect(foldRows(rows, new Set([rows[7].id]), true)).toHaveLength(3 + 1 + 120)
})

it('groups Helm by its annotations if Secrets are not recorded, but not an edit of one of its objects', async () => {
  const { write, list } = await writtenConfigMaps()
  const of = (name: string) => ({
    annotations: { 'meta.helm.sh/release-name': name, 'meta.helm.sh/release-namespace': 'shop' },
  })
  for (const at of [1, 2, 3])
    for (const name of ['search', 'till']) write('helm', `${name}-${at}`, { a: '1' }, of(name))
  write('kubectl-edit', 'till-1', { a: '2' }, of('till'))
  expect(
    entriesOf(await list()).map(({ change, changes }) => [change.grouping.operation.title, changes.length]),
  ).toEqual([
    ['kubectl edit', 1],
    ['Helm release till', 3],
    ['Helm release search', 3],
  ])
})

it('keeps a sync whole if the audit log lacks a write, and leaves out a person who uses its field manager', async () => {
  const { write, list, deliverAudit } = await writtenConfigMaps()
  const argo = 'system:serviceaccount:argocd:controller'
  const sync = (users: (string | undefined)[]) => {
    for (const [at, user] of users.entries()) {
      const annotations = { 'argocd.argoproj.io/tracking-id': `shop:/ConfigMap:shop/map-${at}` }
      write('argocd-controller', `map-${at}`, { users: users.join() }, { user, annotations })
    }
  }
  sync([argo, undefined, argo])
  sync([argo, 'mallory', argo])
  await list()
  await deliverAudit()
  expect(entriesOf(await list()).map(({ changes }) => changes.map(({ by }) => by?.user))).toEqual([
    [argo, argo],
    ['mallory'],
    [argo, undefined, argo],
  ])
})

it('keeps an edit on the overview beside more operators than it has rows', async () => {
  const { write, list } = await writtenConfigMaps()
  const [, edit] = ['1', '2'].map((apple) => write('kubectl-edit', 'prices', { apple }))
  for (let at = 0; at < 60; at++) write(`operator-${at % 12}`, `state-${at % 12}`, { seen: `${at}` })
  const rows = recentConfigChanges(await list({ op: ['update'] }), 8)
  expect([rows.length, rows[0].change.revision]).toEqual([8, edit])
})
