export type Mask = (text: string) => string

/** Patterns of identifying text that is not known in advance, such as an address in an error from etcd's log. */
const patterns = {
  url: String.raw`[a-z][a-z0-9+]{1,15}://[^\s"”]*[^\s"”.,;:)]`,
  quoted: '"[^"]*"',
  path: String.raw`(?<![\w/])/[^\s"”]*[^\s"”.,;:)]`,
  address: [
    String.raw`(?<![\w.])\d{1,3}(?:\.\d{1,3}){3}(?::\d+)?`,
    String.raw`\[[0-9a-f]*:[0-9a-f:.%\w]*\](?::\d+)?`,
    // An IPv6 address has "::" or eight groups, which distinguishes it from a time of day.
    String.raw`(?<![\w:])(?:[0-9a-f:]{0,39}::[0-9a-f:]{0,39}[0-9a-f]|(?:[0-9a-f]{1,4}:){7}[0-9a-f]{1,4})`,
    String.raw`(?<![\w.@-])[\w@-]+(?:\.[\w@-]+)*\.[a-z][\w-]+(?::\d+)?`,
    // A host name without a dot is recognized by its port, or by its place in one of Go's DNS and certificate errors.
    String.raw`(?<![\w.:-])[a-z][\w-]*:\d{2,5}(?!\w|:\d)`,
    String.raw`(?<=\blookup )[\w-]+(?=:| on | failed)`,
    String.raw`(?<=certificate is valid for (?:[^\s,]+, ){0,50}(?:not )?|wanted to match )(?!not )[\w-]+`,
  ].join('|'),
  // etcd 3.4 names users in the sentences of its log.
  user: String.raw`(?<=\b(?:(?:to|for|new) user:?|common name) )[^\s"”]*[^\s"”.,;:)]`,
  id: String.raw`\b[0-9a-f]{14,16}\b`,
}

/** The context of a printed command. It takes precedence over a known name, with which it can begin. */
const contextName = String.raw`(?<=--context[ =])(?:'[^']*'|\\'|[^\s'"])+`

/**
 * Returns a function that replaces names and addresses with labels such as `member-2`. The same text always gets the
 * same label, so a reader can still follow one member through the report.
 */
export function createMask(known: Readonly<Record<string, readonly string[]>>): Mask {
  const labels = new Map<string, string>()
  const counts = new Map<string, number>()
  const labelOf = (kind: string, text: string) => {
    if (!labels.has(text)) {
      counts.set(kind, (counts.get(kind) ?? 0) + 1)
      labels.set(text, `${kind}-${counts.get(kind)}`)
    }
    return labels.get(text) ?? kind
  }
  for (const [kind, names] of Object.entries(known)) for (const name of names) if (name !== '') labelOf(kind, name)
  const names = [...labels.keys()].sort((a, b) => b.length - a.length).map((name) => name.replace(/\W/g, '\\$&'))
  // A known name inside a host name, such as "m1" in "m1.example.com", is masked as part of that host name.
  const knownName = names.length === 0 ? '(?!)' : String.raw`(?<![\w.-])(?:${names.join('|')})(?![\w-]|\.\w|(?<=/)\w)`
  const kinds = Object.entries({ context: contextName, name: knownName, ...patterns })
  const expression = new RegExp(kinds.map(([, pattern]) => `(${pattern})`).join('|'), 'gi')
  return (text) =>
    text.replace(expression, (match, ...groups: unknown[]) => {
      const [kind = 'name'] = kinds[groups.findIndex((group) => group !== undefined)] ?? []
      return labelOf(kind, match)
    })
}
