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

const idOf = ({ path, text }: TextLine) => `${path}\n${text}`

function without(lines: readonly TextLine[], others: readonly TextLine[]): TextLine[] {
  const counts = new Map<string, number>()
  const add = (line: TextLine, amount: number) => {
    const id = idOf(line)
    const count = (counts.get(id) ?? 0) + amount
    counts.set(id, count)
    return count
  }
  for (const line of others) add(line, 1)
  return lines.filter((line) => add(line, -1) < 0)
}

/** Whether the lines that both texts have are in one order. Among repeated lines, it can err towards false. */
function isInOrder(old: readonly TextLine[], fresh: readonly TextLine[]): boolean {
  const sharedIds = (lines: readonly TextLine[], others: readonly TextLine[]) => {
    const known = new Set(others.map(idOf))
    return lines.flatMap((line) => (line.text !== '' && known.has(idOf(line)) ? idOf(line) : []))
  }
  const from = sharedIds(old, fresh)
  const to = sharedIds(fresh, old)
  // Positive for a line that the old text has more often, and negative for the new text.
  const excess = new Map<string | undefined, number>()
  const add = (id: string | undefined, amount: number) => excess.set(id, (excess.get(id) ?? 0) + amount)
  for (const id of from) add(id, 1)
  for (const id of to) add(id, -1)
  let i = 0
  let j = 0
  while (i < from.length || j < to.length) {
    if (from[i] === to[j]) {
      i++
      j++
    } else if ((excess.get(from[i]) ?? 0) > 0) add(from[i++], -1)
    else if ((excess.get(to[j]) ?? 0) < 0) add(to[j++], 1)
    else return false
  }
  return true
}

interface ChangedLines {
  readonly removed: TextLine[]
  readonly added: TextLine[]
  /** Whether any lines changed their order. It is computed on demand, because searches do not need it. */
  hasMoved(): boolean
  /** Whether `removed` and `added` leave out lines that moved. */
  omitsMoved(): boolean
}

/** Finds the removed and the added lines in linear time. Moved lines are listed only if nothing else changed. */
export function changedLines(before: string, after: string): ChangedLines {
  const [old, fresh] = [readLines(before), readLines(after)]
  const differing = (lines: TextLine[], others: TextLine[]) =>
    lines.filter(({ text, path }, at) => text !== others[at]?.text || path !== others[at]?.path)
  const [from, to] = [differing(old, fresh), differing(fresh, old)]
  const [removed, added] = [without(from, to), without(to, from)]
  const hasMoved = () => !isInOrder(old, fresh)
  return removed.length + added.length > 0
    ? { removed, added, hasMoved, omitsMoved: hasMoved }
    : { removed: from, added: to, hasMoved, omitsMoved: () => false }
}
