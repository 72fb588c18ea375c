import { errorMessage } from '@/lib/core/errors'
import { maxInt64, minBigInt } from '@/lib/core/int64'
import { bytesPerChecksum, createLinkHasher, genesisHash } from '../../chain/linkHasher'
import { type LinkedRow, locateMismatch } from '../../chain/locateMismatch'
import { type LinkKind, linkCodes } from '../../codes'
import type { ClusterRef } from '../../store'
import { blob, int, int64, lazy, type RowOf, textOrNull, unchecked } from '../engine/columns'
import type { Statements } from '../engine/statements'
import { isCorruption } from '../isCorruption'
import { createPurgedDigests, type PurgeEntry, readPurgeEntry } from '../purge/purgeEntry'
import { type RepairEntry, readRepairEntry } from '../repair/repairEntry'
import { positionAt } from '../retention/linkRuns'
import { readReplacedHeads } from '../retention/replacedHeads'
import { type RetentionEntry, readRetentionEntry, readThinnedLink } from '../retention/retentionEntry'
import { applyRetentionLink, retentionEntryFor } from '../retention/verifyPruning'
import {
  beforeAll,
  type ChainPosition,
  createChainRows,
  isNotLate,
  keyOfRow,
  positionOf,
  rowsPerPage,
  withReadAhead,
} from './chainRows'
import { checkOrder } from './checkOrder'
import {
  applyActionLink,
  applyRepairLink,
  type ChainFinding,
  checkEpoch,
  type EpochProgress,
  findingAt,
  initialProgress,
} from './findings'
import { namesOf } from './formerNames'
import type { HistoryHead } from './historyHead'
import { createLinkScan, type ScannedLink, type ScanRun } from './linkScan'

/** Verification yields to the event loop after this many links, and after each page of changes. */
const linksPerPage = 64

/** `fields` is decoded only when the link is checked, so that a corrupt cell becomes a finding. */
const linkColumns = {
  seq: int,
  epochId: int,
  body: unchecked,
  fields: lazy({ code: int('kind'), throughRevision: int64, throughOrdinal: int.orNull, hash: blob, checksums: blob }),
}
type StoredLink = RowOf<typeof linkColumns>

/** The links in (after, through], by number. */
export interface LinkShare {
  readonly after: number
  readonly through: number
}

export interface ChainWalk extends ScanRun {
  /** The changes of earlier links are taken as they are, and later links are not read. */
  readonly share: LinkShare
  readonly cluster: ClusterRef
  readonly head: HistoryHead
  readonly onLink: (hash: Buffer) => void
  readonly onRetention: (entry: RetentionEntry, replacedHeads: Buffer) => void
  readonly onPurge: (entry: PurgeEntry) => void
  readonly onRepair: (entry: RepairEntry, epoch: number) => void
}

/**
 * Recomputes every hash chain link (see lib/store/chain/README.md) up to the head from the stored rows, and returns the
 * first mismatch. Keeps only one page of changes and one link's checksums in memory.
 */
export async function verifyChain(statements: Statements, walk: ChainWalk): Promise<ChainFinding | null> {
  const { cluster, head, signal, share } = walk
  const links = statements
    .select(linkColumns)
    .from(`chain_link WHERE cluster_id = ? AND seq > ? AND seq <= ? ORDER BY seq LIMIT ${linksPerPage}`)
  const progressByEpoch = new Map(head.epochs.map((facts) => [facts.id, initialProgress(facts)]))
  const walker = createLinkWalker(statements, walk)
  let progress: EpochProgress | undefined = [...progressByEpoch.values()][0]
  for (let seq = 0; seq < head.links;) {
    const page = links.all(cluster.id, seq, head.links)
    if (page.length === 0) return broken(progress, `hash chain link ${seq + 1} is missing`)
    for (const row of page) {
      // Retention can have merged links across the end of the share. Both shares then check the result.
      if (++seq > share.through) return null
      const [found, of] = [row.seq, progressByEpoch.get(row.epochId)]
      // Link numbers are consecutive, except that a `thinned` link replaces all links from number `from` to its own.
      if (found !== seq && readThinnedLink(row.body)?.from !== seq)
        return broken(progress, `hash chain link ${seq} is missing`)
      seq = found
      if (of === undefined) return broken(progress, `hash chain link ${seq} refers to an epoch that does not exist`)
      progress = of
      const finding = await checked(walker, row, progress)
      if (finding !== null || signal?.aborted) return finding
    }
    await new Promise(setImmediate)
  }
  if (share.through < Infinity) return null
  walker.readLastTime()
  for (const each of progressByEpoch.values()) {
    const finding = checkEpoch(each)
    if (finding !== null) return finding
  }
  return null
}

