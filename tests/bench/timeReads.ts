import { systemClock } from '../../lib/core/clock'
import { activity } from '../../lib/query/changes/activity'
import { changes as changesQuery } from '../../lib/query/changes/changes'
import { history } from '../../lib/query/changes/history'
import type { Scope } from '../../lib/query/common/scope'
import { diff } from '../../lib/query/values/diff'
import { keys } from '../../lib/query/values/keys'
import { value } from '../../lib/query/values/value'
import type { StoreReader } from '../../lib/store'
import { quantile } from './measure'
import { searchTerms } from './searchTerms'

/** The latency of one typical query on a long history. */
export interface TimedRead {
  readonly name: string
  readonly goalMs: number
  readonly p95Ms: number
  readonly detail: string
}

interface Options {
  /** The number of runs per query. Slow queries are run a half or a quarter as often. */
  readonly times: number
  readonly random: () => number
}

export async function timeReads(
  reader: StoreReader,
  cluster: string,
  { times, random }: Options,
): Promise<readonly TimedRead[]> {
  const found: TimedRead[] = []
  const measured = async (...[name, goalMs, count, prepare]: Parameters<typeof timed>) =>
    void found.push(await timed(name, goalMs, count, prepare))
  const scope: Scope = { reader, nowMs: systemClock.nowMs(), version: 'bench' }
  const row = await reader.cluster(cluster)
  const last = row?.epochs.at(-1)?.storedRevision ?? 0n
  if (row === null) throw new Error('the database is empty')
  const anyRevision = () => BigInt(1 + Math.floor(random() * Number(last)))
  /** Picks a random change, so objects that change often are queried more often. */
  const anyChange = async () => {
    const [found] = await reader.changes(row, { toRevision: anyRevision() }, { order: 'desc', limit: 1, after: null })
    if (found === undefined) return null
    const key = Buffer.from(found.key).toString()
    return { key, revision: String(found.revision), createRevision: found.createRevision, op: found.op }
  }
  const page = { cluster, limit: 100 }

  await measured("one object's history, 100 versions", 20, times, async () => {
    const one = await anyChange()
    return one && (() => history(scope, { ...page, key: one.key }))
  })
  await measured('a diff of two versions', 20, times, async () => {
    const one = await anyChange()
    if (one === null || one.op === 'delete') return null
    const between =
      one.createRevision + BigInt(Math.floor(random() * Number(BigInt(one.revision) - one.createRevision)))
    return () => diff(scope, { cluster, key: one.key, from: String(between), to: one.revision })
  })
  await measured('a value at a revision', 20, times, async () => {
    const one = await anyChange()
    if (one === null || one.op === 'delete') return null
    return () => value(scope, { cluster, key: one.key, at: one.revision })
  })
  await measured('1,000 keys of a prefix at a revision', 150, times / 2, async () => {
    const prefixes = ['/registry/', '/registry/events/', '/registry/pods/', '/registry/replicasets/shop-prod/']
    const prefix = prefixes[Math.floor(random() * prefixes.length)] ?? ''
    return () => keys(scope, { cluster, prefix, at: String(anyRevision()), limit: 1_000 })
  })
  const from = new Date(row.epochs[0]?.firstMs ?? 0).toISOString()
  const dimensions = ['resource', 'namespace', 'manager', 'op', 'significance'] as const
  await measured('activity over everything', 300, times / 4, async () => {
    const by = dimensions[Math.floor(random() * dimensions.length)] ?? 'resource'
    return () => activity(scope, { cluster, metric: 'changes', by, top: 8, from, to: 'now' })
  })
  for (const [kind, terms] of await searchTerms(anyChange, random)) {
    let at = 0
    await measured(`text search, ${kind}`, 300, terms.length, async () => {
      const term = terms[at++]
      return term === undefined ? null : () => changesQuery(scope, { ...page, order: 'desc', ...term })
    })
  }
  return found
}

/** Times the queries that `prepare` returns, and reports their p95. The CPU time is added to reveal a busy machine. */
async function timed(
  name: string,
  goalMs: number,
  times: number,
  prepare: () => Promise<(() => Promise<unknown>) | null>,
): Promise<TimedRead> {
  const tookMs: number[] = []
  const busyMs: number[] = []
  while (tookMs.length < times) {
    const run = await prepare()
    if (run === null) continue
    const [startedMs, before] = [performance.now(), process.cpuUsage()]
    await run()
    tookMs.push(performance.now() - startedMs)
    const { user, system } = process.cpuUsage(before)
    busyMs.push((user + system) / 1000)
  }
  const [p50, max] = [quantile(tookMs, 0.5), Math.max(...tookMs)]
  const busy = quantile(busyMs, 0.95).toFixed(1)
  const detail = `p95 of ${times}; p50 ${p50.toFixed(1)} ms, at most ${max.toFixed(1)} ms; CPU p95 ${busy} ms`
  return { name, goalMs, p95Ms: quantile(tookMs, 0.95), detail }
}
