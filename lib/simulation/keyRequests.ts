import { etcdError } from './etcdError'
import { type Commit, type Keyspace, type MvccVersion, type Transaction, textOfKey } from './keyspace'
import { decode, encode, type Init, type Message } from './wire/codec'
import {
  type compare,
  type deleteRequest,
  type deleteResponse,
  type putRequest,
  type putResponse,
  type rangeRequest,
  type rangeResponse,
  type requestOp,
  type responseOp,
  txnRequest,
  txnResponse,
} from './wire/messages'

/** Validates and executes KV requests against one member's keyspace, without I/O. */

type Compare = Message<typeof compare>
type RangeRequest = Message<typeof rangeRequest>
type PutRequest = Message<typeof putRequest>
type DeleteRequest = Message<typeof deleteRequest>
type RequestOp = Message<typeof requestOp>
export type TxnRequest = Message<typeof txnRequest>
type TxnResponse = Init<typeof txnResponse>

/** etcd's `--max-txn-ops`. */
const maxTxnOps = 128
const noBytes = new Uint8Array(0)

const comparedBy = { version: 0, create: 1, mod: 2, value: 3, lease: 4 } as const
const sortedBy = { key: 0, version: 1, create: 2, mod: 3, value: 4 } as const
const descending = 2

export function checkTxn(txn: TxnRequest): void {
  if (Math.max(txn.compare.length, txn.success.length, txn.failure.length) > maxTxnOps) throw etcdError('tooManyOps')
  if (txn.compare.some(({ key }) => key.length === 0)) throw etcdError('emptyKey')
  for (const ops of [txn.success, txn.failure]) {
    for (const op of ops) checkOp(op)
    checkOverlaps(ops)
  }
}

function checkOp({ range, put, deleteRange, txn }: RequestOp): void {
  if (range !== null) checkKey(range)
  else if (put !== null) checkPut(put)
  else if (deleteRange !== null) checkKey(deleteRange)
  else if (txn !== null) checkTxn(decode(txnRequest, txn))
  else throw etcdError('keyNotFound')
}

export function checkKey({ key }: { readonly key: Uint8Array }): void {
  if (key.length === 0) throw etcdError('emptyKey')
}

export function checkPut(put: PutRequest): void {
  checkKey(put)
  if (put.ignoreValue && put.value.length > 0) throw etcdError('valueProvided')
  if (put.ignoreLease && put.leaseId !== 0n) throw etcdError('leaseProvided')
}

interface Written {
  readonly puts: ReadonlySet<string>
  readonly deletes: readonly { readonly from: string; readonly end: string }[]
}

/**
 * Rejects a transaction that changes a key twice. As in etcd, the check misses a delete whose range has no upper bound.
 * Such a delete has the range end `\0`, which sorts before all other keys, so its range appears empty.
 */
function checkOverlaps(ops: readonly RequestOp[]): Written {
  const deletes = ops.flatMap(({ deleteRange }) => {
    if (deleteRange === null) return []
    const from = textOfKey(deleteRange.key)
    return [{ from, end: deleteRange.rangeEnd.length === 0 ? `${from}\0` : textOfKey(deleteRange.rangeEnd) }]
  })
  const puts = new Set<string>()
  const add = (text: string, isElsewhere: boolean) => {
    const isDeleted = deletes.some(({ from, end }) => text >= from && text < end)
    if (isDeleted || (puts.has(text) && !isElsewhere)) throw etcdError('duplicateKey')
    puts.add(text)
  }
  for (const { txn } of ops) {
    if (txn === null) continue
    const { success, failure } = decode(txnRequest, txn)
    const [then, otherwise] = [checkOverlaps(success), checkOverlaps(failure)]
    for (const text of then.puts) add(text, false)
    // Only one of the two branches runs, so both may put the same key.
    for (const text of otherwise.puts) add(text, then.puts.has(text))
    deletes.push(...then.deletes, ...otherwise.deletes)
  }
  for (const { put } of ops) if (put !== null) add(textOfKey(put.key), false)
  return { puts, deletes }
}

