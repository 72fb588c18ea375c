// @module-tag slow

import { expect, it } from 'vitest'
import { backtest } from '@/lib/alerts/evaluation/backtest'
import { alertRuleInput } from '@/lib/contract'
import { systemClock } from '@/lib/core/clock'
import { prefixRange } from '@/lib/core/text/keyBytes'
import { minuteMs } from '@/lib/core/time/lengths'
import { openAuditStore, openPurger } from '@/lib/store'
import { seededRandom } from '../../../support/generators/seededRandom'
import { feedHistory } from '../../../support/history/feedHistory'
import { buildBlocks, indexHistory } from '../../../support/history/indexHistory'
import { prune, storedChanges } from '../../../support/history/prunedHistory'
import { shortOrLong } from '../../../support/longRun'

const leftOut = { by: ['author', 'manager'], isLeftOut: true }
const idOf = ({ epoch, revision }) => `${epoch} ${revision}`
const keyText = ({ key }) => Buffer.from(key).toString()

/** Most values are common, and the last of each list is rare. */
const fields = {
  resource: ['leases', 'pods', 'configmaps', 'secrets'],
  namespace: ['shop', 'data', 'rare'],
  manager: ['kubelet', null, 'helm'],
  significance: ['heartbeat', 'status', 'spec', 'metadata'],
  user: [null, 'ben', 'ada'],
}

/** Each stage alters changes that have blocks, and is read before they are built again. */
async function* stagesOf(random: () => number) {
  const history = await feedHistory()
  const { writer, cluster, ownership } = history
  const skewed = (values) => values[Math.min(values.length - 1, Math.floor(Math.log(random()) / Math.log(0.12)))]
  const index = () => buildBlocks(history, 30_000n)
  const existing = new Set<string>()
  const startMs = Math.ceil(history.nowMs / minuteMs) * minuteMs
  let revision = 0n
  const writeOf = (given = {}) => {
    const { user, ...drawn } = Object.fromEntries(Object.entries(fields).map(([name, all]) => [name, skewed(all)]))
    const name = `o${Math.floor(random() ** 3 * 400)}`
    const id = `${drawn.resource} ${drawn.namespace} ${name}`
    const op = !existing.has(id) ? 'create' : random() < 0.01 ? 'delete' : 'update'
    existing[op === 'delete' ? 'delete' : 'add'](id)
    // Times repeat, and some lie exactly on a minute.
    const atMs = startMs + Math.floor(Number(revision) / 50) * 1_000
    const own = {
      name,
      op,
      revision,
      atMs,
      ...(op === 'create' ? { version: 1n, createRevision: revision } : { version: 0n, createRevision: 0n }),
      summary: skewed(['renewed', 'plum']),
      ...(op === 'delete' && { value: null }),
    }
    return { ...history.write({ ...drawn, ...own, ...given }), user }
  }
  async function append(count: number, { isAudited = true } = {}) {
    const writes = Array.from({ length: count }, () => {
      revision += BigInt(2 + Math.floor(random() * 60))
      return writeOf()
    })
    for (let at = 0; at < count; at += 500) await history.append(writes.slice(at, at + 500))
    await history.audit(
      writes.filter(({ user, op, resource }) => isAudited && user && op === 'update' && resource !== 'leases'),
    )
    return writes
  }
  const writes = await append(3_000)
  index()
  writes.push(...(await append(2_600)))
  await indexHistory(history)
  await append(900)
  index()
  await append(300)
  yield ['indexed', history, startMs]
  const unknown = writes.filter(({ user, op, resource }) => !user && op === 'update' && resource === 'configmaps')
  await history.audit(unknown.slice(0, 9).map((one) => ({ ...one, user: 'zoe' })))
  yield ['with late authors', history, startMs]
  index()
  await prune(history, { heartbeats: writes[5_300].atMs })
  yield ['pruned', history, startMs]
  index()
  const late = (at: number) =>
    writeOf({
      name: `late${at}`,
      op: 'create',
      manager: 'helm',
      revision: writes[at].revision + 1n,
      origin: 'resync',
      createRevision: 0n,
      value: Buffer.from('x'),
    })
  await history.appendLate([late(5_500)])
  yield ['with a late change', history, startMs]
  index()
  revision += 2n
  const { key } = writes.findLast(
    (one, at) => at < 100 && one.resource === 'pods' && existing.has(`pods ${one.namespace} ${one.name}`),
  )
  await history.append(
    [
      writeOf({
        key,
        op: 'update',
        version: 0n,
        createRevision: 0n,
        resource: 'secrets',
        namespace: 'rare',
        value: Buffer.from('x'),
      }),
    ].map((one) => ({
      ...one,
      key,
    })),
  )
  yield ['with a redescribed key', history, startMs]
  index()
  const purger = await openPurger({ ...history, clock: systemClock })
  const replace = async (row) =>
    row.summary === 'plum' && row.revision % 3n === 0n ? { value: null, fingerprint: null, summary: 'redacted' } : null
  await purger.purge(cluster, { replace, apply: true, by: 'test', signal: new AbortController().signal })
  await purger.close()
  yield ['purged', history, startMs]
  index()
  const audit = await openAuditStore(history)
  await audit.drop(cluster, 0, writes[5_599].atMs)
  await audit.close()
  yield ['with expired authors', history, startMs]
  const atMs = writes[5_000].atMs
  await writer.openEpoch(cluster, ownership, { etcdClusterId: '2', kind: 'restored', reason: 'restored', atMs })
  revision = writes[5_000].revision
  existing.clear()
  await append(400, { isAudited: false })
  index()
  await append(50, { isAudited: false })
  yield ['with a new epoch', history, startMs]
}

