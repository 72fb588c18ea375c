import { errorMessage } from '@/lib/core/errors'
import { bytesAChecksum, type ChainedChange, createLinkHasher, firstPrevious } from '../../chain/linkHasher'
import { type LinkedRow, locate } from '../../chain/locate'
import { type LinkKind, linkCodes, ORIGIN_WATCH } from '../../codes'
import type { ClusterRef } from '../../store'
import { blob, int, int64, lazy, type RowOf, textOrNull, unchecked } from '../engine/columns'
import type { Statements } from '../engine/statements'
import { createPurgedDigests, type PurgeEntry, readPurgeEntry } from '../purge/purgeEntry'
import { positionAt } from '../retention/linkRuns'
import { readThinned } from '../retention/statement'
import { statementFor, takeThinning } from '../retention/verifyThinning'
import { type EpochTrail, epochFault, type Finding, findingAt, takeAction, trailOf } from './chainFaults'
import {
  beforeAll,
  type ChainPosition,
  createChainRows,
  keyOfRow,
  positionOf,
  readingAhead,
  rowsAPage,
} from './chainRows'
import { namesOf } from './formerNames'
import type { RecordHead } from './recordHead'

/** Verification yields to the event loop after this many links, and after each page of changes. */
const linksAPage = 64

/** The other fields are decoded while the link is checked, so that a corrupt cell becomes a finding. */
const linkColumns = {
  seq: int,
  epochId: int,
  body: unchecked,
  fields: lazy({ code: int('kind'), throughRevision: int64, throughOrdinal: int.orNull, hash: blob, checksums: blob }),
}
type StoredLink = RowOf<typeof linkColumns>

export interface ChainWalk {
  readonly cluster: ClusterRef
  readonly head: RecordHead
  readonly signal: AbortSignal | undefined
  /** Called for each change that is read. */
  readonly onChange: (change: ChainedChange) => void
  readonly onLink: (hash: Buffer) => void
  readonly onPurge: (entry: PurgeEntry) => void
}

/**
 * Recomputes every link up to the head from the stored rows, and returns the first mismatch. Keeps only one page of
 * changes and one link's checksums in memory.
 */
export async function verifyChain(statements: Statements, walk: ChainWalk): Promise<Finding | null> {
  const { cluster, head, signal } = walk
  const links = statements
    .select(linkColumns)
    .from(`chain_link WHERE cluster_id = ? AND seq > ? AND seq <= ? ORDER BY seq LIMIT ${linksAPage}`)
  const trails = new Map(head.epochs.map((facts) => [facts.id, trailOf(facts)]))
  const walker = createLinkWalker(statements, walk)
  let trail: EpochTrail | undefined = [...trails.values()][0]
  for (let seq = 0; seq < head.links; ) {
    const page = links.all(cluster.id, seq, head.links)
    if (page.length === 0) return broken(trail, `hash chain link ${seq + 1} is missing`)
    for (const row of page) {
      seq++
      const [found, of] = [row.seq, trails.get(row.epochId)]
      // A `thinned` link replaces all links from its `from` number up to its own.
      if (found !== seq && readThinned(row.body)?.from !== seq)
        return broken(trail, `hash chain link ${seq} is missing`)
      seq = found
      if (of === undefined) return broken(trail, `hash chain link ${seq} refers to an epoch that does not exist`)
      trail = of
      const finding = await checked(walker, row, trail)
      if (finding !== null || signal?.aborted) return finding
    }
    await new Promise(setImmediate)
  }
  for (const each of trails.values()) {
    const finding = epochFault(each)
    if (finding !== null) return finding
  }
  return null
}

/** Reading a cell of the wrong type throws. That is reported as a finding too. */
async function checked(walker: LinkWalker, link: StoredLink, trail: EpochTrail): Promise<Finding | null> {
  try {
    return await walker.check(link, trail)
  } catch (error) {
    if (!(error instanceof TypeError || error instanceof RangeError)) throw error
    return broken(trail, `hash chain link ${link.seq} or one of its changes cannot be read: ${error.message}`)
  }
}

function broken(trail: EpochTrail | undefined, reason: string): Finding {
  if (trail !== undefined) return findingAt(trail, trail.through, reason, trail.facts.cursor)
  return { epoch: 0, revision: 0n, toRevision: 0n, key: null, reason }
}

interface LinkWalker {
  check(link: StoredLink, trail: EpochTrail): Promise<Finding | null>
}

