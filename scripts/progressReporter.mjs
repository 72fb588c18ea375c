import { MinimalReporter } from 'vitest/node'
import { printLine, seconds } from './runStep.mjs'

const progressIntervalMs = 30_000

/** A Vitest reporter that prints only progress and failures. scripts/test.mjs prints the totals of all runs. */
export default class ProgressReporter extends MinimalReporter {
  #files = 0
  #finished = 0
  #printedMs = 0

  onInit(vitest) {
    vitest.logger.printBanner = () => {}
    super.onInit(vitest)
  }

  onTestRunStart(specifications) {
    super.onTestRunStart(specifications)
    this.#files = specifications.length
  }

  onTestModuleEnd(testModule) {
    super.onTestModuleEnd(testModule)
    const elapsedMs = performance.now()
    if (++this.#finished < this.#files && elapsedMs < this.#printedMs + progressIntervalMs) return
    this.#printedMs = elapsedMs
    printLine(`  ${this.#finished} of ${this.#files} files: ${seconds(elapsedMs)}`)
  }

  reportTestSummary() {}
}