/** Returns a filter of up to three conditions, and a test that does not use the store. */
function randomFilter(random: () => number, rows, usersOf) {
  const pick = (values) => values[Math.floor(random() * values.length)]
  const listed = (name: string, field: string, values) => {
    const value = pick(values.filter(Boolean))
    return [{ [name]: [value] }, (row) => row[field] === value]
  }
  const [one, other] = [pick(rows), pick(rows)]
  const [prefix, user, author] = [
    pick([`/registry/${one.resource}/`, keyText(one).slice(0, -1)]),
    pick(['ada', 'ben', 'zoe']),
    pick(['ada', 'helm', 'e']),
  ]
  const skipped = [`/registry/${other.resource}/`, keyText(other), keyText(one).slice(0, -1)]
  const conditions = [
    listed('resources', 'resource', fields.resource),
    listed('namespaces', 'namespace', fields.namespace),
    listed('managers', 'manager', fields.manager),
    listed('significances', 'significance', fields.significance),
    listed('ops', 'op', ['create', 'update', 'delete']),
    [{ notResources: ['leases'] }, (row) => row.resource !== 'leases'],
    [{ name: one.name }, (row) => row.name === one.name],
    [{ keyRange: prefixRange(prefix) }, (row) => keyText(row).startsWith(prefix)],
    [{ user }, (row) => usersOf(row).some((name) => name.includes(user))],
    [{ author }, (row) => [row.manager ?? '', ...usersOf(row)].some((name) => name.includes(author))],
    [{ text: 'plum' }, (row) => row.summary === 'plum'],
    [{ keyPart: Buffer.from(other.name) }, (row) => keyText(row).includes(other.name)],
    [{ notUpdatesOf: [one.key] }, (row) => row.op !== 'update' || keyText(row) !== keyText(one)],
    [{ notUnder: skipped }, (row) => !skipped.some((start) => keyText(row).startsWith(start))],
    [
      { onlyUpdatesUnder: [prefix, keyText(other)] },
      (row) => row.op === 'update' || ![prefix, keyText(other)].some((start) => keyText(row).startsWith(start)),
    ],
    [{ fromMs: one.atMs }, (row) => row.atMs >= one.atMs],
    [{ toRevision: other.revision }, (row) => row.revision <= other.revision],
  ]
  const chosen = [pick(conditions), pick(conditions), pick(conditions)].slice(pick([0, 1, 2]))
  const [ofAuthors, isKept] = random() < 0.4 ? randomAuthors(pick, one.atMs, usersOf) : [{}, () => true]
  const matchesAnyone = (row) => chosen.every(([, test]) => test(row))
  return {
    filter: Object.assign({}, ...chosen.map(([part]) => part), ofAuthors),
    matches: (row) => matchesAnyone(row) && isKept(row),
    isExcluded: (row) => matchesAnyone(row) && !isKept(row),
  }
}

