import { AppError } from '@/lib/core/errors'
import { bytesPerChecksum, type ChainedChange, createLinkHasher, genesisHash } from '../../../chain/linkHasher'
import { linkCodes } from '../../../codes'
import {
  beforeAll,
  type ChainPosition,
  type ChainRows,
  createChainRows,
  endOfRevision,
  isAfter,
  pagesAfter,
  positionOf,
  withReadAhead,
} from '../../chain/chainRows'
import { newestSeq } from '../../chain/historyHead'
import { blob, code, int, int64, ofTable, type RowOf, text } from '../../engine/columns'
import type { Statements } from '../../engine/statements'
import { positionAt } from '../../retention/linkRuns'
import { CorruptSummaries } from '../../summaries/summaryReader'

/** Finds the hash chain links whose changes differ from their checksums. It writes nothing. */

const linkColumns = {
  ...ofTable('l', { seq: int, kind: code(linkCodes), hash: blob, body: text.orNull, checksums: blob }),
  ...ofTable('l', { throughRevision: int64, throughOrdinal: int.orNull }),
  epoch: ofTable('e', { id: int, epoch: int, cursor: int64('e.cursor_revision') }),
}
type Link = RowOf<typeof linkColumns>

export interface DamagedLink extends Link {
  /** The hash of the link before it. */
  readonly previous: Uint8Array
  /** The changes that it can cover. A link that was stored without the cursor's advance claims more. */
  readonly after: ChainPosition
  readonly through: ChainPosition
  /** Set if the link itself was rolled back, and only later links of its transaction were stored. */
  readonly isMissing: boolean
}

const linksPerPage = 256
const changesPerStep = 5_000
const withChanges = new Set(['append', 'resync', 'adopted', 'thinned', 'late'])

export interface SearchProgress {
  readonly fraction: number
  /** The links up to this number are intact. */
  readonly intactThrough: number
}

export function* findDamage(
  statements: Statements,
  clusterId: number,
  intactThrough: number,
): Generator<SearchProgress, DamagedLink[]> {
  const stored = createChainRows(statements)
  const rows = { ...stored, inOrder: withReadAhead(stored) }
  const head = newestSeq(statements, clusterId)
  const damaged: DamagedLink[] = []
  let previous = genesisHash
  let after = beforeAll
  let read = 0
  let followsMissing = false
  for (const link of linksOf(statements, clusterId, head)) {
    if (link.kind === 'epoch') after = beforeAll
    if (withChanges.has(link.kind)) {
      const claimed = positionAt(link.throughRevision, link.throughOrdinal)
      const through = link.kind === 'late' ? after : clamped(claimed, after, endOfRevision(link.epoch.cursor))
      const checked = { ...link, previous, after, through }
      const isMoved = link.kind !== 'late' && through !== claimed
      const isDamaged = () => link.isMissing || followsMissing || isMoved || differs(rows, clusterId, checked)
      if (link.seq > intactThrough && isDamaged()) damaged.push(checked)
      after = through
    }
    previous = link.hash
    followsMissing = link.isMissing
    if (link.seq > intactThrough) read += 1 + link.checksums.length / bytesPerChecksum
    if (read < changesPerStep) continue
    read = 0
    yield { fraction: link.seq / head, intactThrough: (damaged[0]?.seq ?? link.seq + 1) - 1 }
  }
  return damaged
}

const clamped = (position: ChainPosition, low: ChainPosition, high: ChainPosition) =>
  isAfter(low, position) ? low : isAfter(position, high) ? high : position

/** Yields the stored links, and an empty one for each that is missing before an `append` link. */
function* linksOf(statements: Statements, clusterId: number, head: number): Generator<Link & { isMissing: boolean }> {
  const select = statements.select(linkColumns).from(`chain_link AS l JOIN epoch AS e ON e.id = l.epoch_id
     WHERE l.cluster_id = ? AND l.seq > ? AND l.seq <= ? ORDER BY l.seq LIMIT ${linksPerPage}`)
  const empty = {
    hash: Buffer.from(genesisHash),
    checksums: Buffer.alloc(0),
    throughRevision: 0n,
    throughOrdinal: null,
  }
  let seq = 0
  for (let page = select.all(clusterId, seq, head); page.length > 0; page = select.all(clusterId, seq, head)) {
    for (const link of page) {
      while (link.kind === 'append' && ++seq < link.seq) yield { ...link, ...empty, body: null, seq, isMissing: true }
      seq = link.seq
      yield { ...link, isMissing: false }
    }
  }
}

const hasher = createLinkHasher()

function differs(rows: ChainRows, clusterId: number, link: DamagedLink): boolean {
  const expected = checksumsOf(link)
  try {
    const found = Array.from(changesOf(rows, clusterId, link), ({ checksum }) => checksum)
    return found.length !== expected.length || found.some((checksum, at) => checksum !== expected[at])
  } catch (error) {
    // A failed write cannot corrupt a page of summaries. Its changes stay, and `verify` reports them.
    if (error instanceof CorruptSummaries) return false
    throw error
  }
}

export const checksumsOf = ({ checksums }: Link): number[] =>
  Array.from({ length: checksums.length / bytesPerChecksum }, (_, at) => checksums.readUInt32BE(at * bytesPerChecksum))

export type StoredChange = ChainPosition & { readonly hasSummaryId: boolean } & (
    | { readonly change: ChainedChange; readonly checksum: number }
    | { readonly change: null; readonly checksum: null }
  )

/** The stored changes of a link. One whose key or value cannot be read has no checksum. */
export function* changesOf(
  rows: ChainRows,
  clusterId: number,
  { kind, seq, epoch, after, through }: Pick<DamagedLink, 'kind' | 'seq' | 'epoch' | 'after' | 'through'>,
): Generator<StoredChange> {
  const link = { epochId: epoch.id, seq }
  const pages =
    kind === 'late'
      ? pagesAfter(beforeAll, (from) => rows.late(link, from))
      : pagesAfter(after, (from) => rows.inOrder(link, from, through))
  for (const page of pages)
    for (const row of page)
      yield { ...positionOf(row), hasSummaryId: row.summaryId !== null, ...hashed(() => rows.read(row, clusterId)) }
}

function hashed(read: () => ChainedChange) {
  try {
    const change = read()
    hasher.begin(genesisHash)
    return { change, checksum: hasher.add(change) }
  } catch (error) {
    // A failed write leaves a reference that leads nowhere, and no cell of the wrong type.
    if (!(error instanceof AppError && error.code === 'INTERNAL') || error instanceof CorruptSummaries) throw error
    return { change: null, checksum: null }
  }
}
