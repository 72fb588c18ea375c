import { writeFileSync } from 'node:fs'

/**
 * A Vitest reporter that writes the results of each file to `--outputFile`. Vitest's own JSON report times a file from
 * its first test, which leaves out its imports and the programs that its first hook starts.
 */
export default class ResultsReporter {
  #outputFile = ''

  /** @param {import('vitest/node').Vitest} vitest */
  onInit(vitest) {
    this.#outputFile = vitest.config.outputFile
  }

  /** @param {import('vitest/node').TestModule[]} testModules */
  onTestRunEnd(testModules) {
    writeFileSync(this.#outputFile, JSON.stringify(testModules.map(reportOf)))
  }
}

/**
 * @param {import('vitest/node').TestModule} testModule
 * @returns {import('./testResults.mjs').ReportedFile}
 */
function reportOf(testModule) {
  const { setupDuration, collectDuration, duration } = testModule.diagnostic()
  return {
    name: testModule.moduleId,
    status: testModule.state(),
    ms: setupDuration + collectDuration + duration,
    tests: [...testModule.children.allTests()].map((test) => ({
      name: test.fullName,
      status: test.result().state,
      ms: test.diagnostic()?.duration,
      meta: test.meta(),
    })),
  }
}
