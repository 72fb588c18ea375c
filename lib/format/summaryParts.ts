export interface SummaryPart {
  readonly text: string
  /** True if the text is the new value of a field. */
  readonly strong: boolean
}

/** Splits a change summary such as "replicas 4 → 6, image …" so that the new values can be emphasized. */
export function summaryParts(summary: string): readonly SummaryPart[] {
  const parts: SummaryPart[] = []
  let offset = 0
  for (const match of summary.matchAll(/→ ([^,]+)/g)) {
    const start = match.index + 2
    parts.push({ text: summary.slice(offset, start), strong: false }, { text: match[1] ?? '', strong: true })
    offset = start + (match[1]?.length ?? 0)
  }
  if (offset < summary.length) parts.push({ text: summary.slice(offset), strong: false })
  return parts
}
