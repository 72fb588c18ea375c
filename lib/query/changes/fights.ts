import type { AnswerOf, Fight, InputOf } from '../../contract'
import type { ChangeRow, ClusterRef, RecordReader } from '../../store/store'
import { parseRange, timeOf } from '../common/instant'
import { textOfBytes } from '../common/keyBytes'
import { clusterOf, type Scope } from '../common/scope'
import { recordedObject } from '../restore/recordedObject'
import { structuralDiff } from '../values/structuralDiff'

/** Of the newest changes; who fights writes often. */
const rowsRead = 2_000
/** Twice back and forth may be a person who undoes a deployment. */
const fewestTurns = 4
/** Either may have written something else lately. */
const turnsRead = 4

type Reader = Pick<RecordReader, 'changes' | 'valueAt'>

/** Objects in which two managers set the same field in turn, such as an autoscaler and a deploy tool. */
export async function fights(scope: Scope, input: InputOf<'fights'>): Promise<AnswerOf<'fights'>> {
  const cluster = await clusterOf(scope, input.cluster)
  const range = parseRange(input, scope.nowMs)
  const items: Fight[] = []
  const rows = await newestUpdates(scope.reader, cluster, range)
  for (const { writes, ...place } of await contestsIn(scope.reader, cluster, rows, range)) {
    const turns = turnsOf(writes, range)
    if (turns === null) continue
    const { lastMs, ...fight } = turns
    items.push({ ...place, ...fight, lastAt: timeOf(lastMs) })
  }
  return { items: items.sort((a, b) => b.turns - a.turns), nextCursor: null, truncated: rows.length === rowsRead }
}

/** An object and who wrote it, newest first; two of them set the same field. */
interface Contest extends Pick<Fight, 'field' | 'key' | 'name' | 'namespace' | 'resource'> {
  readonly writes: readonly { readonly atMs: number; readonly manager: string }[]
}

export async function contestsWithin(reader: Reader, cluster: ClusterRef, range: Span): Promise<Contest[]> {
  return contestsIn(reader, cluster, await newestUpdates(reader, cluster, range), range)
}

function newestUpdates(reader: Reader, cluster: ClusterRef, range: Span): Promise<ChangeRow[]> {
  const filter = { ops: ['update'] as const, significances: ['spec', 'metadata'] as const, ...range }
  return reader.changes(cluster, filter, { order: 'desc', limit: rowsRead, after: null })
}

async function contestsIn(reader: Reader, cluster: ClusterRef, rows: ChangeRow[], range: Span): Promise<Contest[]> {
  const byKey = new Map<string, ChangeRow[]>()
  for (const row of rows) {
    const id = `${row.epoch} ${Buffer.from(row.key).toString('latin1')}`
    const known = byKey.get(id)
    if (known === undefined) byKey.set(id, [row])
    else known.push(row)
  }
  const found: Contest[] = []
  for (const changes of byKey.values()) {
    const managers = turnsOf(changes.flatMap(writeOf), range)?.managers ?? []
    const theirs = changes.filter(({ manager }) => manager !== null && managers.includes(manager))
    const field = await fieldOf(reader, cluster, theirs)
    const [last] = theirs
    if (field === null || last === undefined) continue
    const { resource, namespace, name } = last
    found.push({
      key: textOfBytes(last.key) ?? '',
      resource: resource ?? '',
      namespace,
      name: name ?? '',
      field,
      writes: theirs.flatMap(writeOf),
    })
  }
  return found
}

function writeOf({ atMs, manager }: ChangeRow): Contest['writes'] {
  return manager === null ? [] : [{ atMs, manager }]
}

interface Span {
  readonly fromMs: number
  readonly toMs: number
}

/** The two that take turns most within a stretch of time, whoever else writes; null when none returns often. */
export function turnsOf(
  writes: Contest['writes'],
  { fromMs, toMs }: Span,
): (Pick<Fight, 'managers' | 'turns'> & { readonly lastMs: number }) | null {
  const within = writes.filter(({ atMs }) => atMs >= fromMs && atMs <= toMs)
  const counts = new Map<string, number>()
  for (const { manager } of within) counts.set(manager, (counts.get(manager) ?? 0) + 1)
  const often = [...counts].filter(([, count]) => count > fewestTurns / 2).map(([manager]) => manager)
  let most: ReturnType<typeof turnsOf> = null
  for (const [at, a] of often.entries()) {
    for (const b of often.slice(at + 1)) {
      const pair = within.filter(({ manager }) => manager === a || manager === b)
      const turns = pair.filter(({ manager }, i) => i > 0 && manager !== pair[i - 1]?.manager).length - 1
      if (turns < Math.max(fewestTurns, (most?.turns ?? 0) + 1)) continue
      most = { managers: [a, b].sort(), turns, lastMs: pair[0]?.atMs ?? toMs }
    }
  }
  return most
}

/** What one of the two touched right after the other had; null: each has fields of its own. */
async function fieldOf(reader: Reader, cluster: ClusterRef, changes: readonly ChangeRow[]): Promise<string | null> {
  const turns = changes.flatMap((after, at) => {
    const before = changes[at + 1]
    return before === undefined || before.manager === after.manager ? [] : [{ after, before }]
  })
  for (const { after, before } of turns.slice(0, turnsRead)) {
    const [mine, theirs] = [await changedBy(reader, cluster, after), await changedBy(reader, cluster, before)]
    const both = mine.find((path) => theirs.includes(path))
    if (both !== undefined) return both
  }
  return null
}

async function changedBy(reader: Reader, cluster: ClusterRef, { epoch, key, revision }: ChangeRow): Promise<string[]> {
  const sides = await Promise.all([revision - 1n, revision].map((at) => reader.valueAt(cluster, epoch, key, at)))
  const [before, after] = sides.map((row) => (row === null ? null : recordedObject(row)))
  if (before == null || after == null) return []
  return structuralDiff(before, after).flatMap(({ path }) => (isKept(path) ? [] : [path]))
}

/** What follows every write, whoever writes. */
const isKept = (path: string) => /^(status|metadata\.(generation|managedFields|resourceVersion))\b/.test(path)
