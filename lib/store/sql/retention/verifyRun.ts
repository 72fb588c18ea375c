import { errorMessage } from '@/lib/core/errors'
import { createLinkHasher } from '../../chain/linkHasher'
import { codeOf, linkCodes } from '../../codes'
import { type ChainPosition, type ChainRows, positionOf, rowsPerPage, withReadAhead } from '../chain/chainRows'
import type { LinkEpoch } from '../chain/chainWriter'
import { int, unchecked } from '../engine/columns'
import type { Statements } from '../engine/statements'
import { isCorruption } from '../isCorruption'
import { createPurgedDigests } from '../purge/purgeEntry'
import { changesOf, type LinkRun, positionAt, type RunLink } from './linkRuns'
import { readRetentionEntry, readThinnedLink } from './retentionEntry'

/** The hash and checksums of the changes that remain after pruning, for the `thinned` link that replaces the run. */
export interface RunRemainder {
  readonly hash: Buffer
  readonly checksums: readonly number[]
  /** The revision of the run's first change and the time of its last change. Pruned changes count too. */
  readonly firstRevision: bigint | null
  readonly lastMs: number | null
}

export class RunMismatch extends Error {}

/**
 * Recomputes a run of hash chain links (see linkRuns.ts) from the stored changes, and hashes those that will remain.
 * Throws {@link RunMismatch} if a link does not match, because altered changes must not be pruned.
 */
export async function verifyRun(
  parts: { statements: Statements; rows: ChainRows },
  target: { clusterId: number; epoch: LinkEpoch },
  run: LinkRun,
  isPruned: (position: ChainPosition) => boolean,
): Promise<RunRemainder> {
  const { statements, rows } = parts
  const { clusterId, epoch } = target
  const [original, remaining] = [createLinkHasher(), createLinkHasher()]
  const inOrder = withReadAhead(rows)
  const purgedDigestOf = createPurgedDigests(statements, clusterId)
  const checksums: number[] = []
  let firstRevision: bigint | null = null
  let lastMs: number | null = null
  let previous = run.before
  let after = run.after
  remaining.begin(run.before)

  for (const link of run.links) {
    const to = positionAt(link.throughRevision, link.throughOrdinal)
    const isFirst = firstRevision === null
    original.begin(previous)
    let changes = 0
    for (;;) {
      const page = inOrder({ epochId: run.epochId, seq: link.seq }, after, to)
      for (const row of page) {
        const position = positionOf(row)
        after = position
        const change = readOr(() => rows.read(row, clusterId), link, position.revision)
        original.add(change)
        changes++
        firstRevision ??= change.revision
        lastMs = change.atMs
        if (!isPruned(position)) checksums.push(remaining.add(change))
      }
      if (page.length < rowsPerPage) break
      await new Promise(setImmediate)
    }
    const ends = {
      kind: codeOf(linkCodes, link.kind),
      epoch: epoch.epoch,
      throughRevision: link.throughRevision,
      throughOrdinal: link.throughOrdinal,
      changes,
    }
    const [digest, purged] = [original.end({ ...ends, body: null }).toString('hex'), purgedDigestOf(link)]
    if (link.kind === 'thinned') {
      const entry = retentionEntryOf(statements, clusterId, link)
      if (entry === null || (purged ?? entry.left) !== digest || entry.hash !== link.hash.toString('hex'))
        throw mismatchError(link)
      if (isFirst && entry.firstRevision !== null) firstRevision = BigInt(entry.firstRevision)
      lastMs = entry.lastMs ?? lastMs
    } else if (changes !== changesOf(link) || digest !== (link.body === null ? link.hash.toString('hex') : purged)) {
      throw mismatchError(link)
    }
    previous = link.hash
    after = to
  }
  const { revision: throughRevision, ordinal: throughOrdinal } = run.through
  const kind = codeOf(linkCodes, 'thinned')
  const changes = checksums.length
  const hash = remaining.end({ kind, epoch: epoch.epoch, throughRevision, throughOrdinal, changes, body: null })
  return { hash, checksums, firstRevision, lastMs }
}

/** The retention entry that declares a `thinned` link. Null if it is missing or does not match. */
function retentionEntryOf(statements: Statements, clusterId: number, link: RunLink) {
  const pruned = readThinnedLink(link.body)
  if (pruned === null) return null
  const select = statements.select({ body: unchecked, kind: int }).from('chain_link WHERE cluster_id = ? AND seq = ?')
  const row = select.get(clusterId, pruned.by)
  if (row === undefined || row.kind !== codeOf(linkCodes, 'retention')) return null
  const entry = readRetentionEntry(row.body)
  return entry !== null && entry.links[0] === pruned.from && entry.links[1] === link.seq ? entry : null
}

function readOr<T>(read: () => T, link: RunLink, revision: bigint): T {
  try {
    return read()
  } catch (error) {
    if (!isCorruption(error)) throw error
    throw new RunMismatch(`hash chain link ${link.seq}, revision ${revision}: ${errorMessage(error)}`)
  }
}

function mismatchError(link: RunLink): RunMismatch {
  return new RunMismatch(
    `hash chain link ${link.seq}, up to revision ${link.throughRevision}, does not match its changes`,
  )
}
