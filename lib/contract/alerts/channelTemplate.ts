/** The placeholders of a channel template, in addition to `labels.NAME`. */
export const channelPlaceholders = [
  'value',
  'threshold',
  'cluster',
  'rule',
  'severity',
  'status',
  'summary',
  'health',
  'surroundings',
  'count',
  'startsAt',
  'endsAt',
  'times',
  'author',
  'url',
  'runbookUrl',
] as const

const bodyPlaceholders = ['title', 'text', ...channelPlaceholders]
const known = new RegExp(`^\\{\\{\\s*\\$?(${bodyPlaceholders.join('|')}|labels\\.[A-Za-z_]\\w*)\\s*\\}\\}$`)

/** Says what a webhook's own body should be instead, or returns null if it is valid. */
export function jsonBodyProblem(body: string): string | null {
  const expected = 'a JSON object or array with every placeholder inside quotes, such as {"text": "{{ text }}"}'
  try {
    const parsed: unknown = JSON.parse(body)
    if (typeof parsed !== 'object' || parsed === null) return expected
  } catch {
    return expected
  }
  // YAML reads a placeholder without quotes as a mapping whose key is another mapping.
  if (/\{"\{[^"]*\}":null\}/.test(body)) return expected
  const unknown = body.match(/\{\{[^{}]*\}\}/g)?.find((placeholder) => !known.test(placeholder))
  return unknown === undefined
    ? null
    : `a known placeholder instead of ${unknown}. Use one of: labels.NAME, ${bodyPlaceholders.join(', ')}`
}
