import { type ChainedChange, createLinkHasher, genesisHash, type LinkHasher } from '../../chain/linkHasher'
import { codeOf, type LinkKind, linkCodes } from '../../codes'
import type { EpochState } from '../clusters/epochs'
import { blob, int } from '../engine/columns'
import type { BoundSelect, Statements } from '../engine/statements'
import { beforeAll, type ChainPosition, createChainRows, endOfRevision, pagesAfter } from './chainRows'

export type ChainWriter = ReturnType<typeof createChainWriter>

type Head = { readonly seq: number; readonly hash: Buffer }
export type RowsKind = Extract<LinkKind, 'append' | 'resync'>
export type ActionKind = Extract<LinkKind, 'epoch' | 'named' | 'gap' | 'horizon' | 'retention' | 'purge' | 'repair'>
export type LinkEpoch = Pick<EpochState, 'id' | 'epoch'>

/** A link ends at the first revision boundary after this many changes, so a hash mismatch points to a small range. */
const changesPerLink = 2_000

/** Consecutive links. The first one follows link number `afterSeq`. */
export interface BuiltLinks {
  readonly clusterId: number
  readonly epoch: LinkEpoch
  readonly kind: RowsKind
  readonly afterSeq: number
  readonly links: readonly SealedLink[]
}

interface SealedLink {
  readonly to: LinkBoundary
  readonly hash: Buffer
  readonly body: string | null
  readonly checksums: Buffer
}

interface OpenLink {
  readonly clusterId: number
  readonly epoch: LinkEpoch
  readonly kind: LinkKind
  readonly seq: number
  readonly checksums: number[]
  last: ChainPosition | null
}

export const selectNewestLink = (statements: Statements) =>
  statements.select({ seq: int, hash: blob }).from('chain_link WHERE cluster_id = ? ORDER BY seq DESC LIMIT 1')

/**
 * Extends a cluster's hash chain (see lib/store/chain/README.md). Links commit with the rows that they cover. Each
 * transaction reads the head (the newest link) again, so a rollback leaves no trace and any process can continue.
 */
