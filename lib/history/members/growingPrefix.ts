import { AppError } from '../../core/errors'
import { textOfBytes } from '../../core/text/keyBytes'
import { prefixOfKey } from '../../core/text/prefixOfKey'
import type { ClusterRow, StoreReader } from '../../store/store'
import { overwrittenSpace } from './spaceGrowth'

interface Period {
  readonly fromMs: number
  readonly nowMs: number
  /** A prefix that added fewer bytes does not explain the growth of the file, and is not named. */
  readonly minBytes: number
}

/** Returns the prefix that added the most to the database in a period, or null if none explains the growth. */
export async function growingPrefix(reader: StoreReader, row: ClusterRow, period: Period): Promise<string | null> {
  try {
    const resource = await growingResource(reader, row, period)
    if (resource === null) return null
    const [newest] = await reader.changes(row, { resources: [resource] }, { order: 'desc', limit: 1, after: null })
    if (newest === undefined) return null
    const key = textOfBytes(newest.key) ?? ''
    const at = key.indexOf(`${resource}/`)
    // The path of some resources differs from their name: Nodes are stored under /registry/minions/.
    return at === -1 ? prefixOfKey(newest.key) : key.slice(0, at + resource.length + 1)
  } catch (error) {
    // A caller who is limited to some namespaces may not read totals of the whole cluster.
    if (error instanceof AppError && error.code === 'PERMISSION_DENIED') return null
    throw error
  }
}

async function growingResource(reader: StoreReader, row: ClusterRow, { fromMs, nowMs, minBytes }: Period) {
  const current = row.epochs.at(-1)
  if (current === undefined) return null
  const { epoch, firstRevision, storedRevision: to } = current
  const from = (await reader.revisionAt(row, epoch, fromMs)) ?? firstRevision ?? to
  const live = (await reader.growth(row, { by: 'resource', epoch, from, to }))
    .filter(({ isPruned }) => !isPruned)
    .map(({ label, bytes, bytesBefore }) => ({ label, grownBytes: bytes - bytesBefore }))
  const added = await overwrittenSpace(reader, row, { by: 'resource', epoch, from, fromMs, toMs: nowMs, nowMs }, live)
  for (const { label, grownBytes } of live) added.set(label, grownBytes + (added.get(label) ?? 0))
  const [label, bytes] = [...added].sort(([, a], [, b]) => b - a)[0] ?? ['', 0]
  return bytes >= minBytes ? label || null : null
}