function createLinkWalker(statements: Statements, walk: ChainWalk): LinkWalker {
  const { cluster, signal, onChange, onLink, onPurge } = walk
  const purgedDigestOf = createPurgedDigests(statements, cluster.id)
  const clusterNames = namesOf(statements, cluster)
  const hasher = createLinkHasher()
  const rows = createChainRows(statements)
  const inOrder = readingAhead(rows)
  let previous: Uint8Array = firstPrevious
  /** The last position that links have covered. An `epoch` link resets it. */
  let position: ChainPosition = beforeAll

  async function check(link: StoredLink, trail: EpochTrail): Promise<Finding | null> {
    const { seq } = link
    const { code, throughRevision, throughOrdinal, hash, checksums } = link.fields()
    const kind = linkCodes[code]
    const body = textOrNull(link.body)
    const altered = (what: string) =>
      findingAt(trail, trail.through, `hash chain link ${seq} ${what}`, kindCovers(kind) ? throughRevision : undefined)
    if (kind === undefined) return altered('has an unknown kind')
    if (checksums.byteLength % bytesAChecksum !== 0) return altered('was altered: its checksums are truncated')

    const from = trail.through
    hasher.begin(previous)
    let changes = 0
    /** The digest that a later link states, if retention or a purge has changed this link's rows. */
    let left: string | null = null
    let lastOfThinnedMs: number | null = null
    if (kind === 'epoch' || kind === 'named' || kind === 'gap') {
      if (kind === 'epoch') position = beforeAll
      const fault = takeAction(trail, kind, body ?? '', clusterNames)
      if (fault !== null) return findingAt(trail, trail.through, fault)
    } else if (kind === 'horizon' || kind === 'retention') {
      const fault = takeThinning(trail.thinning, kind, seq, body ?? '')
      if (fault !== null) return findingAt(trail, trail.through, fault)
    } else if (kind === 'purge') {
      const entry = readPurgeEntry(body)
      if (entry === null) return altered('contains an invalid purge entry')
      onPurge(entry)
    } else {
      if (kind === 'thinned') {
        const spoken = statementFor(statements, cluster.id, { seq, body, hash, previous })
        if (typeof spoken === 'string') return findingAt(trail, from, spoken, throughRevision)
        const { said } = spoken
        left = said.left
        trail.thinning.thinned.push({ from: spoken.from, seq, by: spoken.by, through: throughRevision })
        trail.firstRevision ??= said.firstRevision === null ? null : BigInt(said.firstRevision)
        lastOfThinnedMs = said.lastMs
      }
      left = purgedDigestOf({ seq, body }) ?? left
      const through = positionAt(throughRevision, throughOrdinal)
      const read = await readRows(seq, through, kind, trail, checksums.byteLength / bytesAChecksum)
      if (read.finding !== null || signal?.aborted) return read.finding
      changes = read.rows.length
      const bounds = kind === 'late' ? { from: 0n, through: trail.through } : { from, through: throughRevision }
      const located = locate(checksums, read.rows, bounds)
      if (located !== null) return { epoch: trail.facts.epoch, ...located }
      if (read.disorder !== null) return read.disorder
      if (kind !== 'late') {
        trail.through = throughRevision
        position = through
      }
      if (kind === 'adopted') trail.adopted = true
      if (kind === 'thinned') trail.lastMs = lastOfThinnedMs ?? trail.lastMs
    }
    const computed = hasher.end({
      kind: code,
      epoch: trail.facts.epoch,
      throughRevision,
      throughOrdinal,
      changes,
      body: left === null ? body : null,
    })
    if (left === null ? !computed.equals(hash) : computed.toString('hex') !== left)
      return altered('was altered: its hash does not match the previous link and its changes')
    previous = hash
    onLink(hash)
    return null
  }

  /** Reads and hashes a link's changes. Stops at one more than `expected`, which shows that a row was inserted. */
  async function readRows(seq: number, through: ChainPosition, kind: LinkKind, trail: EpochTrail, expected: number) {
    const here = { epochId: trail.facts.id, seq }
    const read: LinkedRow[] = []
    let disorder: Finding | null = null
    let last = kind === 'late' ? beforeAll : position
    for (;;) {
      const page = kind === 'late' ? rows.late(here, last) : inOrder(here, last, through)
      for (const row of page) {
        const before = last
        last = positionOf(row)
        const { revision } = last
        const key = keyOfRow(row)
        try {
          const change = rows.read(row, cluster.id)
          const checksum = hasher.add(change)
          read.push({ checksum, revision, ordinal: last.ordinal, key: change.key })
          onChange(change)
          const fault = kind === 'late' ? null : disorderOf(before, change, trail, kind === 'thinned')
          if (fault !== null)
            disorder ??= { epoch: trail.facts.epoch, revision, toRevision: revision, key, reason: fault }
        } catch (error) {
          const finding = { epoch: trail.facts.epoch, revision, toRevision: revision, key, reason: damageOf(error) }
          return { rows: read, disorder, finding }
        }
        if (read.length > expected) return { rows: read, disorder, finding: null }
      }
      if (page.length < rowsAPage || signal?.aborted) return { rows: read, disorder, finding: null }
      await new Promise(setImmediate)
    }
  }

  return { check }
}

function damageOf(error: unknown): string {
  if (!(error instanceof TypeError || error instanceof RangeError)) return errorMessage(error)
  return `this change was altered after it was stored: ${error.message}`
}

function kindCovers(kind: LinkKind | undefined): boolean {
  return kind === 'append' || kind === 'resync' || kind === 'adopted' || kind === 'thinned'
}

/** Checks that ordinals of watched changes count up from 0 and that times never decrease, even in adopted history. */
function disorderOf(
  before: ChainPosition,
  change: ChainedChange,
  trail: EpochTrail,
  isThinned: boolean,
): string | null {
  const expected = change.revision === before.revision ? before.ordinal + 1 : 0
  trail.firstRevision ??= change.revision
  const floor = trail.lastMs
  trail.lastMs = change.atMs
  if (!isThinned && change.origin === ORIGIN_WATCH && change.ordinal !== expected) {
    return `change ${expected} of this revision is missing: the next change is ${change.ordinal}`
  }
  return floor !== null && change.atMs < floor ? 'its timestamp is earlier than that of the previous revision' : null
}
