// @module-tag slow

import { expect, it } from 'vitest'
import { limitedReader } from '@/lib/access/limitedReader'
import { handlers } from '@/lib/api/handlers'
import { alertRuleInput, endpoints } from '@/lib/contract'
import { quoting } from '../../support/alerts/sentTexts'
import { eachChangeRule } from '../../support/history/feedHistory'
import { replayedCluster } from '../../support/history/replayedCluster'
import { scriptedWrites } from '../../support/history/scriptedWrites'
import { runCli } from '../../support/product/runCli'

const critical = (value: number) => [{ severity: 'critical', value, forMs: 0 }]
const edits = { ...eachChangeRule('Edits', {}), thresholds: critical(0) }
const countedBy = (...by: string[]) => ({ ...edits, measure: { ...edits.measure, by } })
/** It measures a rate, so its alert is a condition. */
const burst = alertRuleInput.parse({ ...countedBy(), name: 'Burst', thresholds: critical(3) })

/** The CLI judges by the real clock, so the history ends at about the present. */
async function recorded(play, rules = [edits]) {
  const startMs = Date.now() - 60_000
  const script = scriptedWrites(startMs + 5_000)
  const apply = (manager: string, ...paths: string[]) => {
    for (const path of paths)
      script.create(
        `/registry/configmaps/${path}`,
        { apiVersion: 'v1', kind: 'ConfigMap', data: { a: '1' } },
        { manager },
      )
    script.atMs += 3_000
  }
  play(apply, script)
  const cluster = await replayedCluster({ startMs, writes: script.writes, rules })
  await cluster.runUntil(startMs + 60_000, 5_000)
  const ask = async (name: string, query: object = {}, reader = quoting(cluster.reader)) => {
    const scope = {
      reader,
      nowMs: cluster.nowMs(),
      version: 'test',
      caller: { role: 'admin', clusters: null, namespaces: null },
    }
    const input = { cluster: 'prod', ...endpoints[name].query.parse(query) }
    return endpoints[name].response.parse(await (await handlers[name]())(scope, input))
  }
  const cli = (...args: string[]) => runCli(args, { env: { DATABASE_URL: cluster.databaseUrl } })
  return { ...cluster, ask, cli }
}

const many = (prefix: string, length: number) => Array.from({ length }, (_, at) => `${prefix}${at}`)
const shapeOf = ({ items }) =>
  items.map(({ operation, labels }) => (operation ? `${operation.title} ${operation.changes}` : labels.name))

function twoCommands(apply) {
  apply('kubectl-client-side-apply', ...many('shop/a', 5), ...many('bank/b', 3))
  apply('kubectl-edit', 'shop/flags')
  apply('kubectl-create', ...many('bank/c', 3))
}

it.each([edits, countedBy('namespace', 'name')])(
  'lists one notice per operation only on request (%#)',
  async (rule) => {
    const { ask, cli } = await recorded(twoCommands, [rule])
    expect(shapeOf(await ask('alerts', { perOperation: 'true' })).sort()).toEqual([
      'flags',
      'kubectl apply 8',
      'kubectl create 3',
    ])
    const { items } = await ask('alerts')
    expect(items.map(({ operation }) => operation)).toEqual(Array(12).fill(undefined))
    expect(JSON.parse((await cli('alerts', '--json')).out).items).toHaveLength(12)
    const rows = (await cli('alerts')).out.trimEnd().split('\n').slice(1)
    expect(rows).toEqual(Array(3).fill(expect.stringMatching(/^critical\s+notice/)))
    expect(rows.join()).toContain('kubectl-client-side-apply made 8 changes: kubectl apply')
  },
)

it('does not give one operation the name of a notice that counts several', async () => {
  const { ask } = await recorded(twoCommands, [countedBy()])
  const { items } = await ask('alerts', { perOperation: 'true' })
  expect(items.map(({ value, operation }) => [value, operation])).toEqual([[12, undefined]])
})

