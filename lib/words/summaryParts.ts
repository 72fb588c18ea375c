export interface SummaryPart {
  readonly text: string
  /** True if the text is the new value of a field. */
  readonly strong: boolean
}

/** Splits a change summary such as "replicas 4 → 6, image …" so that the new values can be emphasized. */
export function summaryParts(summary: string): readonly SummaryPart[] {
  const parts: SummaryPart[] = []
  let at = 0
  for (const match of summary.matchAll(/→ ([^,]+)/g)) {
    const start = match.index + 2
    parts.push({ text: summary.slice(at, start), strong: false }, { text: match[1] ?? '', strong: true })
    at = start + (match[1]?.length ?? 0)
  }
  if (at < summary.length) parts.push({ text: summary.slice(at), strong: false })
  return parts
}