/** The audit log covers the time from `fromMs` on. Ben is automation, and Helm is the only client of people. */
function randomAuthors(pick, fromMs: number, usersOf) {
  const [name, people] = [pick([null, 'ada', 'kubelet', 'helm', '-kubelet', '-ben', 'zoe']), pick([false, true])]
  const isNamed = (author) => name === null || (name.startsWith('-') ? author !== name.slice(1) : author === name)
  const mayBePerson = ({ manager, significance, resource, atMs }) =>
    ['spec', 'metadata'].includes(significance)
      ? manager !== 'kubelet' || (atMs >= fromMs && resource !== 'leases')
      : manager === 'helm' && atMs < fromMs
  const isKept = (row) =>
    usersOf(row).length > 0
      ? usersOf(row).some((user) => isNamed(user) && !(people && user === 'ben'))
      : isNamed(row.manager) && (!people || mayBePerson(row))
  const audited = [{ fromMs, toMs: Number.MAX_SAFE_INTEGER }]
  return [{ by: { names: name ? [name] : [], people, automation: ['ben'], audited, firstReads: [] } }, isKept]
}

it.each(shortOrLong([1], [1, 2, 3, 4, 5, 6]))(
  'lists and counts what a test of every change finds (seed %i)',
  async (seed) => {
    const random = seededRandom(seed)
    for await (const [stage, history] of stagesOf(random)) {
      const { reader, cluster } = history
      const rows = await storedChanges(history)
      const authors = await reader.authorNames(cluster, rows)
      expect(authors.length, stage).toBeGreaterThan(0)
      const users = new Map(authors.map((one) => [idOf(one), one.candidates.map(({ user }) => user)]))
      const usersOf = (row) => users.get(idOf(row)) ?? []
      for (let round = 0; round < 60; round++) {
        const { filter, matches, isExcluded } = randomFilter(random, rows, usersOf)
        const title = `${stage}: ${JSON.stringify(filter, (_, value) => (typeof value === 'bigint' ? Number(value) : value))}`
        const [order, limit] = [round % 2 ? 'asc' : 'desc', round % 3 ? 7 : 300]
        const expected = (order === 'asc' ? rows : rows.toReversed()).filter(matches)
        const first = await reader.changes(cluster, filter, { order, limit, after: null })
        const second =
          first.length < limit ? [] : await reader.changes(cluster, filter, { order, limit, after: first.at(-1) })
        const revisionsOf = (some) => some.map(idOf)
        expect(revisionsOf([...first, ...second]), title).toEqual(revisionsOf(expected.slice(0, 2 * limit)))
        if (filter.text !== undefined) continue

        const steps = {
          stepMs: [1_500, minuteMs, 5 * minuteMs][round % 3],
          includesEnd: round % 2 === 0,
          by: ['resource', 'manager'],
        }
        const totalsOf = (some, timeOf) => {
          const totals = {}
          for (const { atMs, op, significance, resource, manager, changes = 1 } of some) {
            const id = [timeOf(atMs), op, significance, resource, manager].join()
            totals[id] = (totals[id] ?? 0) + changes
          }
          return totals
        }
        const stepOf = (atMs: number) => Math[steps.includesEnd ? 'ceil' : 'floor'](atMs / steps.stepMs) * steps.stepMs
        expect(totalsOf(await reader.countChanges(cluster, filter, steps), Number), title).toEqual(
          totalsOf(expected, stepOf),
        )
        const byAuthor = (some, namesOf) =>
          totalsOf(
            some.map((one) => ({ atMs: namesOf(one), manager: one.manager, changes: one.changes })),
            String,
          )
        expect(
          byAuthor(await reader.countChanges(cluster, filter, leftOut), ({ author }) => author.map(({ user }) => user)),
          title,
        ).toEqual(byAuthor(rows.filter(isExcluded), usersOf))
      }
      expect((await reader.verify(cluster)).firstBad, stage).toBeNull()
    }
  },
)