export function contains(range: { readonly key: Uint8Array; readonly rangeEnd: Uint8Array }, text: string): boolean {
  const from = textOfKey(range.key)
  if (range.rangeEnd.length === 0) return text === from
  return text >= from && ((range.rangeEnd.length === 1 && range.rangeEnd[0] === 0) || text < textOfKey(range.rangeEnd))
}

export function readRange(keyspace: Keyspace, request: RangeRequest): Init<typeof rangeResponse> {
  keyspace.checkReadable(request.revision)
  const revision = request.revision > 0n ? request.revision : null
  const found = [...keyspace.range(request.key, request.rangeEnd, revision)]
  const header = { revision: keyspace.revision }
  if (request.countOnly) return { header, count: BigInt(found.length) }
  const kept = sorted(found.filter(withinRevisions(request)), request)
  const limit = request.limit > 0n ? Number(request.limit) : kept.length
  const kvs = kept.slice(0, limit).map((kv) => (request.keysOnly ? { ...kv, value: noBytes } : kv))
  return { header, kvs, more: kept.length > limit, count: BigInt(found.length) }
}

function withinRevisions(request: RangeRequest) {
  const { minModRevision, maxModRevision, minCreateRevision, maxCreateRevision } = request
  return ({ modRevision, createRevision }: MvccVersion) =>
    modRevision >= minModRevision &&
    createRevision >= minCreateRevision &&
    (maxModRevision === 0n || modRevision <= maxModRevision) &&
    (maxCreateRevision === 0n || createRevision <= maxCreateRevision)
}

function sorted(kvs: MvccVersion[], { sortTarget, sortOrder }: RangeRequest): MvccVersion[] {
  if (sortTarget === sortedBy.key) return sortOrder === descending ? kvs.reverse() : kvs
  const sign = sortOrder === descending ? -1 : 1
  const order = (a: MvccVersion, b: MvccVersion) => {
    if (sortTarget === sortedBy.value) return Buffer.compare(a.value, b.value)
    if (sortTarget === sortedBy.version) return signOf(a.version - b.version)
    if (sortTarget === sortedBy.create) return signOf(a.createRevision - b.createRevision)
    return signOf(a.modRevision - b.modRevision)
  }
  return kvs.sort((a, b) => sign * order(a, b))
}

function signOf(difference: bigint): number {
  return difference < 0n ? -1 : difference > 0n ? 1 : 0
}

export interface WriteResult<Response> {
  readonly commit: Commit | null
  readonly response: Response
}

export function writeTxn(keyspace: Keyspace, txn: TxnRequest): WriteResult<TxnResponse> {
  const plan = planTxn(keyspace, txn)
  let response: TxnResponse = {}
  const commit = keyspace.write((transaction) => {
    response = runPlan(keyspace, transaction, plan)
  })
  return { commit, response: { ...response, header: { revision: keyspace.revision } } }
}

export function writePut(keyspace: Keyspace, put: PutRequest): WriteResult<Init<typeof putResponse>> {
  checkPutApplicable(keyspace, put)
  let response: Init<typeof putResponse> = {}
  const commit = keyspace.write((transaction) => {
    response = runPut(keyspace, transaction, put)
  })
  return { commit, response: { ...response, header: { revision: keyspace.revision } } }
}

export function writeDelete(keyspace: Keyspace, request: DeleteRequest): WriteResult<Init<typeof deleteResponse>> {
  let response: Init<typeof deleteResponse> = {}
  const commit = keyspace.write((transaction) => {
    response = runDelete(keyspace, transaction, request)
  })
  return { commit, response: { ...response, header: { revision: keyspace.revision } } }
}

/** The branch that a transaction and each nested one will run. All branches are chosen before anything is written. */
interface Plan {
  readonly succeeded: boolean
  readonly steps: readonly { readonly op: RequestOp; readonly inner: Plan | null }[]
}