it('lists the present notices with a grant first, and the history in the order of the changes', async () => {
  const { ask } = await recorded((_, script) => {
    const roleRef = { kind: 'ClusterRole', name: 'cluster-admin' }
    const binding = { apiVersion: 'rbac.authorization.k8s.io/v1', kind: 'RoleBinding', roleRef }
    const subjects = [{ kind: 'User', name: 'contractor' }]
    script.atMs += 100
    script.create('/registry/rolebindings/shop/grant', { ...binding, subjects }, { manager: 'operator' })
    for (const name of 'abcd')
      script.create(
        `/registry/configmaps/shop/${name}`,
        { apiVersion: 'v1', kind: 'ConfigMap' },
        { manager: 'operator' },
      )
  })
  const present = { perOperation: 'true', notices: 'true', state: 'firing', limit: 2 }
  expect(shapeOf(await ask('alerts', present))).toEqual(['grant', 'd'])
  expect(shapeOf(await ask('alerts', { perOperation: 'true' }))).toEqual([...'dcba', 'grant'])
})

it('counts only the changes in the namespaces of a viewer', async () => {
  const { ask, reader } = await recorded(twoCommands)
  const viewer = limitedReader(quoting(reader), { clusters: null, namespaces: ['shop'] })
  const page = await ask('alerts', { perOperation: 'true' }, viewer)
  expect(shapeOf(page).sort()).toEqual(['flags', 'kubectl apply 5'])
  expect(JSON.stringify(page)).not.toContain('bank')
})

it('pages by entries, and marks a count that other pages can add to', async () => {
  const pagesOf = async ({ ask }) => {
    const items = []
    for (let cursor: string | null | undefined; cursor !== null;) {
      const page = await ask('alerts', { perOperation: 'true', limit: 1, cursor })
      items.push(...page.items)
      cursor = page.nextCursor
    }
    return items
  }
  const few = await pagesOf(await recorded(twoCommands))
  expect(few.map(({ operation }) => operation?.isPartial).sort()).toEqual([false, false, undefined])
  const flood = await pagesOf(
    await recorded((apply) => {
      apply('kubectl-create', ...many('shop/a', 600))
      apply('kubectl-client-side-apply', ...many('shop/b', 600))
    }),
  )
  expect(flood.reduce((sum, { operation }) => sum + operation.changes, 0)).toBe(1_200)
  expect(flood.map(({ operation }) => operation.isPartial)).not.toContain(false)
}, 120_000)

it.each([
  ['notices are no trouble', [edits], false],
  ['an alert beside them is', [edits, burst], true],
])('critical %s', async (_, rules, isTrouble) => {
  const { ask, request, cli } = await recorded(twoCommands, rules)
  const trouble = isTrouble ? ['Burst'] : []
  const summary = await request('summary')
  const troubled = summary.items.filter(
    ({ kind, state, severity }) => kind !== 'check' && kind !== 'gap' && (state !== 'routine' || severity !== 'info'),
  )
  expect(troubled.map(({ state, severity }) => `${state} ${severity}`)).toEqual(isTrouble ? ['open critical'] : [])
  const listed = summary.items.flatMap(({ alerts }) => alerts)
  expect(listed).toContainEqual({ rule: 'Edits', isFiring: false })
  const counts = (await ask('alertCounts')).items
  expect(counts.filter(({ isNotice }) => !isNotice).map(({ rule }) => rule)).toEqual(trouble)
  expect(counts).toContainEqual(expect.objectContaining({ rule: 'Edits', count: 1 }))
  expect((await ask('alerts', { notices: 'false' })).items.map(({ rule }) => rule)).toEqual(trouble)
  expect((await ask('triage')).items.map(({ subject }) => subject.text)).toEqual(isTrouble ? ['1 alert firing'] : [])
  const { out } = await cli('status')
  expect(out).toMatch(isTrouble ? /alerts +1 firing/ : /alerts +none/)
  expect(out.match(/^ +notice /gm)).toHaveLength(3)
})

it('lists the notices that no row of the summary covers among the changes', async () => {
  const { request } = await recorded((apply) => apply('operator', 'shop/a', 'shop/b'))
  const { items, lanes } = await request('summary')
  expect(items.filter(({ kind }) => kind === 'alert')).toMatchObject([
    { title: 'Edits', state: 'routine', severity: 'info' },
  ])
  expect(lanes[0]).toMatchObject({ counts: { alerts: 0 }, marks: [] })
})
