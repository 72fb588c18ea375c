import { deserialize, serialize } from 'node:v8'
import { parentPort, workerData } from 'node:worker_threads'
import { systemClock } from '../../core/clock'
import type { OperatorWriter } from '../operator'
import { openAccessStore } from '../sql/access/accessStore'
import { openOperatorWriter } from '../sql/access/operatorWriter'
import { openAuditStore } from '../sql/audit/auditStore'
import { openReader } from '../sql/reader'
import { type Call, failureOf, type Reply, type Request, type StoreName } from './messages'

/** A thread that runs the methods of one store. */

const openers = { reader: openReader, operator: openOperatorWriter, audit: openAuditStore, access: openAccessStore }
const { name, databaseUrl }: { name: StoreName; databaseUrl: string } = workerData
const aborts = new Map<number, AbortController>()
let opened: Promise<object> | null = null

async function run({ id, method, signalAt, actor, ...call }: Call): Promise<unknown> {
  const args: unknown[] = deserialize(call.args)
  if (signalAt >= 0) {
    const abort = new AbortController()
    aborts.set(id, abort)
    args[signalAt] = abort.signal
  }
  opened ??= openers[name]({ databaseUrl, clock: systemClock }).catch((error: unknown) => {
    opened = null
    throw error
  })
  const store = actor === undefined ? await opened : ((await opened) as OperatorWriter).as(actor)
  if (method === null) return Object.keys(store).filter((key) => typeof Reflect.get(store, key) === 'function')
  return Reflect.get(store, method)(...args)
}

parentPort?.on('message', async (request: Request) => {
  if ('abort' in request) return aborts.get(request.abort)?.abort()
  const { id } = request
  const reply: Reply = await run(request)
    .then((value) => ({ id, value: serialize(value) }))
    .catch((error: unknown) => ({ id, failure: failureOf(error) }))
  aborts.delete(id)
  parentPort?.postMessage(reply)
})
