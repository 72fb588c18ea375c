/**
 * Parses field paths in these syntaxes:
 * - kubectl JSONPath: `{.spec.password}`, `$.data['db.url']`, `data.tls\.crt`
 * - JSON Pointer: `/spec/password`, with `~1` for a slash
 * - jq and kustomize: `.spec.users[].password`, `spec/password`
 * The only filter selects a list element by name: `env[name=X]` or `env[?(@.name=="X")]`. There is no recursive
 * descent.
 */

/** A path segment: a field name, an index, a wildcard or the name of a list element. */
export type PathStep = string | number | { readonly every: true } | { readonly name: string }

const quoted = String.raw`'((?:[^'\\]|\\.)*)'|"((?:[^"\\]|\\.)*)"`
const step = new RegExp(
  String.raw`[./]?(?:\[(?:(\d{1,9})|${quoted}|\*?)\]\??|(\*)|${quoted}|((?:[^./[\]{}()'"*\s\\]|\\.)+))`,
  'y',
)
const byName = /\.?\[(?:name=['"]?([^\]'"]+)['"]?|\?\(@\.name ?== ?['"]([^'"]+)['"]\))\]/y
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
    byName.lastIndex = step.lastIndex
    const element = byName.exec(path)
    if (element !== null) {
      steps.push({ name: element[1] ?? element[2] ?? '' })
      step.lastIndex = byName.lastIndex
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

const unescapeName = (name: string): string => name.replace(/\\(.)/g, '$1')

/** Formats a path, such as `spec.users[*].password` or `data['db.url']`. */
export function pathText(steps: readonly PathStep[]): string {
  const text = steps.map((each) => {
    if (typeof each === 'object') return 'name' in each ? `[name=${each.name}]` : '[*]'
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
