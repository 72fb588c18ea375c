import { startTimer } from '../core/clock'
import { AppError } from '../core/errors'
import { linkedAbort } from '../core/time/linkedAbort'
import type { ApiResource } from './apiEvent'
import { isDeniedOrMissing } from './callFailure'
import { isAboutResource } from './failureCause'
import { readHeadRevision } from './listResource'
import type { ReadContext } from './readPage'

/** After this many resources have failed or stalled, the failure is taken to be that of the server. */
const maxFailures = 3

/**
 * Reads the cluster's latest revision from a list of any resource in the main etcd. If that resource fails or stalls,
 * the next one is tried, so that recording depends on no single resource.
 */
export class HeadReader {
  /** The result of the last read. */
  latest: bigint
  #candidates: readonly ApiResource[]
  readonly #context: ReadContext
  #running: Promise<unknown> = Promise.resolve()
  #next: Promise<bigint> | null = null

  constructor(candidates: readonly ApiResource[], context: ReadContext, latest = 0n) {
    this.#candidates = candidates
    this.#context = { ...context, compareWith: undefined }
    this.latest = latest
  }

  /** The resource that responded last comes first. */
  get candidates(): readonly ApiResource[] {
    return this.#candidates
  }

  /** The request starts after this call. Callers that arrive during a request share the next one. */
  readonly read = (): Promise<bigint> => {
    if (this.#next !== null) return this.#next
    const next = this.#running.then(async () => {
      this.#next = null
      this.latest = await this.#readAny()
      return this.latest
    })
    this.#next = next
    this.#running = next.catch(() => undefined)
    return next
  }

  async #readAny(): Promise<bigint> {
    const { clock, limits } = this.#context
    const done = linkedAbort(this.#context.signal)
    const context = { ...this.#context, signal: done.signal }
    const untried = [...this.#candidates]
    let failure: unknown = new AppError('PERMISSION_DENIED', 'No resource can be listed.')
    let [running, failures] = [0, 0]
    let cancelTimer = () => {}
    const result = new Promise<bigint>((resolve, reject) => {
      const tryNext = () => {
        cancelTimer()
        const resource = failures < maxFailures && !context.signal.aborted ? untried.shift() : undefined
        if (resource === undefined) return running === 0 ? reject(failure) : undefined
        running++
        cancelTimer = startTimer(clock, limits.patienceMs, () => {
          failures++
          tryNext()
        })
        const onRevision = (revision: bigint) => {
          this.#candidates = [resource, ...this.#candidates.filter((one) => one !== resource)]
          resolve(revision)
        }
        readHeadRevision(resource, context).then(onRevision, (error: unknown) => {
          running--
          const isDenied = isDeniedOrMissing(error)
          if (!isDenied || failures === 0) failure = error
          if (!isDenied) failures += isAboutResource(error) ? 1 : maxFailures
          tryNext()
        })
      }
      tryNext()
    })
    return result.finally(() => {
      cancelTimer()
      done.abort(null)
    })
  }
}

/** Orders the resources for a `HeadReader`. The core group is preferred, because it is never aggregated. */
export function headCandidates(recorded: readonly ApiResource[], served: readonly ApiResource[]): ApiResource[] {
  const isByNamespace = recorded.some(({ namespace }) => namespace !== undefined)
  // Namespaces are tried first: they are few and usually readable. Events are left out: they can be in another etcd.
  const core = (isByNamespace ? recorded : served).filter(({ group, plural }) => group === '' && plural !== 'events')
  const first = core.filter(({ plural }) => plural === 'namespaces')
  return [...new Set([...first, ...core, ...recorded.filter(({ group }) => group === 'apps')])]
}
