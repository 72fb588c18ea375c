import type { ChainedChange } from '../../chain/linkHasher'
import { compactInteger, type Integer } from '../../value/integer'
import { describeKey } from '../changes/keys'
import { createLabelReader } from '../clusters/labels'
import { blob, int, int64, lazy } from '../engine/columns'
import type { Statements } from '../engine/statements'
import { createSummaryReader, unpackSummaryPage } from '../summaries/summaryReader'
import { checkValueLength, joinLinkedDescription, type LinkOfRows, linkedDescription } from './chainRows'
import { type ChangePage, field } from './changePage'
import { createValueRing } from './valueRing'

/** Completes the rows of a page with their keys, texts and values, as `chainRows.ts` does, but into one reused object. */

/** Most keys are written for a short time only, so the cache is simply emptied when it has this many. */
export const maxCachedKeys = 30_000

type LinkedKey = ReturnType<typeof describeKey> & { /** The first link with another description. */ until: number }
type Writable<T> = { -readonly [Name in keyof T]: T[Name] }

export function createPageChanges(statements: Statements, clusterId: number, page: ChangePage) {
  const { dialect } = statements
  const labels = createLabelReader(statements)
  const values = createValueRing(statements)
  const summaryOf = createSummaryCache(statements)
  const keys = new Map<number, LinkedKey>()
  const selectKeys = statements
    .select({ id: int('k.id'), until: int.orNull('b.seq'), read: lazy({ key: blob('k.key'), ...linkedDescription }) })
    .from(`key AS k ${joinLinkedDescription(dialect)} WHERE k.id ${dialect.inIntegers} AND k.cluster_id + 0 = ?`)
  const change: Writable<ChainedChange<Integer>> = {
    revision: 0,
    ordinal: 0,
    op: 0,
    significance: 0,
    origin: 0,
    atSource: 0,
    atMs: 0,
    createRevision: 0,
    version: 0,
    leaseId: 0,
    valueBytes: 0,
    key: Buffer.alloc(0),
    fingerprint: null,
    resource: null,
    namespace: null,
    name: null,
    manager: null,
    summary: null,
    value: null,
    valueHash: null,
  }
  /** The row up to which the bytes are counted, and where its own bytes start. */
  let counted = 0
  let valueStart = 0
  let fingerprintStart = 0

  const isCurrent = (id: number, seq: number) => (keys.get(id)?.until ?? -1) > seq

  /** Also loads the other keys that the rest of the page lacks. */
  function loadKey(row: number, seq: number): LinkedKey {
    if (keys.size > maxCachedKeys) keys.clear()
    const missing = new Set<number>()
    for (let at = row; at < page.rows; at++) {
      const id = page.number(at, field.keyId)
      if (!isCurrent(id, seq)) missing.add(id)
    }
    for (const id of missing) keys.delete(id)
    for (const { id, until, read } of selectKeys.all(seq, JSON.stringify([...missing]), clusterId))
      keys.set(id, Object.assign(describeKey(read(), labels), { until: until ?? Infinity }))
    const key = keys.get(page.number(row, field.keyId))
    if (key === undefined) throw new RangeError('a key is missing')
    return key
  }

  function readBytes(row: number): void {
    for (; counted < row; counted++) {
      valueStart += Math.max(0, page.includedBytes(counted, field.encodedBytes))
      fingerprintStart += Math.max(0, page.includedBytes(counted, field.fingerprintBytes))
    }
    const length = page.number(row, field.fingerprintBytes)
    if (length !== page.includedBytes(row, field.fingerprintBytes)) throw new RangeError('a fingerprint is too long')
    change.fingerprint = length < 0 ? null : page.fingerprints.subarray(fingerprintStart, fingerprintStart + length)
    const hasValue = page.number(row, field.valueId) !== 0
    change.value = hasValue ? values.read(page, row, valueStart) : null
    change.valueHash = hasValue ? page.integer(row, field.valueHash) : null
  }

  return {
    /** Call it when the page has new rows. */
    restart(): void {
      counted = 0
      valueStart = 0
      fingerprintStart = 0
      if (page.isRegular) values.prefetch(page)
    },
    /** Rows must be read in ascending order. The result is valid until the next call. Throws if the change is corrupt. */
    read(row: number, { epochId, seq }: LinkOfRows): ChainedChange<Integer> {
      const cached = keys.get(page.number(row, field.keyId))
      const key = cached !== undefined && cached.until > seq ? cached : loadKey(row, seq)
      change.revision = page.integer(row, field.revision)
      change.ordinal = page.number(row, field.ordinal)
      change.op = page.number(row, field.op)
      change.significance = page.number(row, field.significance)
      change.origin = page.number(row, field.origin)
      change.atSource = page.number(row, field.atSource)
      change.atMs = page.number(row, field.atMs)
      change.createRevision = page.integer(row, field.createRevision)
      change.version = page.integer(row, field.version)
      change.leaseId = page.integer(row, field.leaseId)
      change.valueBytes = page.number(row, field.valueBytes)
      change.key = key.key
      change.resource = key.resource
      change.namespace = key.namespace
      change.name = key.name
      change.manager = labels.textOf(page.number(row, field.managerId) || null)
      change.summary = summaryOf(epochId, change.revision, page.number(row, field.summaryId))
      readBytes(row)
      checkValueLength(change)
      return change
    },
  }
}

/** The changes that one summary page covers share few texts. The ID 0 stands for no summary. */
function createSummaryCache(statements: Statements) {
  const others = createSummaryReader(statements)
  const covering = statements
    .select({ through: int64('through_revision'), texts: blob })
    .from('summary_page WHERE epoch_id = ? AND through_revision >= ? ORDER BY through_revision LIMIT 1')
  let covered: { epochId: number; from: Integer; through: Integer; texts: Map<number, string | null> } | null = null

  function load(epochId: number, from: Integer) {
    const page = covering.get(epochId, BigInt(from))
    const texts = page === undefined ? [] : unpackSummaryPage(page.texts, page.through).texts()
    return {
      epochId,
      from,
      through: page === undefined ? Infinity : compactInteger(page.through),
      texts: new Map(texts),
    }
  }

  return (epochId: number, revision: Integer, id: number): string | null => {
    if (id === 0) return null
    if (covered?.epochId !== epochId || revision < covered.from || revision > covered.through)
      covered = load(epochId, revision)
    const known = covered.texts.get(id)
    if (known !== undefined) return known
    const text = others.textOf(epochId, BigInt(revision), id)
    covered.texts.set(id, text)
    return text
  }
}
