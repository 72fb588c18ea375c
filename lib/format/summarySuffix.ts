/** The end of a sentence about a change. The sentence already has the verb. */
export function summarySuffix(summary: string): string {
  const rest = summary.replace(/^(created|deleted)(, |$)/, '')
  return rest && `: ${rest}`
}
