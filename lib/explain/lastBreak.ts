import type { Significance } from '../contract'
import { bytesOfText, prefixRange } from '../core/text/keyBytes'
import type { JsonObject } from '../kubernetes/decode/decodeObject'
import { isGone } from '../kubernetes/dependencies/paths'
import type { ChangeRow } from '../store/store'
import { keyTextOf, type ObjectHistory } from './objectHistory'
import type { ObjectChange, ObjectVersion } from './version'

/**
 * The search that all rules share. A rule describes a problem as a condition on a few objects, such as "the ConfigMap
 * lacks this key". The search undoes the changes to those objects, newest first, until the condition is false. The
 * change that it undid last caused the problem. Changes that do not affect the condition are never blamed.
 */

export interface KeySource {
  /** A key, or a prefix if `isPrefix` is set. */
  readonly key: string
  readonly isPrefix?: boolean
  /** Skips status writes, which are most of a workload's versions. */
  readonly isSpecOnly?: boolean
  /** Versions after this revision are ignored, such as templates that were written after a Pod was created. */
  readonly until?: bigint
  /** The search undoes only changes after this revision. */
  readonly after?: bigint
}

export interface Objects {
  get(key: string): JsonObject | null
  under(prefix: string): JsonObject[]
}

const maxUndone = 1_000
const pageSize = 24
const specWrites: readonly Significance[] = ['spec', 'metadata']
const allWrites: readonly Significance[] = [...specWrites, 'status']
/** How far back to search a large prefix if status writes are included. No database index covers such a search. */
const maxScannedRevisions = 300_000n

export const specOf = ({ key }: { readonly key: string }): KeySource => ({ key, isSpecOnly: true })
export const specsUnder = (key: string): KeySource => ({ key, isPrefix: true, isSpecOnly: true })

const replaceable = /^(deployments|statefulsets|daemonsets|cronjobs|services|ingresses|configmaps)$/
const replaceMs = 300_000

/** The version that a write replaced. Creating an object soon after its deletion counts as an edit of the old one. */
async function versionBefore(history: ObjectHistory, row: ChangeRow): Promise<ObjectVersion | null> {
  const key = keyTextOf(row)
  if (row.op !== 'create' || !replaceable.test(row.resource ?? '')) return history.at(key, row.revision - 1n)
  const deletion = await history.rowAt(key, row.revision - 1n)
  if (deletion?.op !== 'delete' || row.atMs - deletion.atMs > replaceMs) return history.at(key, row.revision - 1n)
  let version = await history.at(key, deletion.revision - 1n)
  while (version !== null && isGone(version.object)) version = await history.at(key, version.revision - 1n)
  return version
}

export async function readObjectChange(history: ObjectHistory, row: ChangeRow): Promise<ObjectChange> {
  const key = keyTextOf(row)
  const [before, after] = await Promise.all([versionBefore(history, row), history.at(key, row.revision)])
  return { key, revision: row.revision, atMs: row.atMs, row, before, after }
}

/** Returns the change that made `isBroken` true. Null if nothing is broken at `revision` or the change is unknown. */
export async function lastBreak(
  history: ObjectHistory,
  sources: readonly KeySource[],
  revision: bigint,
  isBroken: (objects: Objects) => boolean,
): Promise<ObjectChange | null> {
  const found = await firstSeen(history, sources, revision, isBroken)
  if (found === null || !history.isRelisted(found.row)) return found
  history.isIncomplete = true
  return null
}

/** {@link lastBreak} for a condition on one object. */
export function lastBreakOf(
  history: ObjectHistory,
  source: KeySource,
  revision: bigint,
  isBroken: (object: JsonObject | null) => boolean,
): Promise<ObjectChange | null> {
  return lastBreak(history, [source], revision, (objects) => isBroken(objects.get(source.key)))
}

