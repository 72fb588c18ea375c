import { type ApiClient, parseJson } from '../../apiserver'
import { AppError } from '../../core/errors'

/**
 * Keeps the responses of another cluster out of an epoch. Any request can be the first to reach one, so each connection
 * is checked before its first response is used (ADR 0066).
 */
export class ClusterGuard {
  readonly #tripped = new AbortController()
  /** Aborts when the cluster has to be identified again. No response passes after that. */
  readonly signal = this.#tripped.signal
  readonly #checked = new WeakSet<object>()
  #running: Promise<unknown> = Promise.resolve()
  #next: Promise<void> | null = null
  readonly #destination: string | null

  constructor(
    private readonly unguarded: ApiClient,
    private readonly hasSameId: () => Promise<boolean>,
  ) {
    this.#destination = unguarded.destination()
  }

  client(): ApiClient {
    const open: ApiClient['open'] = async (...request) => {
      const response = await this.unguarded.open(...request)
      try {
        await this.#check(response.socket)
        return response
      } catch (error) {
        response.destroy()
        throw error
      }
    }
    const text: ApiClient['text'] = async (path, query, signal, accept, onHeaders) => {
      let connection: object = {}
      const body = await this.unguarded.text(path, query, signal, accept, (response) => {
        connection = response.socket
        onHeaders?.(response)
      })
      await this.#check(connection)
      return body
    }
    const json: ApiClient['json'] = async (path, ...rest) =>
      parseJson(await text(path, ...rest), `the response from ${path}`)
    return { ...this.unguarded, open, text, json }
  }

  async #check(connection: object): Promise<void> {
    if (this.unguarded.destination() !== this.#destination) this.#tripped.abort()
    if (!this.signal.aborted && !this.#checked.has(connection)) await this.#compareId()
    if (this.signal.aborted) throw new AppError('UNREACHABLE', 'The context may lead to another cluster now.')
    this.#checked.add(connection)
  }

  /** A read that began before a connection was opened says nothing about it, so callers share only the next read. */
  #compareId(): Promise<void> {
    this.#next ??= this.#running.then(async () => {
      this.#next = null
      if (!(await this.hasSameId())) this.#tripped.abort()
    })
    this.#running = this.#next.catch(() => undefined)
    return this.#next
  }
}
