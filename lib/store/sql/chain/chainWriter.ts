import { type ChainedChange, createLinkHasher, genesisHash, type LinkHasher } from '../../chain/linkHasher'
import { codeOf, type LinkKind, linkCodes } from '../../codes'
import type { EpochState } from '../clusters/epochs'
import { blob, int } from '../engine/columns'
import type { Query, Statements } from '../engine/statements'
import { beforeAll, type ChainPosition, createChainRows, endOfRevision, positionOf, rowsPerPage } from './chainRows'

/**
 * Extends a cluster's hash chain (see lib/store/chain/README.md). Links commit with the rows that they cover. Each
 * transaction reads the head (the newest link) again, so a rollback leaves no trace and any process can continue.
 */
export interface ChainWriter {
  /** The query for the head that `open` needs, for callers that batch it with other queries. */
  query(clusterId: number): Query<Head>
  /** Starts a link over changes of this epoch. Discards any link that a failed transaction left open. */
  open(clusterId: number, epoch: LinkEpoch, kind: RowsKind, head?: readonly Head[]): void
  /** Adds the next change to the open link. */
  add(change: ChainedChange): void
  /** Ends the open link, which then covers everything up to `through`. */
  close(through: bigint): void
  /** Writes a link that records an action, and returns its sequence number. */
  recordAction(clusterId: number, epoch: LinkEpoch, kind: ActionKind, body: Readonly<Record<string, unknown>>): number
  /**
   * Builds links over the stored rows after `after` and up to `through`, without writing them. Yields after each row,
   * because large values are slow to hash. `timeAt` overrides the time of the row at an index. A resync needs that,
   * because it stores its final times only together with the links.
   */
  buildLinks(
    clusterId: number,
    epoch: LinkEpoch,
    kind: RowsKind,
    after: ChainPosition,
    through: bigint,
    timeAt?: (index: number) => number,
  ): Generator<void, BuiltLinks>
  /** Returns false and writes nothing if the chain has grown since the links were built. */
  write(built: BuiltLinks): boolean
  /** Stores a link that was hashed elsewhere. */
  put(place: LinkIdentity, link: SealedLink): void
  /** Marks a change that a resync stored below the cursor, so that the link from {@link coverLate} covers it. */
  markLate(clusterId: number, epoch: LinkEpoch, place: ChainPosition): void
  coverLate(clusterId: number, epoch: LinkEpoch): void
  /** Saves a key's resource, namespace and name before they change, because existing links hashed the old ones. */
  keepDescription(clusterId: number, keyId: number): void
  isEmpty(clusterId: number): boolean
  /** Discards the open link after a rollback. */
  forget(): void
}

type Head = { readonly seq: number; readonly hash: Buffer }
export type RowsKind = Extract<LinkKind, 'append' | 'resync' | 'adopted'>
export type ActionKind = Extract<LinkKind, 'epoch' | 'named' | 'gap' | 'horizon' | 'retention' | 'purge'>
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

export function createChainWriter(statements: Statements): ChainWriter {
  const hasher = createLinkHasher()
  const head = selectNewestLink(statements)
  const insert = statements.run(
    `INSERT INTO chain_link (cluster_id, seq, kind, epoch_id, through_revision, through_ordinal, hash, body, checksums)
     VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?)`,
  )
  const insertLate = statements.run('INSERT INTO late_change (epoch_id, revision, ordinal, seq) VALUES (?, ?, ?, ?)')
  const keep = statements.run(
    `INSERT INTO key_before (key_id, seq, resource_id, namespace_id, name_tail, name)
     SELECT id, ?, resource_id, namespace_id, name_tail, name FROM key WHERE id = ? ON CONFLICT DO NOTHING`,
  )
  let link: OpenLink | null = null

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

  function close(through: bigint): void {
    if (link === null) throw new TypeError('no hash chain link is open')
    seal(link, { revision: through, ordinal: null }, null)
    link = null
  }

  return {
    query: (clusterId) => [head, clusterId],
    open(clusterId, epoch, kind, rows) {
      link = begin(clusterId, epoch, kind, rows)
    },
    add,
    close,
    put,
    recordAction(clusterId, epoch, kind, body) {
      const own = begin(clusterId, epoch, kind)
      seal(own, { revision: 0n, ordinal: null }, JSON.stringify(body))
      return own.seq
    },
    *buildLinks(clusterId, epoch, kind, after, through, timeAt) {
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
      // The current key descriptions apply, because a description never changes without a new link.
      const now = { epochId: epoch.id, seq: afterSeq + 1 }
      let index = 0
      for (let from = after; ; ) {
        const page = rows.inOrder(now, from, endOfRevision(through))
        for (const row of page) {
          const stored = rows.read(row, clusterId)
          const change = timeAt === undefined ? stored : { ...stored, atMs: timeAt(index++) }
          if (open.last !== null && isFull(open, change)) end(open.last.revision)
          addToLink(own, open, change)
          yield
        }
        const last = page.at(-1)
        if (last === undefined || page.length < rowsPerPage) break
        from = positionOf(last)
      }
      end(through)
      return { clusterId, epoch, kind, afterSeq, links }
    },
    write(built) {
      if (lastSeq(built.clusterId) !== built.afterSeq) return false
      for (const [at, one] of built.links.entries()) put({ ...built, seq: built.afterSeq + 1 + at }, one)
      return true
    },
    markLate(clusterId, epoch, { revision, ordinal }) {
      insertLate.run(epoch.id, revision, ordinal, nextSeq(clusterId))
    },
    coverLate(clusterId, epoch) {
      const rows = createChainRows(statements)
      const own = begin(clusterId, epoch, 'late')
      const here = { epochId: epoch.id, seq: own.seq }
      for (let after = beforeAll; ; ) {
        const page = rows.late(here, after)
        for (const row of page) own.checksums.push(hasher.add(rows.read(row, clusterId)))
        const last = page.at(-1)
        if (last === undefined || page.length < rowsPerPage) break
        after = positionOf(last)
      }
      seal(own, { revision: 0n, ordinal: null }, null)
    },
    keepDescription(clusterId, keyId) {
      if (link?.last) link = nextLink(hasher, link, seal(link, link.last, null))
      keep.run(nextSeq(clusterId), keyId)
    },
    isEmpty: (clusterId) => head.get(clusterId) === undefined,
    forget() {
      link = null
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