/** Checks everything that can fail in advance, so that the transaction is atomic. */
function planTxn(keyspace: Keyspace, txn: TxnRequest): Plan {
  const succeeded = txn.compare.every((one) => isSatisfied(keyspace, one))
  const steps = (succeeded ? txn.success : txn.failure).map((op) => {
    if (op.range !== null) keyspace.checkReadable(op.range.revision)
    else if (op.put !== null) checkPutApplicable(keyspace, op.put)
    return { op, inner: op.txn !== null ? planTxn(keyspace, decode(txnRequest, op.txn)) : null }
  })
  return { succeeded, steps }
}

function checkPutApplicable(keyspace: Keyspace, put: PutRequest): void {
  if ((put.ignoreValue || put.ignoreLease) && keyspace.newest(textOfKey(put.key)) === null) {
    throw etcdError('keyNotFound')
  }
  if (put.leaseId !== 0n && keyspace.lease(put.leaseId) === null) throw etcdError('leaseNotFound')
}

function runPlan(keyspace: Keyspace, transaction: Transaction, { succeeded, steps }: Plan): TxnResponse {
  const responses = steps.map(({ op, inner }): Init<typeof responseOp> => {
    if (op.range !== null) {
      return { range: { ...readRange(keyspace, op.range), header: { revision: transaction.headerRevision } } }
    }
    if (op.put !== null) return { put: runPut(keyspace, transaction, op.put) }
    if (op.deleteRange !== null) return { deleteRange: runDelete(keyspace, transaction, op.deleteRange) }
    return inner === null ? {} : { txn: encode(txnResponse, { header: {}, ...runPlan(keyspace, transaction, inner) }) }
  })
  return { succeeded, responses }
}

function runPut(keyspace: Keyspace, transaction: Transaction, put: PutRequest): Init<typeof putResponse> {
  const current = keyspace.newest(textOfKey(put.key))
  const value = put.ignoreValue ? (current?.value ?? noBytes) : put.value
  const leaseId = put.ignoreLease ? (current?.leaseId ?? 0n) : put.leaseId
  const before = transaction.put(put.key, value, leaseId)
  return { header: { revision: transaction.revision }, prevKv: put.prevKv ? before : null }
}

function runDelete(
  keyspace: Keyspace,
  transaction: Transaction,
  { key, rangeEnd, prevKv }: DeleteRequest,
): Init<typeof deleteResponse> {
  const gone = [...keyspace.range(key, rangeEnd)]
  for (const version of gone) transaction.delete(textOfKey(version.key))
  return { header: { revision: transaction.headerRevision }, deleted: BigInt(gone.length), prevKvs: prevKv ? gone : [] }
}

function isSatisfied(keyspace: Keyspace, comparison: Compare): boolean {
  const found = [...keyspace.range(comparison.key, comparison.rangeEnd)]
  // A missing key has revisions and a version of 0, but a comparison of its value always fails.
  if (found.length === 0) return comparison.target !== comparedBy.value && matches(comparison, null)
  return found.every((version) => matches(comparison, version))
}

function matches(comparison: Compare, version: MvccVersion | null): boolean {
  const { target, result } = comparison
  const difference =
    target === comparedBy.value
      ? Buffer.compare(version?.value ?? noBytes, comparison.value)
      : target === comparedBy.create
        ? signOf((version?.createRevision ?? 0n) - comparison.createRevision)
        : target === comparedBy.mod
          ? signOf((version?.modRevision ?? 0n) - comparison.modRevision)
          : target === comparedBy.lease
            ? signOf((version?.leaseId ?? 0n) - comparison.leaseId)
            : signOf((version?.version ?? 0n) - comparison.version)
  // EQUAL, GREATER, LESS, NOT_EQUAL
  return [difference === 0, difference > 0, difference < 0, difference !== 0][result] ?? false
}
