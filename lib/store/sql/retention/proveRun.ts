import { errorMessage } from '@/lib/core/errors'
import { createLinkHasher } from '../../chain/linkHasher'
import { codeOf, linkCodes } from '../../codes'
import { type ChainPosition, type ChainRows, positionOf, readingAhead, rowsAPage } from '../chain/chainRows'
import type { LinkEpoch } from '../chain/chainWriter'
import { int, unchecked } from '../engine/columns'
import type { Statements } from '../engine/statements'
import { createPurgedDigests } from '../purge/purgeEntry'
import { changesOf, type LinkRun, positionAt, type RunLink } from './linkRuns'
import { readStatement, readThinned } from './statement'

/** The changes of a run that remain after pruning, as the `thinned` link that replaces the run covers them. */
export interface LeftOfRun {
  readonly hash: Buffer
  readonly checksums: readonly number[]
  /** The first revision and last time of all changes that the run covered, including the pruned ones. */
  readonly firstRevision: bigint | null
  readonly lastMs: number | null
}

export class Unproven extends Error {}

/**
 * Recomputes the run's links from the stored changes, and hashes the changes that will remain. Throws {@link
 * RunMismatch} if a link does not match. Its changes were then altered and must not be pruned.
 */
export async function proveRun(
  parts: { statements: Statements; rows: ChainRows },
  place: { clusterId: number; epoch: LinkEpoch },
  run: LinkRun,
  goes: (position: ChainPosition) => boolean,
): Promise<LeftOfRun> {
  const { statements, rows } = parts
  const { clusterId, epoch } = place
  const [proof, left] = [createLinkHasher(), createLinkHasher()]
  const inOrder = readingAhead(rows)
  const purgedDigestOf = createPurgedDigests(statements, clusterId)
  const checksums: number[] = []
  let firstRevision: bigint | null = null
  let lastMs: number | null = null
  let previous = run.before
  let after = run.after
  left.begin(run.before)

  for (const link of run.links) {
    const to = positionAt(link.throughRevision, link.throughOrdinal)
    proof.begin(previous)
    let changes = 0
    for (;;) {
      const page = inOrder({ epochId: run.epochId, seq: link.seq }, after, to)
      for (const row of page) {
        const position = positionOf(row)
        after = position
        const change = readOr(() => rows.read(row, clusterId), link, position.revision)
        proof.add(change)
        changes++
        firstRevision ??= change.revision
        lastMs = change.atMs
        if (!goes(position)) checksums.push(left.add(change))
      }
      if (page.length < rowsAPage) break
      await new Promise(setImmediate)
    }
    const ends = {
      kind: codeOf(linkCodes, link.kind),
      epoch: epoch.epoch,
      throughRevision: link.throughRevision,
      throughOrdinal: link.throughOrdinal,
      changes,
    }
    const [digest, purged] = [proof.end({ ...ends, body: null }).toString('hex'), purgedDigestOf(link)]
    if (link.kind === 'thinned') {
      const said = statementOf(statements, clusterId, link)
      if (said === null || (purged ?? said.left) !== digest || said.hash !== link.hash.toString('hex'))
        throw unproven(link)
      firstRevision = said.firstRevision === null ? firstRevision : BigInt(said.firstRevision)
      lastMs = said.lastMs ?? lastMs
    } else if (changes !== changesOf(link) || digest !== (link.body === null ? link.hash.toString('hex') : purged)) {
      throw unproven(link)
    }
    previous = link.hash
    after = to
  }
  const { revision: throughRevision, ordinal: throughOrdinal } = run.through
  const kind = codeOf(linkCodes, 'thinned')
  const hash = left.end({
    kind,
    epoch: epoch.epoch,
    throughRevision,
    throughOrdinal,
    changes: checksums.length,
    body: null,
  })
  return { hash, checksums, firstRevision, lastMs }
}

/** The retention entry that declares a `thinned` link. Null if it is missing or does not match. */
function statementOf(statements: Statements, clusterId: number, link: RunLink) {
  const thinned = readThinned(link.body)
  if (thinned === null) return null
  const select = statements.select({ body: unchecked, kind: int }).from('chain_link WHERE cluster_id = ? AND seq = ?')
  const row = select.get(clusterId, thinned.by)
  if (row === undefined || row.kind !== codeOf(linkCodes, 'retention')) return null
  const said = readStatement(row.body)
  return said !== null && said.links[0] === thinned.from && said.links[1] === link.seq ? said : null
}

function readOr<T>(read: () => T, link: RunLink, revision: bigint): T {
  try {
    return read()
  } catch (error) {
    throw new Unproven(`hash chain link ${link.seq}, revision ${revision}: ${errorMessage(error)}`)
  }
}

function unproven(link: RunLink): Unproven {
  return new Unproven(`hash chain link ${link.seq}, up to revision ${link.throughRevision}, does not match its changes`)
}
