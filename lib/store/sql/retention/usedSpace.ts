import type { SpaceUse } from '@/lib/contract'
import { dayMs } from '@/lib/core/time/lengths'
import { int, text } from '../engine/columns'
import type { Statements } from '../engine/statements'
import type { SweepParts } from './sweepValues'
import { tableLifetimes } from './tableLifetimes'

/** Divides the used space by its use. SQLite reads every page for that, so the result is stored in `upkeep`. */

/** The cast is safe, because the type of the record allows no other key. */
const uses = Object.keys(tableLifetimes) as SpaceUse[]
const nameOf = (use: SpaceUse | 'time') => `space ${use}`
/** The share by which the used space can change before it is measured again. */
const maxDrift = { writer: 0.03, reader: 0.1 }

type Sizes = { use: SpaceUse; bytes: number }[]
const totalOf = (sizes: Sizes) => sizes.reduce((sum, { bytes }) => sum + bytes, 0)

async function measure({ db }: Statements, signal?: AbortSignal): Promise<Sizes> {
  const tables = await db.tableBytes(signal)
  if (tables.size === 0) return []
  const named = uses
    .filter((use) => use !== 'other')
    .map((use) => {
      const own = Object.values(tableLifetimes[use]).flat()
      return { use, bytes: own.reduce((sum, table) => sum + (tables.get(table) ?? 0), 0) }
    })
  return [...named, { use: 'other', bytes: Math.max(0, db.usage().usedBytes - totalOf(named)) }]
}

/** The stored sizes, scaled to the space that is in use now. Null if that has changed too much. */
function stored(statements: Statements, drift: number): { sizes: Sizes; atMs: number } | null {
  const rows = statements.select({ name: text, value: int }).from("upkeep WHERE name LIKE 'space %'").all()
  const read = (use: SpaceUse | 'time') => rows.find(({ name }) => name === nameOf(use))?.value ?? 0
  const scale = statements.db.usage().usedBytes / uses.reduce((sum, use) => sum + read(use), 0)
  if (Math.abs(scale - 1) > drift) return null
  return { sizes: uses.map((use) => ({ use, bytes: Math.round(read(use) * scale) })), atMs: read('time') }
}

export async function usedSpace(statements: Statements): Promise<Sizes> {
  return (statements.isRemote ? null : stored(statements, maxDrift.reader))?.sizes ?? measure(statements)
}

export async function storeUsedSpace({ statements, write, nowMs }: SweepParts, signal: AbortSignal): Promise<void> {
  if (statements.isRemote || nowMs() - (stored(statements, maxDrift.writer)?.atMs ?? 0) < dayMs) return
  const sizes = await measure(statements, signal)
  if (signal.aborted) return
  const upsert = statements.upsert('upkeep', 'name', 'value')
  write(() => {
    for (const { use, bytes } of sizes) upsert.run(nameOf(use), bytes)
    upsert.run(nameOf('time'), nowMs())
  })
}
