const variable = String.raw`\$\{[a-zA-Z_][\w:]*\}|\$[a-zA-Z_]\w*|\[\[\w+\]\]`
const quoted = String.raw`"(?:[^"\\]|\\.)*"|'(?:[^'\\]|\\.)*'`
/** Other strings are matched only to skip them, because `$name` in label_replace is a capture group. */
const parts = new RegExp(String.raw`(\b\w+\s*(?:=~|!~|!=|=)\s*(?:${quoted}))\s*,?\s*|${quoted}|(${variable})`, 'g')

/** Replaces the variables in a query from a Grafana dashboard. `notes` has a sentence for each replacement. */
export function withoutGrafanaVariables(text: string, rangeMs: number, stepMs: number) {
  const notes = new Set<string>()
  const expr = text.replace(parts, (whole, matcher: string | undefined, name: string | undefined, at: number) => {
    if (matcher !== undefined && new RegExp(variable).test(matcher)) {
      notes.add(`${matcher} is ignored.`)
      return ''
    }
    if (name === undefined || !(/__(rate_interval|interval|range)/.test(name) || /[[:]/.test(text.charAt(at - 1))))
      return whole
    // Two minutes hold enough samples for a rate at the usual scrape intervals.
    const seconds = Math.round((name.includes('__range') ? rangeMs : Math.max(120_000, stepMs)) / 1000)
    const value = /_ms\b/.test(name) ? `${seconds * 1000}` : /_s\b/.test(name) ? `${seconds}` : `${seconds}s`
    notes.add(`${name} is ${value}.`)
    return value
  })
  return { expr, notes: [...notes] }
}