/** Checks a link, and turns the error from a cell of the wrong type into a finding. */
async function checked(walker: LinkWalker, link: StoredLink, progress: EpochProgress): Promise<ChainFinding | null> {
  try {
    return await walker.check(link, progress)
  } catch (error) {
    if (!(error instanceof TypeError || error instanceof RangeError)) throw error
    return broken(progress, `hash chain link ${link.seq} or one of its changes cannot be read: ${error.message}`)
  }
}

function broken(progress: EpochProgress | undefined, reason: string): ChainFinding {
  if (progress !== undefined) return findingAt(progress, progress.through, reason, progress.facts.cursor)
  return { epoch: 0, revision: 0n, toRevision: 0n, key: null, reason }
}

type LinkWalker = ReturnType<typeof createLinkWalker>

function createLinkWalker(statements: Statements, walk: ChainWalk) {
  const { cluster, share, signal, onChanges, onLink, onRetention, onPurge, onRepair } = walk
  const purgedDigestOf = createPurgedDigests(statements, cluster.id)
  const clusterNames = namesOf(statements, cluster)
  const hasher = createLinkHasher()
  const rows = createChainRows(statements)
  const inOrder = withReadAhead(rows)
  const scan = createLinkScan(statements, cluster.id, hasher, walk)
  let previous: Uint8Array = genesisHash
  /** The last position that links have covered. An `epoch` link resets it. */
  let position: ChainPosition = beforeAll

  /** The last link before the share that has changes. Its last time is the lowest that the next change may have. */
  let skipped: { readonly progress: EpochProgress; readonly through: ChainPosition } | null = null

  const edgeOf = (order: 'ASC' | 'DESC') =>
    statements.select({ revision: int64, atMs: int }).from(`change AS c
      WHERE c.epoch_id = ? AND (c.revision, c.ordinal) <= (?, ?) AND ${isNotLate}
      ORDER BY c.revision ${order}, c.ordinal ${order} LIMIT 1`)

  function readLastTime(): void {
    if (skipped === null) return
    const { progress, through } = skipped
    progress.lastMs = edgeOf('DESC').get(progress.facts.id, through.revision, through.ordinal)?.atMs ?? null
    skipped = null
  }

  /** Notes what reading the changes of a link would note. */
  function skipRows(progress: EpochProgress, through: ChainPosition): void {
    if (skipped?.progress !== progress) readLastTime()
    skipped = { progress, through }
    progress.firstRevision ??= edgeOf('ASC').get(progress.facts.id, through.revision, through.ordinal)?.revision ?? null
  }

  async function check(link: StoredLink, progress: EpochProgress): Promise<ChainFinding | null> {
    const { seq } = link
    const { code, throughRevision, throughOrdinal, hash, checksums } = link.fields()
    const kind = linkCodes[code]
    const body = textOrNull(link.body)
    const toRevision = kindCovers(kind) ? throughRevision : undefined
    const altered = (what: string) =>
      findingAt(progress, progress.through, `hash chain link ${seq} ${what}`, toRevision)
    if (kind === undefined) return altered('has an unknown kind')
    if (checksums.byteLength % bytesPerChecksum !== 0) return altered('was altered: its checksums are truncated')

    hasher.begin(previous)
    let changes = 0
    /** If retention, a purge or a repair changed this link's rows, a later link stores their new hash. This is that hash. */
    let statedDigest: string | null = null
    let lastPrunedMs: number | null = null
    let isSkipped = false
    if (kind === 'epoch' || kind === 'named' || kind === 'gap') {
      if (kind === 'epoch') position = beforeAll
      const fault = applyActionLink(progress, kind, body ?? '', clusterNames)
      if (fault !== null) return findingAt(progress, progress.through, fault)
    } else if (kind === 'horizon' || kind === 'retention') {
      const fault = applyRetentionLink(progress.pruning, kind, seq, body ?? '')
      if (fault !== null) return findingAt(progress, progress.through, fault)
      const entry = kind === 'retention' ? readRetentionEntry(body) : null
      if (entry !== null) {
        const heads = readReplacedHeads(statements, cluster.id, seq, entry)
        if (heads === null) return altered('does not match its row in the table "replaced_heads"')
        onRetention(entry, heads)
      }
    } else if (kind === 'purge') {
      const entry = readPurgeEntry(body)
      if (entry === null) return altered('contains an invalid purge entry')
      onPurge(entry)
    } else if (kind === 'repair') {
      const entry = readRepairEntry(body)
      if (entry === null) return altered('contains an invalid repair entry')
      readLastTime()
      applyRepairLink(progress, entry)
      onRepair(entry, progress.facts.epoch)
    } else {
      if (kind === 'thinned') {
        const declared = retentionEntryFor(statements, cluster.id, { seq, body, hash, previous })
        if (typeof declared === 'string') return findingAt(progress, progress.through, declared, throughRevision)
        const { entry } = declared
        statedDigest = entry.left
        progress.pruning.prunedLinks.push({ from: declared.from, seq, by: declared.by, through: throughRevision })
        // Earlier releases stated too late a first revision when they merged `thinned` links, so it is an upper bound.
        if (entry.firstRevision !== null)
          progress.firstRevision ??= minBigInt(BigInt(entry.firstRevision), progress.facts.firstRevision ?? maxInt64)
        lastPrunedMs = entry.lastMs
      }
      statedDigest = purgedDigestOf({ seq, body }) ?? statedDigest
      const through = positionAt(throughRevision, throughOrdinal)
      isSkipped = seq <= share.after
      if (!isSkipped) {
        readLastTime()
        const link = { seq, after: position, through, checksums, isAmended: statedDigest !== null }
        const finding = await hashChanges(link, kind === 'late', progress)
        if (finding !== null || signal?.aborted) return finding
        changes = checksums.byteLength / bytesPerChecksum
      } else if (kind !== 'late' && checksums.byteLength > 0) skipRows(progress, through)
      if (kind !== 'late') {
        progress.through = throughRevision
        position = through
      }
      if (kind === 'adopted') progress.adopted = true
      if (lastPrunedMs !== null) {
        readLastTime()
        progress.lastMs = lastPrunedMs
      }
    }
    const computed = hasher.end({
      kind: code,
      epoch: progress.facts.epoch,
      throughRevision,
      throughOrdinal,
      changes,
      body: statedDigest === null ? body : null,
    })
    if (!isSkipped && (statedDigest === null ? !computed.equals(hash) : computed.toString('hex') !== statedDigest))
      return altered('was altered: its hash does not match the previous link and its changes')
    previous = hash
    onLink(hash)
    return null
  }

  /** The scan only recognizes intact changes. If it does not, reading them as rows decides, and names the finding. */
  async function hashChanges(link: ScannedLink, isLate: boolean, progress: EpochProgress) {
    if (!isLate && (await scan.hashIfIntact(link, progress))) return null
    hasher.begin(previous)
    const read = await readRows(link, isLate, progress)
    if (read.finding !== null || signal?.aborted) return read.finding
    const bounds = isLate
      ? { from: 0n, through: progress.through }
      : { from: progress.through, through: link.through.revision }
    const mismatch = locateMismatch(link.checksums, read.rows, bounds)
    if (mismatch !== null) return { epoch: progress.facts.epoch, ...mismatch }
    if (read.disorder === null && !isLate) await scan.skipThrough(link.through)
    return read.disorder
  }

  /** Reads and hashes a link's changes. Stops at one more than it has checksums, which shows that a row was inserted. */
  async function readRows(link: ScannedLink, isLate: boolean, progress: EpochProgress) {
    const { seq, through, isAmended } = link
    const count = link.checksums.byteLength / bytesPerChecksum
    const here = { epochId: progress.facts.id, seq }
    const read: LinkedRow[] = []
    let disorder: ChainFinding | null = null
    let last = isLate ? beforeAll : link.after
    for (;;) {
      const page = isLate ? rows.late(here, last) : inOrder(here, last, through)
      for (const row of page) {
        const before = last
        last = positionOf(row)
        const { revision } = last
        const place = { epoch: progress.facts.epoch, revision, toRevision: revision, key: keyOfRow(row) }
        try {
          const change = rows.read(row, cluster.id)
          const checksum = hasher.add(change)
          read.push({ checksum, revision, ordinal: last.ordinal, key: change.key })
          onChanges(1, change.value === null ? 0 : 1)
          const fault = isLate ? null : checkOrder(before, change, progress, isAmended)
          if (fault !== null) disorder ??= { ...place, reason: fault }
        } catch (error) {
          if (!isCorruption(error)) throw error
          return { rows: read, disorder, finding: { ...place, reason: corruptionReason(error) } }
        }
        if (read.length > count) return { rows: read, disorder, finding: null }
      }
      if (page.length < rowsPerPage || signal?.aborted) return { rows: read, disorder, finding: null }
      await new Promise(setImmediate)
    }
  }

  return { check, readLastTime }
}

function corruptionReason(error: unknown): string {
  if (!(error instanceof TypeError || error instanceof RangeError)) return errorMessage(error)
  return `this change was altered after it was stored: ${error.message}`
}

function kindCovers(kind: LinkKind | undefined): boolean {
  return kind === 'append' || kind === 'resync' || kind === 'adopted' || kind === 'thinned'
}
