import { createHash } from 'node:crypto'
import { z } from 'zod'
import type { AnswerOf, InputOf, KeyItem } from '../../contract'
import { badRequest } from '../../core/errors'
import { keyFieldsOf, keyOf, prefixOf, prefixRange, textOfBytes } from '../../core/text/keyBytes'
import { addCaveat } from '../../history/common/caveats'
import { withoutGapsBelow } from '../../history/common/coverage'
import { digits, pageFrom, readCursor, writeCursor } from '../../history/common/pageCursor'
import { readInBatches } from '../../history/common/readInBatches'
import { type ResolvedPoint, resolveCoveredPoint } from '../../history/common/resolvePoint'
import { clusterOf, type Scope } from '../../history/common/scope'
import { readFingerprint } from '../../kubernetes/redact/fingerprint'
import { tagOfCheck } from '../../kubernetes/redact/fingerprintKey'
import { keysUnder } from '../caveats/askedKeys'
import { readsKeysAt } from '../caveats/reads'
import { searchValues, valuesPerSearch } from './searchValues'
import { type ListedRow, withUncertainRows } from './uncertainRows'

/** The maximum number of single-child levels, such as `/` and `/registry/`, that are skipped. */
const maxDescent = 6

/** The cursor pins the revision, so that the pages of `at=now` stay consistent during writes. */
const cursorShape = z.tuple([z.number().int().min(0), digits, z.string().regex(/^[A-Za-z0-9_-]*$/), digits.nullable()])

/**
 * Lists the keys under a prefix at a point in history, in key order. A delimiter groups them into branches, and `q`
 * selects them by their values.
 */
export async function keys(scope: Scope, input: InputOf<'keys'>): Promise<AnswerOf<'keys'>> {
  if (input.q !== undefined && input.delimiter !== undefined)
    throw badRequest('delimiter', 'delimiter cannot be used with q, because a search lists keys at every level.')
  const descendedTo = input.descend === 'true' && input.cursor === undefined ? await onlyBranchOf(scope, input) : null
  if (descendedTo === null) return keysBelow(scope, input)
  return { ...(await keysBelow(scope, { ...input, prefix: descendedTo, prefixBase64: undefined })), descendedTo }
}

/** Returns the deepest branch that has all keys of the prefix. It looks up single keys, because a listing counts all. */
async function onlyBranchOf(scope: Scope, input: InputOf<'keys'>): Promise<string | null> {
  if (input.delimiter === undefined) return null
  const cluster = await clusterOf(scope, input.cluster)
  const prefix = prefixOf(input)
  const range = prefixRange(prefix)
  const known = withoutGapsBelow(cluster, prefix)
  const { epoch, revision, uncertain } = await resolveCoveredPoint(scope, known, input.at, {
    epoch: input.epoch,
    range,
  })
  if (uncertain) return null
  const firstFrom = async (from: Uint8Array) =>
    (await scope.reader.keysAt(cluster, epoch, revision, { ...range, from }, { limit: 1, afterKey: null }))[0]?.key
  const first = await firstFrom(range.from)
  let branch: string | null = null
  for (let depth = 0, length = prefix.length; first !== undefined && depth < maxDescent; depth++) {
    length = first.indexOf(delimiterByte(input.delimiter), length) + 1
    const deeper = first.subarray(0, length)
    const text = length === 0 ? null : textOfBytes(deeper)
    if (text === null || (await firstFrom(prefixRange(deeper).to)) !== undefined) break
    branch = text
  }
  return branch
}

