export interface TextLine {
  readonly text: string
  /** The section, the enclosing names and the line's own name, such as `db.pool`. */
  readonly path: string
  /** Null unless the line has the form `name: value` or `name = value`. */
  readonly value: string | null
}

const section = /^\[\[?([\w.-]{1,80})\]\]?$/
const setting = /^(?:- |export )?([A-Za-z_][\w./-]{0,59})(?::(?= |$)| *=(?=[^=]))(.*)$/
const maxDepth = 16

/** Reads YAML, TOML, INI and properties files line by line. A parser would reject templates and invalid files. */
function readLines(content: string): TextLine[] {
  const parents: { indent: number; path: string }[] = []
  return content.split('\n').map((line) => {
    const text = line.trim()
    if (text === '' || text.startsWith('#')) return { text, path: '', value: null }
    const title = section.exec(text)?.[1]
    // A YAML list can start in the same column as its name.
    const indent = title === undefined ? line.indexOf(text) + (text.startsWith('- ') ? 2 : 0) : -1
    while ((parents.at(-1)?.indent ?? -2) >= indent) parents.pop()
    const [, name = title, value] = setting.exec(text) ?? []
    const parent = parents.at(-1)?.path
    const path = parent && name ? `${parent}.${name}` : (parent ?? name ?? '')
    if (name !== undefined && parents.length < maxDepth) parents.push({ indent, path })
    return { text, path, value: value?.trim() ?? null }
  })
}

function without(lines: readonly TextLine[], others: readonly TextLine[]): TextLine[] {
  const counts = new Map<string, number>()
  const add = ({ path, text }: TextLine, amount: number) => {
    const id = `${path}\n${text}`
    const count = (counts.get(id) ?? 0) + amount
    counts.set(id, count)
    return count
  }
  for (const line of others) add(line, 1)
  return lines.filter((line) => add(line, -1) < 0)
}

/** Finds the removed and the added lines in linear time. Moved lines count only if nothing else changed. */
export function changedLines(before: string, after: string): { removed: TextLine[]; added: TextLine[] } {
  const [old, fresh] = [readLines(before), readLines(after)]
  const differing = (lines: TextLine[], others: TextLine[]) =>
    lines.filter(({ text, path }, at) => text !== others[at]?.text || path !== others[at]?.path)
  const [from, to] = [differing(old, fresh), differing(fresh, old)]
  const [removed, added] = [without(from, to), without(to, from)]
  return removed.length + added.length > 0 ? { removed, added } : { removed: from, added: to }
}
