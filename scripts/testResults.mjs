/**
 * @typedef {{ file: string, missing: string[] }} Skipped `missing` has one message for each missing program.
 * @typedef {{ passed: number, failed: number, skipped: Skipped[] }} Results
 * @typedef {{ status: string, meta?: Record<string, string> }} ReportedTest
 * @typedef {{ name: string, status: string, assertionResults: ReportedTest[] }} ReportedFile
 */

/**
 * Counts the files of Vitest's JSON report. A failure outside any test, as in an import or a hook, counts too.
 *
 * @param {ReportedFile[]} files
 * @param {number} exitCode
 * @returns {Results}
 */
export function countResults(files, exitCode) {
  /** @type {Results} */
  const results = { passed: 0, failed: 0, skipped: [] }
  for (const { name: file, status: fileStatus, assertionResults: tests } of files) {
    for (const { status, meta = {} } of tests) {
      // tests/support/requirements.ts sets these entries.
      const missing = Object.entries(meta).flatMap(([key, message]) => (key.startsWith('missing ') ? [message] : []))
      if (status === 'passed' || status === 'failed') results[status]++
      else results.skipped.push({ file, missing })
    }
    if (fileStatus === 'failed' && !tests.some(({ status }) => status === 'failed')) results.failed++
  }
  if (exitCode !== 0) results.failed ||= 1
  return results
}

/**
 * Lists the skipped tests by cause. The last line has the totals.
 *
 * @param {Results[]} all
 * @param {{ failOnSkip: boolean }} options
 */
export function summarize(all, { failOnSkip }) {
  const skipped = all.flatMap((results) => results.skipped)
  /** @type {Map<string, string[]>} */
  const filesByCause = new Map()
  for (const { file, missing } of skipped) {
    const causes = missing.length > 0 ? missing : ['A filter, a failed hook or the test itself caused the skip.']
    for (const cause of causes) filesByCause.set(cause, [...(filesByCause.get(cause) ?? []), file])
  }
  const lines = [...filesByCause].flatMap(([cause, files]) => {
    const names = new Set(files.map((file) => file.replace(/^.*\/tests\/|\.test\.tsx?$/g, '')))
    return [`${files.length} skipped. ${cause}`, `    ${[...names].sort().join(', ')}`]
  })
  const passed = all.reduce((sum, results) => sum + results.passed, 0)
  const failed = all.reduce((sum, results) => sum + results.failed, failOnSkip ? skipped.length : 0)
  if (skipped.length > 0 && failOnSkip) lines.push('ETCDSCOPE_TEST_NO_SKIP is set, so skipped tests count as failed.')
  lines.push(
    `${passed} passed, ${failed} failed${skipped.length > 0 && !failOnSkip ? `, ${skipped.length} skipped` : ''}`,
  )
  return { lines, failed }
}
