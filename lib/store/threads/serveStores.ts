import { deserialize, serialize } from 'node:v8'
import { type MessagePort, parentPort, workerData } from 'node:worker_threads'
import { steadyClock } from '../../core/time/steadyClock'
import type { OperatorWriter } from '../interfaces/operator'
import { cancelReadsThrough, firstTurn } from '../sql/engine/readTurns'
import type { WriterOptions } from '../sql/writer'
import {
  batched,
  failureOf,
  type Outcome,
  type Reply,
  type Request,
  type StoreCall,
  type StoreName,
  type ThreadData,
} from './messages'

interface Store {
  close(): Promise<void>
}

type Open = (name: StoreName) => Promise<Store>
/**
 * Creates one store, when the thread first needs it. If that store depends on another store of the same thread, the
 * opener gets the other one by calling `open`.
 */
type Opener = (options: WriterOptions, open: Open) => Promise<Store>

/** Runs in a worker thread. Opens stores on demand, and runs the methods that other threads request. */
export function serveStores(openers: Partial<Record<StoreName, Opener>>): void {
  const { databaseUrl, cancelled }: ThreadData = workerData
  const stores = new Map<StoreName, Promise<Store>>()
  cancelReadsThrough(cancelled)

  function open(name: StoreName): Promise<Store> {
    const opener = openers[name]
    if (opener === undefined) throw new TypeError(`This thread does not serve the store "${name}".`)
    const store =
      stores.get(name) ??
      opener({ databaseUrl, clock: steadyClock }, open).catch((error: unknown) => {
        stores.delete(name)
        throw error
      })
    stores.set(name, store)
    return store
  }

  async function closeAll(): Promise<void> {
    for (const store of stores.values()) await (await store).close()
  }

  if (parentPort !== null) servePort(parentPort, open, closeAll)
}

function servePort(port: MessagePort, open: Open, closeAll: () => Promise<void>): void {
  const aborts = new Map<number, AbortController>()
  const callbacks = new Map<number, () => void>()
  const send = batched<Reply>((replies, transferred) => port.postMessage(replies, transferred))

  async function run({ id, method, signalIndex, callbackIndex, actor, ...call }: StoreCall): Promise<unknown> {
    const args: unknown[] = deserialize(call.args)
    if (signalIndex >= 0) {
      const abort = new AbortController()
      aborts.set(id, abort)
      args[signalIndex] = abort.signal
    }
    if (callbackIndex >= 0) {
      args[callbackIndex] = (value: unknown) =>
        new Promise<void>((resume) => {
          callbacks.set(id, resume)
          send({ id, callback: serialize(value) })
        })
    }
    const opened = await open(call.store)
    if (call.seat) await firstTurn(call.seat)
    const store = actor === undefined ? opened : (opened as OperatorWriter).as(actor)
    const invoke = (list: unknown[]) => (method === null ? null : Reflect.get(store, method)(...list))
    if (!call.isBatch) return invoke(args)
    const outcomeOf = async (list: unknown[]): Promise<Outcome> => {
      try {
        return { value: await invoke(list) }
      } catch (error) {
        return { failure: failureOf(error) }
      }
    }
    return Promise.all((args as unknown[][]).map(outcomeOf))
  }

  async function reply(id: number, result: Promise<unknown>): Promise<void> {
    try {
      send({ id, value: serialize(await result) })
    } catch (error) {
      send({ id, failure: failureOf(error) })
    }
    aborts.delete(id)
    callbacks.delete(id)
  }

  port.on('message', (requests: Request[]) => {
    for (const request of requests) {
      if ('abort' in request) aborts.get(request.abort)?.abort()
      else if ('resume' in request) callbacks.get(request.resume)?.()
      else if ('close' in request) void reply(request.close, closeAll())
      else if ('connect' in request) servePort(request.connect, open, closeAll)
      else void reply(request.id, run(request))
    }
  })
}
