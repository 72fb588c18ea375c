/**
 * @typedef {{ passed: number, failed: number, skipped: string[][], files: { name: string, ms: number }[] }} Results
 *   `skipped` has one entry per skipped test, with a message for each program that the test is missing.
 * @typedef {{ name: string, status: string, ms?: number, meta?: Record<string, string> }} ReportedTest
 * @typedef {{ name: string, status: string, ms: number, tests: ReportedTest[] }} ReportedFile
 */

/**
 * Counts the tests in a report. A failure outside any test, as in an import or a hook, counts too.
 *
 * @param {ReportedFile[]} files
 * @param {number} exitCode
 * @returns {Results}
 */
export function countResults(files, exitCode) {
  /** @type {Results} */
  const results = { passed: 0, failed: 0, skipped: [], files: [] }
  for (const { name, status: fileStatus, ms, tests } of files) {
    results.files.push({ name: name.replace(/^.*\/tests\//, ''), ms })
    for (const { status, meta = {} } of tests) {
      // tests/support/requirements.ts sets these entries.
      const missing = Object.entries(meta).flatMap(([key, message]) => (key.startsWith('missing ') ? [message] : []))
      if (status === 'passed' || status === 'failed') results[status]++
      else results.skipped.push(missing)
    }
    if (fileStatus === 'failed' && !tests.some(({ status }) => status === 'failed')) results.failed++
  }
  if (exitCode !== 0) results.failed ||= 1
  return results
}

/**
 * Returns the closing lines of a run: the slowest files, one line for each cause of skipped tests, the notes and the totals.
 *
 * @param {Results[]} all
 * @param {{ failOnSkip: boolean, slowest: number, notes?: string[] }} options
 */
export function summarize(all, { failOnSkip, slowest, notes = [] }) {
  const lines = all
    .flatMap((results) => results.files)
    .sort((a, b) => b.ms - a.ms)
    .slice(0, slowest)
    .map(({ name, ms }) => `${(ms / 1000).toFixed(1).padStart(7)} s  ${name}`)
  if (lines.length > 0) lines.unshift('Slowest files:')
  const skipped = all.flatMap((results) => results.skipped)
  const causes = skipped.flatMap((missing) =>
    missing.length > 0 ? missing : ['A filter, a failed hook or the test itself caused the skip.'],
  )
  for (const cause of new Set(causes)) lines.push(`${causes.filter((one) => one === cause).length} skipped. ${cause}`)
  const passed = all.reduce((sum, results) => sum + results.passed, 0)
  const failed = all.reduce((sum, results) => sum + results.failed, failOnSkip ? skipped.length : 0)
  if (skipped.length > 0 && failOnSkip) lines.push('ETCDSCOPE_TEST_NO_SKIP is set, so skipped tests count as failed.')
  lines.push(
    ...notes,
    `${passed} passed, ${failed} failed${skipped.length > 0 && !failOnSkip ? `, ${skipped.length} skipped` : ''}`,
  )
  return { lines, failed }
}