async function keysBelow(scope: Scope, input: InputOf<'keys'>): Promise<AnswerOf<'keys'>> {
  const cluster = await clusterOf(scope, input.cluster)
  const kind = input.delimiter === undefined ? 'keys' : 'tree'
  const cursor = readCursor(input.cursor, kind, cursorShape)
  const prefix = prefixOf(input)
  const known = kind === 'tree' ? withoutGapsBelow(cluster, prefix) : cluster
  const resolved = cursor
    ? { epoch: cursor[0], revision: BigInt(cursor[1]), uncovered: null }
    : await resolveCoveredPoint(scope, known, input.at, { epoch: input.epoch, range: prefixRange(prefix) })
  await readsKeysAt(scope, cluster, keysUnder(input), [{ ...resolved, at: input.at }])
  const point = { ...latestOf(resolved), ...(cursor?.[3] != null && { uncertainFrom: BigInt(cursor[3]) }) }
  const afterKey = cursor ? new Uint8Array(Buffer.from(cursor[2], 'base64url')) : null
  // The cursor belongs to the prefix with a corrected slash, which is tried next.
  if (afterKey !== null && Buffer.compare(afterKey, prefix) < 0) return { items: [], nextCursor: null }
  const page = {
    limit: (input.q === undefined ? input.limit : valuesPerSearch) + 1,
    afterKey,
    withUnknown: input.q !== undefined,
  }
  const delimiter = input.delimiter === undefined ? null : delimiterByte(input.delimiter)
  const stored: ListedRow[] =
    delimiter === null
      ? await scope.reader.keysAt(cluster, point.epoch, point.revision, prefixRange(prefix), page)
      : await scope.reader.treeAt(cluster, point.epoch, point.revision, prefix, delimiter, page)
  const { epoch, revision: toRevision, uncertainFrom: fromRevision } = point
  const rows =
    fromRevision === null
      ? stored
      : await withUncertainRows(
          scope,
          cluster,
          { epoch, fromRevision, toRevision },
          { prefix, delimiter, ...page },
          stored,
        )
  const cursorOf = (row: ListedRow) => {
    const last = 'prefix' in row ? row.prefix : row.key
    return writeCursor(kind, [
      epoch,
      String(toRevision),
      Buffer.from(last).toString('base64url'),
      fromRevision?.toString() ?? null,
    ])
  }
  async function searchedPage(text: string): Promise<AnswerOf<'keys'>> {
    const candidates = rows.flatMap((row) => ('prefix' in row ? [] : row))
    const { hits, searched } = await searchValues(scope, cluster, candidates, {
      ...point,
      text,
      maxHits: input.limit + 1,
    })
    const { items, nextCursor } = pageFrom(
      hits,
      input.limit,
      (hit) => ({ ...keyItemOf(hit), match: hit.match }),
      cursorOf,
    )
    if (nextCursor !== null)
      return { items, nextCursor, searched: 1 + candidates.findIndex(({ key }) => key === hits[input.limit - 1]?.key) }
    const stoppedAt = searched < candidates.length ? candidates[searched - 1] : undefined
    if (stoppedAt !== undefined)
      addCaveat(scope, 'limit', 'The search stopped before the last key. The next page continues it.')
    return { items, nextCursor: stoppedAt === undefined ? null : cursorOf(stoppedAt), searched }
  }
  const found = input.q === undefined ? pageFrom(rows, input.limit, keyItemOf, cursorOf) : await searchedPage(input.q)
  let firstKey: Promise<number | null> | undefined
  async function firstKeyTag() {
    firstKey ??= scope.reader.firstFingerprintKey()
    const check = await firstKey
    return check === null ? undefined : tagOfCheck(check)
  }
  async function addDigest(item: KeyItem): Promise<void> {
    if ('prefix' in item || item.unknown || item.uncertain) return
    const row = await scope.reader.valueAt(cluster, point.epoch, keyOf(item), point.revision)
    // These 8 bytes of a fingerprint cover the entire value.
    if (row?.fingerprint) {
      const { whole, keyTag } = readFingerprint(row.fingerprint)
      item.fingerprint = Buffer.from(whole).toString('hex', 8, 16)
      item.fingerprintKey = keyTag || (await firstKeyTag())
    } else if (row?.value) item.sha256 = createHash('sha256').update(row.value).digest('hex')
  }
  if (input.digests === 'true')
    for await (const _ of readInBatches(found.items, addDigest)) scope.signal?.throwIfAborted()
  return found
}

/** Among unobserved changes, the list has the keys after the last of them. */
const latestOf = ({ epoch, revision, uncertain }: ResolvedPoint) => ({
  epoch,
  revision: uncertain?.toRevision ?? revision,
  uncertainFrom: uncertain?.fromRevision ?? null,
})

function delimiterByte(delimiter: string): number {
  const code = delimiter.charCodeAt(0)
  if (code > 0x7f) throw badRequest('delimiter', 'delimiter must be one ASCII character.')
  return code
}

const keyItemOf = (row: ListedRow): KeyItem => ({ ...fieldsOf(row), ...(row.isUncertain && { uncertain: true }) })

function fieldsOf(row: ListedRow): KeyItem {
  if ('prefix' in row) {
    const text = textOfBytes(row.prefix)
    const { count, valueBytes } = row
    if (text !== null) return { prefix: text, count, valueBytes }
    const prefixBase64 = Buffer.from(row.prefix).toString('base64url')
    return { prefix: lossyText(row.prefix), prefixBase64, count, valueBytes }
  }
  return {
    ...keyFieldsOf(row.key),
    modRevision: String(row.modRevision),
    createRevision: String(row.createRevision),
    version: String(row.version),
    leaseId: row.leaseId === 0n ? null : String(BigInt.asUintN(64, row.leaseId)),
    valueBytes: row.valueBytes,
    ...(row.unknown ? { unknown: true } : {}),
  }
}

function lossyText(bytes: Uint8Array): string {
  return new TextDecoder().decode(bytes)
}
