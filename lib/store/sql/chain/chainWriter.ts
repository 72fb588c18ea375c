import { type ChainedChange, createLinkHasher, firstPrevious, type LinkHasher } from '../../chain/linkHasher'
import { codeOf, type LinkKind, linkCodes } from '../../codes'
import type { EpochState } from '../clusters/epochs'
import { blob, int } from '../engine/columns'
import type { Query, Statements } from '../engine/statements'
import { beforeAll, type ChainPosition, createChainRows, positionOf, rowsAPage, wholeOf } from './chainRows'

/**
 * Extends a cluster's chain. Everything here runs inside the transaction of what it covers, and the head is read
 * anew in each, so that a rolled-back link leaves no trace and any process can go on.
 */
export interface ChainWriter {
  /** What `open` reads, for who asks for more with it. */
  query(clusterId: number): Query<Head>
  /** Starts a link over changes of this epoch; what an earlier, failed transaction left open is forgotten. */
  open(clusterId: number, epoch: LinkEpoch, kind: RowsKind, head?: readonly Head[]): void
  /** The next change in order. */
  add(change: ChainedChange): void
  /** Ends the link: it covers everything up to the revision. */
  close(through: bigint): void
  /** One link over an action of our own; returns its number. */
  act(clusterId: number, epoch: LinkEpoch, kind: ActionKind, body: Readonly<Record<string, unknown>>): number
  /**
   * Makes links over rows that are stored already, which lie behind `after` up to the revision, and writes nothing.
   * Yields after each row, since large values take long. `timeAt`: of the row at that place among them, where its time
   * will be stored only with the links.
   */
  linksOver(
    clusterId: number,
    epoch: LinkEpoch,
    kind: RowsKind,
    after: ChainPosition,
    through: bigint,
    timeAt?: (place: number) => number,
  ): Generator<void, MadeLinks>
  /** False, and nothing is written, when the chain has grown since the links were made. */
  write(made: MadeLinks): boolean
  /** Stores a link that was hashed elsewhere. */
  put(place: LinkPlace, link: SealedLink): void
  /** Marks a row below the cursor as part of the link that {@link coverLate} writes. */
  markLate(clusterId: number, epoch: LinkEpoch, place: ChainPosition): void
  coverLate(clusterId: number, epoch: LinkEpoch): void
  /** A key is about to be described anew: the links so far go on meaning its earlier description. */
  keepDescription(clusterId: number, keyId: number): void
  isEmpty(clusterId: number): boolean
  /** After a transaction that was rolled back. */
  forget(): void
}

type Head = { readonly seq: number; readonly hash: Buffer }
export type RowsKind = Extract<LinkKind, 'append' | 'resync' | 'adopted'>
export type ActionKind = Extract<LinkKind, 'epoch' | 'named' | 'gap' | 'horizon' | 'retention' | 'purge'>
export type LinkEpoch = Pick<EpochState, 'id' | 'epoch'>

/** A link ends with the next whole revision, so that even without its checksums a finding is narrow. */
const changesALink = 2_000

/** Links that follow each other, the first of them behind link `behind` of the chain. */
export interface MadeLinks {
  readonly clusterId: number
  readonly epoch: LinkEpoch
  readonly kind: RowsKind
  readonly behind: number
  readonly links: readonly SealedLink[]
}

interface SealedLink {
  readonly to: LinkTo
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
    hasher.begin(newest?.hash ?? firstPrevious)
    return { clusterId, epoch, kind, seq: (newest?.seq ?? 0) + 1, checksums: [], last: null }
  }

  function put({ clusterId, epoch, kind, seq }: LinkPlace, { to, hash, body, checksums }: SealedLink): void {
    insert.run(clusterId, seq, codeOf(linkCodes, kind), epoch.id, to.revision, to.ordinal, hash, body, checksums)
  }

  function seal(open: OpenLink, to: LinkTo, body: string | null): Buffer {
    const made = sealed(hasher, open, to, body)
    put(open, made)
    return made.hash
  }

  function add(change: ChainedChange): void {
    if (link === null) throw new TypeError('cannot add a change: no hash chain link is open')
    if (link.last !== null && isFull(link, change)) {
      link = following(hasher, link, seal(link, { revision: link.last.revision, ordinal: null }, null))
    }
    take(hasher, link, change)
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
    act(clusterId, epoch, kind, body) {
      const own = begin(clusterId, epoch, kind)
      seal(own, { revision: 0n, ordinal: null }, JSON.stringify(body))
      return own.seq
    },
    *linksOver(clusterId, epoch, kind, after, through, timeAt) {
      const rows = createChainRows(statements)
      // Another link may be written while this one waits for its turn.
      const own = createLinkHasher()
      const newest = head.get(clusterId)
      const behind = newest?.seq ?? 0
      own.begin(newest?.hash ?? firstPrevious)
      const links: SealedLink[] = []
      let open: OpenLink = { clusterId, epoch, kind, seq: behind + 1, checksums: [], last: null }
      const end = (revision: bigint) => {
        const made = sealed(own, open, { revision, ordinal: null }, null)
        links.push(made)
        open = following(own, open, made.hash)
      }
      // Descriptions as they are now: nothing is described anew without a link.
      const now = { epochId: epoch.id, seq: behind + 1 }
      let place = 0
      for (let from = after; ; ) {
        const page = rows.inOrder(now, from, wholeOf(through))
        for (const row of page) {
          const stored = rows.read(row, clusterId)
          const change = timeAt === undefined ? stored : { ...stored, atMs: timeAt(place++) }
          if (open.last !== null && isFull(open, change)) end(open.last.revision)
          take(own, open, change)
          yield
        }
        const last = page.at(-1)
        if (last === undefined || page.length < rowsAPage) break
        from = positionOf(last)
      }
      end(through)
      return { clusterId, epoch, kind, behind, links }
    },
    write(made) {
      if (lastSeq(made.clusterId) !== made.behind) return false
      for (const [at, one] of made.links.entries()) put({ ...made, seq: made.behind + 1 + at }, one)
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
        if (last === undefined || page.length < rowsAPage) break
        after = positionOf(last)
      }
      seal(own, { revision: 0n, ordinal: null }, null)
    },
    keepDescription(clusterId, keyId) {
      if (link?.last) link = following(hasher, link, seal(link, link.last, null))
      keep.run(nextSeq(clusterId), keyId)
    },
    isEmpty: (clusterId) => head.get(clusterId) === undefined,
    forget() {
      link = null
    },
  }
}

interface LinkTo {
  readonly revision: bigint
  readonly ordinal: number | null
}

type LinkPlace = Pick<OpenLink, 'clusterId' | 'epoch' | 'kind' | 'seq'>

function following(hasher: LinkHasher, ended: OpenLink, hash: Buffer): OpenLink {
  hasher.begin(hash)
  return { ...ended, seq: ended.seq + 1, checksums: [], last: null }
}

/** A link ends with a whole revision. */
function isFull({ checksums, last }: OpenLink, next: ChainedChange): boolean {
  return last !== null && checksums.length >= changesALink && next.revision > last.revision
}

function take(hasher: LinkHasher, link: OpenLink, change: ChainedChange): void {
  link.checksums.push(hasher.add(change))
  link.last = { revision: change.revision, ordinal: change.ordinal }
}

function sealed(hasher: LinkHasher, { epoch, kind, checksums }: OpenLink, to: LinkTo, body: string | null): SealedLink {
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
