import type { LabelMatcher } from '../contract'
import { metricKind } from './exposedMetrics'
import { accepts, matcherOf } from './selectors'
import { childNamed, PositionedError, parsePromql, type Syntax } from './syntax'

/** Adapts the text of an imported expression: it maps label matchers, and expands recording rules. */

export interface Recording {
  readonly expr: string
  readonly labels: Readonly<Record<string, string>>
}

export interface Rewriting {
  /** Replacements by `matcherText` or by label name. */
  readonly matchers: ReadonlyMap<string, string>
  readonly recordings: ReadonlyMap<string, readonly Recording[]>
  /** Receives the names of the recording rules that were expanded. */
  readonly used: Set<string>
  /** The characters that expansion has processed so far. Nested recording rules can grow exponentially. */
  work: number
}

export const matcherText = ({ name, op, value }: LabelMatcher) => name + op + JSON.stringify(value)

const maxDepth = 8
const maxLength = 10_000
const maxWork = 500_000
const workPerRecording = 100
/** With these, filtering the inputs of an expression differs from filtering its result. */
const mixesLabels = /\b(label_replace|label_join|topk|bottomk|scalar|vector|absent\w*|on|ignoring)\b/i

/** `inherited` is added to every selector. Throws a `PositionedError`. */
export function rewritePromql(
  text: string,
  how: Rewriting,
  inherited: readonly LabelMatcher[] = [],
  depth = 0,
): string {
  let [result, at] = ['', 0]
  const replace = (from: number, length: number, replacement: string) => {
    result += text.slice(at, from) + replacement
    at = from + length
    if (result.length > maxLength) throw tooLong({ from })
  }
  function visit(node: Syntax, parent?: Syntax): void {
    for (const child of node.children) visit(child, node)
    if (node.name !== 'VectorSelector') return
    const name = childNamed(node, 'Identifier')?.text ?? ''
    const where = [...(childNamed(node, 'LabelMatchers')?.children ?? []).map(matcherOf), ...inherited]
    if (how.recordings.has(name) && metricKind(name) === undefined) {
      replace(node.from, node.text.length, expand(node, name, where, how, depth))
      // A range of recorded samples becomes a subquery.
      if (parent?.name === 'MatrixSelector') replace(parent.from + parent.text.length - 1, 0, ':')
      return
    }
    const mapped = where.map((one) => how.matchers.get(matcherText(one)) ?? how.matchers.get(one.name))
    if (inherited.length === 0 && mapped.every((one) => one === undefined)) return
    const list = where.flatMap((one, index) => (mapped[index] ?? matcherText(one)) || []).join(', ')
    replace(node.from, node.text.length, list === '' ? name : `${name}{${list}}`)
  }
  visit(parsePromql(text))
  return result + text.slice(at)
}

const tooLong = (node: { from: number }) =>
  new PositionedError(node, 'the recording rules are circular, or too long to expand')

function expand(node: Syntax, name: string, where: readonly LabelMatcher[], how: Rewriting, depth: number): string {
  how.used.add(name)
  let result = ''
  for (const { expr, labels } of how.recordings.get(name) ?? []) {
    how.work += workPerRecording + expr.length + JSON.stringify([where, labels]).length
    if (depth >= maxDepth || how.work > maxWork) throw tooLong(node)
    const inner = where.filter((one) => !Object.hasOwn(labels, one.name))
    if (!where.every((one) => inner.includes(one) || accepts(one, labels[one.name] ?? ''))) continue
    if (inner.length > 0 && mixesLabels.test(expr))
      throw new PositionedError(node, `the recording rule ${name} cannot be expanded with label matchers`)
    const labelled = Object.entries(labels).reduce(
      (of, [label, value]) =>
        `label_replace(${of}, ${JSON.stringify(label)}, ${JSON.stringify(value.split('$').join('$$'))}, "", "")`,
      // The line break ends a comment.
      rewritePromql(expr.trim(), how, inner, depth + 1) + (expr.includes('#') ? '\n' : ''),
    )
    result += (result === '' ? '' : ' or ') + labelled
  }
  if (result === '') throw new PositionedError(node, `no recording rule gives ${name} these labels`)
  return `(${result})`
}