/** Returns the version in which the object last entered the state. */
export async function onsetOf(
  history: ObjectHistory,
  version: ObjectVersion,
  isInState: (object: JsonObject) => boolean,
): Promise<ObjectVersion> {
  const found = await firstSeen(history, [{ key: version.key }], version.revision, (objects) => {
    const object = objects.get(version.key)
    return object !== null && isInState(object)
  })
  return found?.after ?? version
}

/**
 * Like {@link lastBreak}, but may return a change that was found by listing all objects again. Such a change shows when
 * a state began. It is never a cause, because it may combine several writes.
 */
export async function firstSeen(
  history: ObjectHistory,
  sources: readonly KeySource[],
  revision: bigint,
  isBroken: (objects: Objects) => boolean,
): Promise<ObjectChange | null> {
  const state = new Map<string, JsonObject>()
  const cursors = sources.map((source) => ({
    source,
    to: source.until !== undefined && source.until < revision ? source.until : revision,
    rows: [] as ChangeRow[],
    isDone: false,
  }))
  for (const { source, to } of cursors) {
    if (!source.isPrefix) history.examined.add(source.key)
    const versions = source.isPrefix ? await history.list(source.key, to) : [await history.at(source.key, to)]
    if (versions === null) return null
    for (const one of versions) if (one !== null) state.set(one.key, one.object)
  }
  // A condition can ask for thousands of objects after each undone change, so each prefix is matched only once.
  const byPrefix = new Map<string, Map<string, JsonObject>>()
  const objects: Objects = {
    get: (key) => state.get(key) ?? null,
    under(prefix) {
      const found = byPrefix.get(prefix) ?? new Map([...state].filter(([key]) => key.startsWith(prefix)))
      byPrefix.set(prefix, found)
      return [...found.values()]
    },
  }
  if (!isBroken(objects)) return null

  async function refill(cursor: (typeof cursors)[number]) {
    if (cursor.rows.length > 0 || cursor.isDone) return
    const { key, isPrefix, isSpecOnly, after = -1n } = cursor.source
    const isScan = isPrefix && !isSpecOnly && state.size > 200 && revision - after - 1n > maxScannedRevisions
    cursor.rows = await history.changes(
      {
        ...(isPrefix ? { keyRange: prefixRange(key) } : { key: bytesOfText(key) }),
        significances: isSpecOnly ? specWrites : allWrites,
        fromRevision: isScan ? revision - maxScannedRevisions : after + 1n,
        toRevision: cursor.to,
      },
      pageSize,
    )
    cursor.isDone = cursor.rows.length < pageSize
    cursor.to = (cursor.rows.at(-1)?.revision ?? 0n) - 1n
    if (isScan && cursor.isDone) floor = revision - maxScannedRevisions
    // Prefetch the previous versions in one database round trip. The loop below then finds them in the cache.
    await Promise.all(cursor.rows.map((row) => history.rowAt(keyTextOf(row), row.revision - 1n)))
  }

  let floor = 0n
  for (let undone = 0; undone < maxUndone; undone++) {
    await Promise.all(cursors.map(refill))
    const newest = cursors.reduce((a, b) => ((b.rows[0]?.revision ?? -1n) > (a.rows[0]?.revision ?? -1n) ? b : a))
    const row = newest.rows.shift()
    if (row === undefined) return null
    if (row.revision < floor) break
    const key = keyTextOf(row)
    const before = await (newest.source.isSpecOnly ? versionBefore(history, row) : history.at(key, row.revision - 1n))
    for (const [prefix, some] of [['', state] as const, ...byPrefix]) {
      if (before === null) some.delete(key)
      else if (key.startsWith(prefix)) some.set(key, before.object)
    }
    if (!isBroken(objects)) return readObjectChange(history, row)
  }
  history.isIncomplete = true
  return null
}

/** The changes to one object in (after, through], oldest first, without status writes. */
export async function editsOf(history: ObjectHistory, key: string, after: bigint, through: bigint) {
  const filter = { key: bytesOfText(key), significances: specWrites, fromRevision: after + 1n, toRevision: through }
  const rows = await history.changes(filter, 100)
  return Promise.all(rows.toReversed().map((row) => readObjectChange(history, row)))
}
