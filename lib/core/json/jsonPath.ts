/**
 * Parses field paths in these syntaxes:
 * - kubectl JSONPath: `{.spec.password}`, `$.data['db.url']`, `data.tls\.crt`
 * - JSON Pointer: `/spec/password`, with `~1` for a slash
 * - jq and kustomize: `.spec.users[].password`, `spec/password`
 * The only filter selects a list element by a field: `env[name=X]` or `conditions[?(@.type=="Ready")]`. `[order]` is the
 * order of a list. There is no recursive descent.
 */

/** Selects the list element that has `name` in the field `by`, which defaults to `name`. Commas separate several fields. */
export interface ElementSelector {
  readonly name: string
  readonly by?: string
}

/** A path segment: a field name, an index, a wildcard, a list element or the order of a list. */
export type PathStep = string | number | { readonly every: true } | ElementSelector | { readonly order: true }

const quoted = String.raw`'((?:[^'\\]|\\.)*)'|"((?:[^"\\]|\\.)*)"`
const step = new RegExp(
  String.raw`[./]?(?:\[(?:(\d{1,9})|${quoted}|\*?)\]\??|(\*)|${quoted}|((?:[^./[\]{}()'"*\s\\]|\\.)+))`,
  'y',
)
const byName = /\.?\[(?:name=['"]?([^\]'"]+)['"]?|\?\(@\.name ?== ?['"]([^'"]+)['"]\))\]/y
const filter = new RegExp(String.raw`\.?\[\?\(@\.(\w+) ?== ?(?:${quoted}|(\d+))\)\]`, 'y')
/** Diffs print a value without quotes, unless it could be taken for the end of the segment. */
const byField = new RegExp(String.raw`\.?\[(?:order|(\w+(?:,\w+)*)=(?:${quoted}|(.*?)))\](?=[.[/]|$)`, 'ys')
const maxSteps = 32

/** Returns null if the text is not a path in a supported syntax. */
export function parseJsonPath(text: string): readonly PathStep[] | null {
  const path = withoutBraces(unquoted(text)).replace(/^[$#]/, '')
  // The `~1` escape applies only to paths that are separated by slashes.
  const isPointer = path.includes('/') && !path.startsWith('.')
  const end = path.length > 1 && path.endsWith('/') ? path.length - 1 : path.length
  const steps: PathStep[] = []
  step.lastIndex = 0
  while (step.lastIndex < end) {
    const element = elementAt(path, step.lastIndex)
    if (element !== null) {
      steps.push(element.step)
      step.lastIndex += element.length
      continue
    }
    const match = step.exec(path)
    if (match === null || steps.length >= maxSteps) return null
    const [, index, single, double, , single2, double2, bare] = match
    const name = single ?? double ?? single2 ?? double2
    if (index !== undefined) steps.push(Number(index))
    else if (name !== undefined) steps.push(name.replace(/\\(.)/g, '$1'))
    // In JSON Pointer, "-" is the position after the last list element. It is treated as a wildcard.
    else if (bare === undefined || (isPointer && bare === '-')) steps.push({ every: true })
    else steps.push(isPointer ? unescapeName(bare).replaceAll('~1', '/').replaceAll('~0', '~') : unescapeName(bare))
  }
  return steps.length === 0 ? null : steps
}

function elementAt(path: string, at: number): { step: PathStep; length: number } | null {
  for (const pattern of [byField, filter, byName]) {
    pattern.lastIndex = at
    const [text, ...groups] = pattern.exec(path) ?? []
    if (text === undefined) continue
    const [by, single, double, bare] = pattern === byName ? ['name', undefined, undefined, groups.join('')] : groups
    const name = bare ?? unescapeName(single ?? double ?? '')
    return { step: by === undefined ? { order: true } : by === 'name' ? { name } : { name, by }, length: text.length }
  }
  return null
}

const unescapeName = (name: string): string => name.replace(/\\(.)/g, '$1')

/** Formats a path, such as `spec.users[*].password` or `data['db.url']`. */
export function pathText(steps: readonly PathStep[]): string {
  const text = steps.map((each) => {
    if (typeof each === 'object')
      return 'name' in each ? `[${each.by ?? 'name'}=${each.name}]` : 'order' in each ? '[order]' : '[*]'
    if (typeof each === 'number') return `[${each}]`
    return /^[\w-]+$/.test(each) ? `.${each}` : `['${each.replace(/['\\]/g, String.raw`\$&`)}']`
  })
  return text.join('').replace(/^\./, '')
}

/** Removes surrounding whitespace, and quotes that were meant for a shell or for YAML. */
export function unquoted(text: string): string {
  const bare = text.trim()
  const inner = /^(['"`])((?:(?!\1).)*)\1$/s.exec(bare)?.[2] ?? /^[“”„‘’‚«]([^“”„‘’‚«»]*)[“”‘’»]$/s.exec(bare)?.[1]
  return inner === undefined || inner === '' ? bare : inner.trim()
}

function withoutBraces(text: string): string {
  return text.startsWith('{') && text.endsWith('}') ? text.slice(1, -1).trim() : text
}
