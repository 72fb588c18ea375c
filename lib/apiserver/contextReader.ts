import { statSync } from 'node:fs'
import { type KubeContext, kubeconfigPaths, readKubeContext } from '../config/clusters/mergedKubeconfig'
import { pinContext, pinnedContext } from '../config/clusters/pinnedContexts'
import { errorMessage } from '../core/errors'

/** Reads one context of a kubeconfig, and reads it again by its name after the files have changed (ADR 0066). */
export class ContextReader {
  /** Why the files cannot be used now, if `read` returned an earlier state of the context. */
  problem: string | null = null
  #known: { readonly context: KubeContext; readonly version: string } | null = null

  constructor(
    private readonly kubeconfig: string,
    private readonly name: string | null,
  ) {}

  /** Changes when one of the files is written, replaced, created or deleted. */
  readonly version = (): string => kubeconfigPaths(this.kubeconfig, '.').map(fileVersion).join()

  read(): KubeContext {
    const version = this.version()
    if (this.#known?.version === version) return this.#known.context
    try {
      this.#known = { context: this.#parse(), version }
      this.problem = null
    } catch (error) {
      if (this.#known === null) throw error
      // Tools empty or remove the file before they write it, which must not end a working connection.
      this.#known = { ...this.#known, version }
      this.problem = errorMessage(error)
    }
    return this.#known.context
  }

  /** Stops `read` from falling back to a state that is known not to work. */
  forget(): void {
    if (this.problem !== null) this.#known = null
  }

  #parse(): KubeContext {
    const { kubeconfig, name } = this
    const list = { subject: 'The kubeconfig setting', path: kubeconfig }
    if (name !== null) return readKubeContext(list, '.', name, 'The context setting')
    const pinned = pinnedContext(kubeconfig)
    const selector = pinned === null ? 'The context setting' : 'The current-context that etcdscope started with'
    const context = readKubeContext(list, '.', pinned, selector)
    pinContext(kubeconfig, context.name)
    return context
  }
}

function fileVersion(path: string): string {
  try {
    const file = statSync(path)
    // A pipe counts as unchanged, because it can be read only once.
    return file.isFile() ? [file.ino, file.size, file.mtimeMs, file.ctimeMs].join(':') : 'pipe'
  } catch {
    return 'missing'
  }
}
