import { setTimeout as sleep } from 'node:timers/promises'
import { deserialize, serialize } from 'node:v8'
import { Worker } from 'node:worker_threads'
import { bundleFile } from '../sql/engine/bundleFile'
import { errorOf, type Reply, type Request, type StoreName } from './messages'

const closeWithinMs = 1_000

/** One store in a thread of its own. The thread starts with the first call, and again after it has failed. */
export class StoreThread {
  #worker: Worker | null = null
  #lastId = 0
  readonly #waiting = new Map<number, { resolve(value: unknown): void; reject(error: unknown): void }>()

  constructor(private readonly workerData: { readonly name: StoreName; readonly databaseUrl: string }) {}

  call(method: string | null, args: readonly unknown[] = [], actor?: string | null): Promise<unknown> {
    const id = ++this.#lastId
    const signal = args.find((arg) => arg instanceof AbortSignal)
    const abort = () => this.#send({ abort: id })
    return new Promise((resolve, reject) => {
      const plain = serialize(args.map((arg) => (arg === signal ? undefined : arg)))
      this.#send({ id, method, args: plain, signalAt: signal ? args.indexOf(signal) : -1, actor })
      this.#waiting.set(id, { resolve, reject })
      if (signal?.aborted) abort()
      signal?.addEventListener('abort', abort)
    }).finally(() => signal?.removeEventListener('abort', abort))
  }

  /** Does not wait for a database that hangs. */
  async close(): Promise<void> {
    const worker = this.#worker
    if (worker === null) return
    await Promise.race([this.call('close').catch(() => undefined), sleep(closeWithinMs, undefined, { ref: false })])
    await worker.terminate()
  }

  #send(request: Request): void {
    this.#worker ??= this.#start()
    this.#worker.postMessage(request)
  }

  #start(): Worker {
    let cause: unknown = new Error('The database thread has stopped.')
    return new Worker(bundleFile('store.js'), { workerData: this.workerData })
      .on('message', (reply: Reply) => {
        const waiting = this.#waiting.get(reply.id)
        this.#waiting.delete(reply.id)
        if ('value' in reply) waiting?.resolve(deserialize(reply.value))
        else waiting?.reject(errorOf(reply.failure))
      })
      .on('error', (error) => {
        cause = error
      })
      .on('exit', () => {
        this.#worker = null
        for (const { reject } of this.#waiting.values()) reject(cause)
        this.#waiting.clear()
      })
  }
}
