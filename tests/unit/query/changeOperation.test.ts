// @module-tag slow

import { expect, it } from 'vitest'
import { nearbyRows } from '@/app/_screens/history/object/prepareNearby'
import { limitedReader } from '@/lib/access/limitedReader'
import { imageOf as image } from '@/lib/demo/story/names'
import { operationsOfAnySize } from '@/lib/format/changeEntries'
import { changeOperation } from '@/lib/query/operations/changeOperation'
import { seededRandom } from '../../support/generators/seededRandom'
import { scriptedDay, setEntry, setImage } from '../../support/history/scriptedDay'
import { writtenConfigMaps } from '../../support/history/writtenConfigMaps'
import { runCli } from '../../support/product/runCli'

const apply = 'kubectl-client-side-apply'
const pageOf = (reader, id: string, more = {}) =>
  changeOperation({ reader, nowMs: 1_800_000_000_000, version: '' }, { cluster: 'prod', id, limit: 200, ...more })

it('finds the commands that were run, from any of their changes, although their writes are interleaved', async () => {
  const { write, list, deliverAudit, reader } = await writtenConfigMaps()
  const random = seededRandom(170)
  const commands: { user: string; revisions: string[] }[] = []
  for (const size of [3, 40, 330]) {
    const running = ['ada', 'ben'].map((user) => ({ user, revisions: [] }))
    commands.push(...running)
    for (let at = 0; at < 2 * size; at++) {
      const { user, revisions } = running[at < 2 ? at : Number(random() < 0.5)]
      const options = { user, afterMs: at === 0 ? 5_000 : 15, namespace: at % 3 ? 'shop' : 'bank' }
      revisions.push(write(apply, `${user}-${at}`, { size: `${size}` }, options))
      if (random() < 0.3) write('tide', `state-${at}`, { size: `${size}` }, { afterMs: 1 })
    }
  }
  await list()
  await deliverAudit()
  const rows = operationsOfAnySize(await list()).map((writes) => writes.map(({ revision }) => revision).reverse())
  expect(rows).toEqual(commands.map(({ revisions }) => revisions))
  for (const { user, revisions } of commands)
    for (const revision of [revisions[0], revisions[Math.floor(random() * revisions.length)], revisions.at(-1)])
      expect(await pageOf(reader, revision, { limit: 1 })).toMatchObject({
        id: `e1-${revisions[0]}`,
        by: { user },
        changes: revisions.length,
        truncated: false,
      })

  const { revisions } = commands.at(-1)
  const [first, second] = [await pageOf(reader, revisions[0]), await pageOf(reader, revisions[0], { cursor: '200' })]
  expect([...first.items, ...second.items].map(({ change }) => change.revision).sort()).toEqual(revisions.toSorted())
  expect(first.title).toBe('kubectl apply in 2 namespaces')

  const viewer = limitedReader(reader, { role: 'viewer', clusters: null, namespaces: ['bank'] })
  const inBank = [...first.items, ...second.items].filter(({ change }) => change.namespace === 'bank')
  const limited = await pageOf(viewer, inBank[0].change.revision)
  expect(limited).toMatchObject({ title: 'kubectl apply in bank', changes: inBank.length })
  expect(JSON.stringify(limited)).not.toContain('shop')
  const hidden = first.items.find(({ change }) => change.namespace === 'shop').change.revision
  await expect(pageOf(viewer, hidden)).rejects.toMatchObject({ code: 'NOT_FOUND' })
}, 120_000)

it("credits nobody with another's change among the nearby ones", async () => {
  const { write, list, deliverAudit } = await writtenConfigMaps()
  write('kubectl-create', 'flags', { n: '0' }, { user: 'alice' })
  for (const [n, user] of ['carol', 'carol', 'carol', 'bob'].entries())
    write('kubectl-edit', 'flags', { n: `${n + 1}` }, { user })
  write('kubectl-edit', 'self', { n: '0' }, { user: 'ada' })
  await list()
  await deliverAudit()
  const changes = await list()
  const { rows } = nearbyRows(changes, changes[0])
  expect(rows.flatMap(({ entry, change }) => entry.changes.map(() => change.by.user))).toEqual(
    changes.map(({ by }) => by.user).reverse(),
  )
})

it('shows the diff, the outcome and the incident of a sync, and blames no other', { timeout: 120_000 }, async () => {
  const day = await scriptedDay({
    startMs: Date.UTC(2026, 0, 1),
    minutes: 12,
    script: {
      2(world) {
        setImage('search', image('search', '1.0.0'))(world)
        setImage('payments', image('payments', '5.0-rcl'), 'argocd-controller')(world)
      },
      8: setEntry('search-config', 'MODE', 'kiwi'),
    },
  })
  const revisionOf = async (name: string) =>
    (await day.request('changes', { name, significance: 'spec', resource: 'deployments,configmaps' })).items[0].revision
  const [incident] = (await day.request('incidents', { about: 'kubernetes' })).items
  const id = await revisionOf('payments')
  const sync = await day.request('changeOperation', { id })
  expect(sync).toMatchObject({ rollouts: [{ name: 'payments' }], incidents: [{ id: incident.id, role: 'cause' }] })
  expect(sync.outcome.state).not.toBe('succeeded')
  expect(sync.items[0].diff.changes.map(({ after }) => after)).toEqual([image('payments', '5.0-rcl')])
  expect(await day.request('changeOperation', { id: await revisionOf('search') })).toMatchObject({
    outcome: { text: 'Rolled out' },
    incidents: [],
  })

  const env = { DATABASE_URL: day.databaseUrl }
  const { out } = await runCli(['operation', id], { env })
  expect(out).toMatch(new RegExp(`Caused ${incident.id}.*\\+ +image: \\S+5\\.0-rcl`, 's'))
  const printed = out.match(/Roll back: etcdscope (.*)/)[1].split(' ')
  const rollback = await runCli([printed[0], '--dry-run', ...printed.slice(1)], { env })
  expect(rollback.out).toMatch(/- +image: \S+5\.0-rcl/)
  expect((await runCli(['operation', 'abcdef0'], { env })).err).toContain('No recorded sync has the commit')
})