export function createChainWriter(statements: Statements) {
  const hasher = createLinkHasher()
  const head = selectNewestLink(statements)
  const insert = statements.insert(
    'chain_link',
    'cluster_id, seq, kind, epoch_id, through_revision, through_ordinal, hash, body, checksums',
  )
  const insertLate = statements.insert('late_change', 'epoch_id, revision, ordinal, seq')
  const keep = statements.run(
    `INSERT INTO key_before (key_id, seq, resource_id, namespace_id, name_tail, name)
     SELECT id, ?, resource_id, namespace_id, name_tail, name FROM key WHERE id = ? ON CONFLICT DO NOTHING`,
  )
  let link: OpenLink | null = null
  statements.db.onRollback(() => {
    link = null
  })

  const lastSeq = (clusterId: number): number => head.get(clusterId)?.seq ?? 0
  const nextSeq = (clusterId: number): number => lastSeq(clusterId) + 1

  function begin(
    clusterId: number,
    epoch: LinkEpoch,
    kind: LinkKind,
    [newest]: readonly Head[] = head.all(clusterId),
  ): OpenLink {
    hasher.begin(newest?.hash ?? genesisHash)
    return { clusterId, epoch, kind, seq: (newest?.seq ?? 0) + 1, checksums: [], last: null }
  }

  /** Stores a link that was hashed elsewhere. */
  function put({ clusterId, epoch, kind, seq }: LinkIdentity, { to, hash, body, checksums }: SealedLink): void {
    insert.run(clusterId, seq, codeOf(linkCodes, kind), epoch.id, to.revision, to.ordinal, hash, body, checksums)
  }

  function seal(open: OpenLink, to: LinkBoundary, body: string | null): Buffer {
    const built = sealed(hasher, open, to, body)
    put(open, built)
    return built.hash
  }

  function add(change: ChainedChange): void {
    if (link === null) throw new TypeError('cannot add a change: no hash chain link is open')
    if (link.last !== null && isFull(link, change)) {
      link = nextLink(hasher, link, seal(link, { revision: link.last.revision, ordinal: null }, null))
    }
    addToLink(hasher, link, change)
  }

  /** Ends the open link, which then covers everything up to `through`. */
  function close(through: bigint): void {
    if (link === null) throw new TypeError('no hash chain link is open')
    seal(link, { revision: through, ordinal: null }, null)
    link = null
  }

  return {
    /** The query for the head that `open` needs, for callers that batch it with other queries. */
    query: (clusterId: number): BoundSelect<Head> => [head, clusterId],
    /** Starts a link over changes of this epoch. Discards any link that a failed transaction left open. */
    open(clusterId: number, epoch: LinkEpoch, kind: RowsKind, rows?: readonly Head[]): void {
      link = begin(clusterId, epoch, kind, rows)
    },
    add,
    close,
    put,
    /** Writes a link that records an action, and returns its sequence number. */
    recordAction(
      clusterId: number,
      epoch: LinkEpoch,
      kind: ActionKind,
      body: Readonly<Record<string, unknown>>,
    ): number {
      const own = begin(clusterId, epoch, kind)
      seal(own, { revision: 0n, ordinal: null }, JSON.stringify(body))
      return own.seq
    },
    /**
     * Builds links over the stored rows after `after` and up to `through`, without writing the links. Yields after each
     * row, because large values are slow to hash. `timeAt` overrides the time of the row at an index. A resync needs
     * the override, because its final times are not stored until the links are written.
     */
    *buildLinks(
      clusterId: number,
      epoch: LinkEpoch,
      kind: RowsKind,
      after: ChainPosition,
      through: bigint,
      timeAt?: (index: number) => number,
    ): Generator<void, BuiltLinks> {
      const rows = createChainRows(statements)
      // Uses its own hasher, because another link may be written while this generator is suspended.
      const own = createLinkHasher()
      const newest = head.get(clusterId)
      const afterSeq = newest?.seq ?? 0
      own.begin(newest?.hash ?? genesisHash)
      const links: SealedLink[] = []
      let open: OpenLink = { clusterId, epoch, kind, seq: afterSeq + 1, checksums: [], last: null }
      const end = (revision: bigint) => {
        const built = sealed(own, open, { revision, ordinal: null }, null)
        links.push(built)
        open = nextLink(own, open, built.hash)
      }
      // Using the next link's number reads each key with its current resource, namespace and name.
      // Changing one of those adds a link to the chain, so `write` would then reject the links built here.
      const now = { epochId: epoch.id, seq: afterSeq + 1 }
      let index = 0
      for (const page of pagesAfter(after, (from) => rows.inOrder(now, from, endOfRevision(through)))) {
        for (const row of page) {
          const stored = rows.read(row, clusterId)
          const change = timeAt === undefined ? stored : { ...stored, atMs: timeAt(index++) }
          if (open.last !== null && isFull(open, change)) end(open.last.revision)
          addToLink(own, open, change)
          yield
        }
      }
      end(through)
      return { clusterId, epoch, kind, afterSeq, links }
    },
    /** Returns false and writes nothing if the chain has grown since the links were built. */
    write(built: BuiltLinks): boolean {
      if (lastSeq(built.clusterId) !== built.afterSeq) return false
      for (const [at, one] of built.links.entries()) put({ ...built, seq: built.afterSeq + 1 + at }, one)
      return true
    },
    /** Marks a change that a resync stored at an already recorded revision, so that {@link coverLate} hashes it. */
    markLate(clusterId: number, epoch: LinkEpoch, { revision, ordinal }: ChainPosition): void {
      insertLate.run(epoch.id, revision, ordinal, nextSeq(clusterId))
    },
    coverLate(clusterId: number, epoch: LinkEpoch): void {
      const rows = createChainRows(statements)
      const own = begin(clusterId, epoch, 'late')
      const here = { epochId: epoch.id, seq: own.seq }
      for (const page of pagesAfter(beforeAll, (after) => rows.late(here, after))) {
        for (const row of page) own.checksums.push(hasher.add(rows.read(row, clusterId)))
      }
      seal(own, { revision: 0n, ordinal: null }, null)
    },
    /** Saves a key's resource, namespace and name before they change, because existing links hashed the old ones. */
    keepDescription(clusterId: number, keyId: number): void {
      if (link?.last) link = nextLink(hasher, link, seal(link, link.last, null))
      keep.run(nextSeq(clusterId), keyId)
    },
  }
}

interface LinkBoundary {
  readonly revision: bigint
  readonly ordinal: number | null
}

type LinkIdentity = Pick<OpenLink, 'clusterId' | 'epoch' | 'kind' | 'seq'>

function nextLink(hasher: LinkHasher, ended: OpenLink, hash: Buffer): OpenLink {
  hasher.begin(hash)
  return { ...ended, seq: ended.seq + 1, checksums: [], last: null }
}

function isFull({ checksums, last }: OpenLink, next: ChainedChange): boolean {
  return last !== null && checksums.length >= changesPerLink && next.revision > last.revision
}

function addToLink(hasher: LinkHasher, link: OpenLink, change: ChainedChange): void {
  link.checksums.push(hasher.add(change))
  link.last = { revision: change.revision, ordinal: change.ordinal }
}

function sealed(hasher: LinkHasher, link: OpenLink, to: LinkBoundary, body: string | null): SealedLink {
  const { epoch, kind, checksums } = link
  const { revision: throughRevision, ordinal: throughOrdinal } = to
  const changes = checksums.length
  const end = { kind: codeOf(linkCodes, kind), epoch: epoch.epoch, throughRevision, throughOrdinal, changes, body }
  return { to, hash: hasher.end(end), body, checksums: checksumBytes(checksums) }
}

export function checksumBytes(checksums: readonly number[]): Buffer {
  const bytes = Buffer.allocUnsafe(checksums.length * 4)
  for (const [at, checksum] of checksums.entries()) bytes.writeUInt32BE(checksum, at * 4)
  return bytes
}
