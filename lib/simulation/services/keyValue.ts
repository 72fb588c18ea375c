import type { EtcdUserName } from '../auth'
import { etcdError } from '../etcdError'
import {
  checkKey,
  checkPut,
  checkTxn,
  readRange,
  type TxnRequest,
  writeDelete,
  writePut,
  writeTxn,
} from '../keyRequests'
import { decode } from '../wire/codec'
import {
  compactRequest,
  compactResponse,
  deleteRequest,
  deleteResponse,
  putRequest,
  putResponse,
  rangeRequest,
  rangeResponse,
  txnRequest,
  txnResponse,
} from '../wire/messages'
import { type Method, propose, type ServiceContext, unary } from './node'

/** The KV service. Unless a read is serializable, it waits for all entries that were committed before it. */

const noSpace = 1
const corrupt = 2
const noBytes = new Uint8Array(0)

export function keyValueService(node: ServiceContext): readonly Method[] {
  const { cluster, member, auth } = node
  return [
    unary(node, '/etcdserverpb.KV/Range', [rangeRequest, rangeResponse], async (request, caller) => {
      checkKey(request)
      if (!request.serializable) await cluster.readIndex(member)
      auth.checkRead(caller, request.key, request.rangeEnd)
      return readRange(member.state.keyspace, request)
    }),
    unary(node, '/etcdserverpb.KV/Put', [putRequest, putResponse], async (request, caller) => {
      checkPut(request)
      auth.checkWrite(caller, request.key, noBytes)
      checkAlarms(node, noSpace)
      await checkQuota(node)
      return await propose(node, ({ keyspace }) => writePut(keyspace, request))
    }),
    unary(node, '/etcdserverpb.KV/DeleteRange', [deleteRequest, deleteResponse], (request, caller) => {
      checkKey(request)
      auth.checkWrite(caller, request.key, request.rangeEnd)
      checkAlarms(node, corrupt)
      return propose(node, ({ keyspace }) => writeDelete(keyspace, request))
    }),
    unary(node, '/etcdserverpb.KV/Txn', [txnRequest, txnResponse], async (request, caller) => {
      checkTxn(request)
      checkPermitted(node, request, caller)
      checkAlarms(node, writesKeys(request) ? noSpace : corrupt)
      if (writesKeys(request)) await checkQuota(node)
      return await propose(node, ({ keyspace }) => writeTxn(keyspace, request))
    }),
    unary(node, '/etcdserverpb.KV/Compact', [compactRequest, compactResponse], async ({ revision }) => {
      await propose(node, ({ keyspace }) => {
        keyspace.compact(revision)
        return { commit: null, response: null }
      })
      return {}
    }),
  ]
}

/** NOSPACE still allows deletes. CORRUPT rejects all writes. */
function checkAlarms({ member }: ServiceContext, blockedBy: typeof noSpace | typeof corrupt): void {
  const raised = [...member.state.alarms.values()].map(({ type }) => type)
  if (raised.includes(corrupt)) throw etcdError('corrupt')
  if (blockedBy === noSpace && raised.includes(noSpace)) throw etcdError('noSpace')
}

/** The first put above the quota raises the NOSPACE alarm, which rejects all later puts. */
async function checkQuota(node: ServiceContext): Promise<void> {
  const { member, quotaBytes } = node
  if (member.state.keyspace.sizeBytes <= quotaBytes) return
  await propose(node, ({ alarms }) => {
    alarms.set(`${member.id}/${noSpace}`, { memberId: member.id, type: noSpace })
    return { commit: null, response: null }
  })
  throw etcdError('noSpace')
}

function writesKeys({ success, failure }: TxnRequest): boolean {
  return [...success, ...failure].some((op) => op.put !== null || op.txn !== null)
}

function checkPermitted(node: ServiceContext, txn: TxnRequest, caller: EtcdUserName): void {
  const { auth } = node
  for (const { key, rangeEnd } of txn.compare) auth.checkRead(caller, key, rangeEnd)
  for (const op of [...txn.success, ...txn.failure]) {
    if (op.range !== null) auth.checkRead(caller, op.range.key, op.range.rangeEnd)
    else if (op.put !== null) auth.checkWrite(caller, op.put.key, noBytes)
    else if (op.deleteRange !== null) auth.checkWrite(caller, op.deleteRange.key, op.deleteRange.rangeEnd)
    else if (op.txn !== null) checkPermitted(node, decode(txnRequest, op.txn), caller)
  }
}
