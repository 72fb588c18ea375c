/** What Node.js and Rust print when an allocation fails. */
const failedAllocation =
  /JavaScript heap out of memory|Fatal process out of memory|memory allocation of \d+ bytes failed/
const advice = 'Free some memory or add swap, and run the command again. It repairs the unfinished build.'

/**
 * Words the failure of a step. The kernel sends SIGKILL when memory runs out, but so can a user, so that cause is only
 * likely. `wasCutShort` is false if the step ended by itself, and so could clean up.
 *
 * @param {string} label
 * @param {{ code: number, signal: string | null, output: string }} result
 */
export function stepFailure(label, { code, signal, output }) {
  if (failedAllocation.test(output)) return { message: `${label} ran out of memory. ${advice}`, wasCutShort: true }
  // A shell exits with 137 for a killed child, and Next.js prints the signal that ended its worker.
  if (signal === 'SIGKILL' || code === 137 || /\bSIGKILL\b/.test(output))
    return { message: `${label} was killed, most likely for lack of memory. ${advice}`, wasCutShort: true }
  if (signal !== null) return { message: `${label} was ended by ${signal}.`, wasCutShort: true }
  return { message: `${label} failed (exit code ${code}).`, wasCutShort: false }
}
