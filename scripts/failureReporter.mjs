import { mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { loadavg } from 'node:os'
import { join, relative, sep } from 'node:path'
import { evidenceFolderOf, failureLine, recordFailure } from './failures.mjs'
import { projectDir } from './project.mjs'
import { printLine } from './runStep.mjs'

/** A Vitest reporter that names each failure, and keeps the logs that tests/support/evidence.ts saved for its file. */
export default class FailureReporter {
  onTestModuleEnd(testModule) {
    const folder = evidenceFolderOf(testModule.moduleId)
    const failures = failuresOf(testModule)
    if (failures.length === 0) return rmSync(folder, { recursive: true, force: true })
    const load = `The load average of the last minute was ${loadavg()[0].toFixed(1)}.`
    const texts = failures.flatMap(({ errors, ...failure }) => [
      failureLine(failure),
      ...errors.map(({ stack, message, diff }) => [stack ?? message, diff].filter(Boolean).join('\n')),
    ])
    mkdirSync(folder, { recursive: true })
    writeFileSync(join(folder, 'failures.txt'), `${[...texts, load].join('\n\n')}\n`)
    for (const { name, isSetup } of failures) recordFailure({ name, isSetup })
    printLine(`${load} The errors and logs are in ${relative(projectDir, folder)}.`)
  }

  onTestRunEnd(_testModules, unhandledErrors) {
    for (const { message } of unhandledErrors) recordFailure({ name: `Unhandled error: ${message}`, isSetup: false })
  }
}

/** The errors of a file or a suite are those of its imports and hooks. */
function failuresOf(testModule) {
  const file = relative(projectDir, testModule.moduleId).replaceAll(sep, '/')
  const { children } = testModule
  return [
    { name: file, errors: testModule.errors() },
    ...[...children.allSuites()].map((suite) => ({ name: `${file} > ${suite.fullName}`, errors: suite.errors() })),
    ...[...children.allTests('failed')].map((test) => ({
      name: `${file} > ${test.fullName}`,
      errors: test.result().errors,
    })),
  ]
    .filter(({ errors }) => errors.length > 0)
    .map((failure) => ({ ...failure, isSetup: failure.errors.some(({ name }) => name === 'SetupError') }))
}