it('counts by author through the index of a few keys, if other keys have many more users', async () => {
  const history = await feedHistory()
  const { reader, cluster } = history
  const writes = Array.from({ length: 60 }, (_, at) => ({
    ...history.write({ resource: at < 10 ? 'configmaps' : 'pods', name: `o${at}`, manager: 'helm', op: 'update' }),
    user: at < 7 ? null : 'ben',
  }))
  await history.append(writes)
  await history.audit(writes.filter(({ user }) => user))
  const totalOf = (counts) => counts.reduce((sum, { changes }) => sum + changes, 0)
  for (const [name, kept] of [
    ['helm', 7],
    ['ben', 3],
  ]) {
    const filter = { resources: ['configmaps'], by: { names: [name], people: false, audited: [], firstReads: [] } }
    expect(totalOf(await reader.countChanges(cluster, filter, { stepMs: minuteMs })), name).toBe(kept)
    expect(totalOf(await reader.countChanges(cluster, filter, leftOut)), name).toBe(10 - kept)
  }
})

it('finds a name among the many keys of its cluster', async () => {
  const history = await feedHistory()
  const writes = Array.from({ length: 15_500 }, (_, at) =>
    history.write({ name: at % 5_000 === 0 ? 'süd' : `o${at}`, namespace: `n${at % 7}` }),
  )
  for (let at = 0; at < writes.length; at += 500) await history.append(writes.slice(at, at + 500))
  const found = await history.reader.changes(history.cluster, { name: 'süd' }, { order: 'asc', limit: 9, after: null })
  expect(found.map(({ revision }) => revision)).toEqual([0, 5_000, 10_000, 15_000].map((at) => writes[at].revision))
})

it('backtests a rate from counts as it does from single changes', async () => {
  const { value } = await stagesOf(seededRandom(1)).next()
  const [, { reader, cluster }, startMs] = value
  const selectors = [
    {},
    { resources: ['pods'], ops: ['create'] },
    { significances: ['spec'], namespaces: ['shop'] },
    { user: 'ben' },
  ]
  for (const [at, where] of selectors.entries()) {
    for (const [by, windowMs, intervalMs] of [
      [[], 5 * minuteMs, minuteMs],
      [['resource', 'manager'], 90_000, 2 * minuteMs],
    ]) {
      const run = async (more: object, read = reader) => {
        const measure = { kind: 'changes', where: { ...where, ...more }, by, windowMs }
        const thresholds = [{ severity: 'warning', value: at === 0 ? 400 : 2, forMs: 0 }]
        const rule = alertRuleInput.parse({ name: 'Rate', measure, comparison: '>', thresholds })
        const range = { fromMs: startMs + minuteMs, toMs: startMs + 80 * minuteMs, intervalMs }
        const result = await backtest({
          reader: read,
          cluster,
          rule,
          ...range,
          series: true,
          thresholds: [],
          elapsedMs: () => 0,
        })
        const sorted = (list) => list.map((one) => JSON.stringify(one)).sort()
        return { ...result, firings: sorted(result.firings), series: sorted(result.series) }
      }
      const withoutChanges = { ...reader, changes: () => expect.fail('single changes were read') }
      // The database cannot count with this condition, which excludes nothing.
      const expected = await run({ notManagers: ['nobody'] })
      expect(expected.series.join()).toMatch(/,[1-9]\d*\]/)
      expect(await run({}, withoutChanges)).toEqual(expected)
    }
  }
})
