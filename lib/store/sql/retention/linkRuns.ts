import { bytesAChecksum } from '../../chain/linkHasher'
import { codeOf, linkCodes } from '../../codes'
import { beforeAll, type ChainPosition, wholeOf } from '../chain/chainRows'
import { newestSeq } from '../chain/recordHead'
import { blob, int, int64, mapped, type RowOf, unchecked } from '../engine/columns'
import type { Statements } from '../engine/statements'

/**
 * Runs of neighbouring links over changes of one epoch: what one step of retention looks through. A run never crosses
 * an action of ours, which stays readable, nor the place where a key was described anew.
 */
export interface LinkRun {
  readonly epochId: number
  readonly links: readonly RunLink[]
  /** The changes lie behind this, */
  readonly after: ChainPosition
  /** and up to here. */
  readonly through: { readonly revision: bigint; readonly ordinal: number | null }
  /** Hash of the link before the run. */
  readonly before: Buffer
}

const extentColumns = {
  kind: mapped(int, (code) => linkCodes[code] ?? 'epoch'),
  epochId: int,
  throughRevision: int64,
  throughOrdinal: int.orNull,
}
const columns = {
  ...extentColumns,
  seq: int,
  hash: blob,
  body: mapped(unchecked, (body) => (typeof body === 'string' ? body : null)),
  checksums: blob,
}
export type RunLink = RowOf<typeof columns>

/** A run ends with the link that reaches one of these: they bound a step's time. */
const changesARun = 800
const linksARun = 400
/** A thinned link with no more left than this is taken into the run behind it. */
const fewKept = 250

const covering = new Set(['append', 'resync', 'adopted', 'thinned'])
const coveringCodes = [...covering].map((word) => codeOf<string>(linkCodes, word)).join(', ')

export interface LinkRuns {
  /** The next run of the epoch behind link `seq`, up to the link in which the revision lies; null when there is none. */
  next(clusterId: number, epochId: number, seq: number, limit: bigint): LinkRun | null
  /** The last link of the epoch that reaches no further than the revision; 0 when there is none. */
  lastSeq(clusterId: number, epochId: number, limit: bigint): number
}

export function createLinkRuns(statements: Statements): LinkRuns {
  const page = statements
    .select(columns)
    .from(`chain_link WHERE cluster_id = ? AND seq > ? ORDER BY seq LIMIT ${linksARun}`)
  const one = statements.select(columns).from('chain_link WHERE cluster_id = ? AND seq <= ? ORDER BY seq DESC LIMIT 1')
  const coveringBefore = statements.select(extentColumns).from(`chain_link
     WHERE cluster_id = ? AND seq < ? AND (kind IN (${coveringCodes}) OR kind = ${codeOf(linkCodes, 'epoch')})
     ORDER BY seq DESC LIMIT 1`)
  const describedAnew = statements.select(int.orNull('min(seq)')).from('key_before WHERE seq > ?')
  const probe = statements
    .select({ seq: int, epochId: int, throughRevision: int64 })
    .from(`chain_link WHERE cluster_id = ? AND seq >= ? AND kind IN (${coveringCodes}) ORDER BY seq LIMIT 1`)

  function next(clusterId: number, epochId: number, after: number, limit: bigint): LinkRun | null {
    for (let from = after; ; ) {
      const rows = page.all(clusterId, from)
      const links: RunLink[] = []
      let changes = 0
      let endSeq = Number.POSITIVE_INFINITY
      for (const link of rows) {
        const fits = covering.has(link.kind) && link.epochId === epochId
        if (!fits || link.seq >= endSeq) {
          if (links.length > 0) break
          continue
        }
        // The link in which the limit lies is looked through too: a thinned one may reach far.
        const begins = links.at(-1)?.throughRevision ?? reachedBefore(clusterId, epochId, link.seq)
        if (begins >= limit) break
        if (links.push(link) === 1) endSeq = nextDescription(link.seq)
        changes += changesOf(link)
        if (changes >= changesARun) break
      }
      const first = links[0]
      const last = links.at(-1)
      if (first !== undefined && last !== undefined) {
        const joined = joinable(clusterId, epochId, first)
        const all = joined === null ? links : [joined, ...links]
        return runOf(clusterId, epochId, all, joined ?? first, last)
      }
      const end = rows.at(-1)
      if (end === undefined || rows.length < linksARun || reachedBefore(clusterId, epochId, from + 1) >= limit)
        return null
      from = end.seq
    }
  }

  function reachedBefore(clusterId: number, epochId: number, seq: number): bigint {
    const row = coveringBefore.get(clusterId, seq)
    return row?.epochId === epochId && covering.has(row.kind) ? row.throughRevision : -1n
  }

  function joinable(clusterId: number, epochId: number, first: RunLink): RunLink | null {
    const link = one.get(clusterId, first.seq - 1)
    if (link?.epochId !== epochId || link.kind !== 'thinned' || changesOf(link) > fewKept) return null
    return nextDescription(link.seq) <= first.seq ? null : link
  }

  /** The first link behind this one with which a key was described anew. */
  function nextDescription(seq: number): number {
    return describedAnew.get(seq) ?? Number.POSITIVE_INFINITY
  }

  function runOf(clusterId: number, epochId: number, links: RunLink[], first: RunLink, last: RunLink): LinkRun | null {
    const own = first.kind === 'thinned' ? firstSeqOf(first) : first.seq
    const previous = one.get(clusterId, own - 1)
    if (previous === undefined) return null
    const behind = coveringBefore.get(clusterId, first.seq)
    const follows = behind?.epochId === epochId && covering.has(behind.kind)
    return {
      epochId,
      links,
      after: follows ? positionAt(behind.throughRevision, behind.throughOrdinal) : beforeAll,
      through: { revision: last.throughRevision, ordinal: last.throughOrdinal },
      before: previous.hash,
    }
  }

  return {
    next,
    lastSeq(clusterId, epochId, limit) {
      let low = 0
      let high = newestSeq(statements, clusterId)
      // Over covering links, epochs follow each other and revisions grow with the number.
      while (low < high) {
        const middle = Math.ceil((low + high) / 2)
        const row = probe.get(clusterId, middle)
        const beyond =
          row === undefined || row.epochId > epochId || (row.epochId === epochId && row.throughRevision > limit)
        if (beyond) high = middle - 1
        else low = Math.max(middle, row.seq)
      }
      return low
    },
  }
}

export function positionAt(revision: bigint, ordinal: number | null): ChainPosition {
  return ordinal === null ? wholeOf(revision) : { revision, ordinal }
}

export function changesOf(link: Pick<RunLink, 'checksums'>): number {
  return link.checksums.byteLength / bytesAChecksum
}

function firstSeqOf(link: RunLink): number {
  const from = /^\{"from":(\d+),/.exec(link.body ?? '')?.[1]
  return from === undefined ? link.seq : Number(from)
}
