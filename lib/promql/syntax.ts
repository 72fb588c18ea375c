import type { SyntaxNode } from '@lezer/common'
import { parser } from '@prometheus-io/lezer-promql'
import { readDuration } from '../core/parse/quantity'

/** Parses PromQL into a plain tree, and reads its literals. Node names are those of the lezer-promql grammar. */

export interface Syntax {
  readonly name: string
  /** The offset in the expression. */
  readonly from: number
  readonly text: string
  readonly children: readonly Syntax[]
}

/** Thrown for an invalid or unsupported expression or template. The message omits the position: `within` adds it. */
export class PositionedError extends Error {
  readonly offset: number

  constructor({ from }: { readonly from: number }, reason: string) {
    super(reason)
    this.offset = from
  }

  /** Returns the message with the line and column in `text`. */
  within(text: string): string {
    const before = text.slice(0, this.offset)
    return `at ${before.split('\n').length}:${this.offset - before.lastIndexOf('\n')}, ${this.message}`
  }
}

/** Bounds the recursion of the translator and the evaluator. */
const maxDepth = 100

export function parsePromql(text: string): Syntax {
  const tree = parser.parse(text)
  tree.iterate({
    enter({ type, from }) {
      if (type.isError) throw syntaxError(text, from)
    },
  })
  return childOf(plain(tree.topNode, text, 0), 0)
}

function syntaxError(text: string, from: number): PositionedError {
  const rest = text.slice(from).trimStart()
  const name = /[\w:]+(?=\s*$)/.exec(text.slice(Math.max(0, from - 200), from))?.[0]
  if (rest.startsWith('(') && name !== undefined) {
    return new PositionedError({ from: text.lastIndexOf(name, from) }, `${name} is not a known function`)
  }
  if (rest === '') return new PositionedError({ from: text.trimEnd().length }, 'the expression is incomplete')
  const token = /^(\w{1,40}|.)/su.exec(rest)?.[0]
  return new PositionedError({ from: text.length - rest.length }, `${JSON.stringify(token)} is not expected here`)
}

function plain(node: SyntaxNode, source: string, depth: number): Syntax {
  if (depth > maxDepth) throw new PositionedError(node, 'the expression is nested too deeply')
  const children: Syntax[] = []
  for (let child = node.firstChild; child !== null; child = child.nextSibling) {
    if (child.name !== 'LineComment') children.push(plain(child, source, depth + 1))
  }
  return withPrometheusPrecedence({
    name: node.name,
    from: node.from,
    text: source.slice(node.from, node.to),
    children,
  })
}

const postfixes = ['OffsetExpr', 'MatrixSelector', 'SubqueryExpr']

/** The grammar reads `a + b offset 5m` as `(a + b) offset 5m`, and `-2 ^ 2` as `(-2) ^ 2`. Prometheus does not. */
function withPrometheusPrecedence(node: Syntax): Syntax {
  const [first, ...rest] = node.children
  if (first === undefined) return node
  if (postfixes.includes(node.name) && (first.name === 'BinaryExpr' || first.name === 'UnaryExpr')) {
    const operand = childOf(first, -1)
    const text = node.text.slice(operand.from - node.from)
    const bound = withPrometheusPrecedence({ ...node, from: operand.from, text, children: [operand, ...rest] })
    return { ...first, text: node.text, children: [...first.children.slice(0, -1), bound] }
  }
  if (rest[0]?.name === 'Pow' && first.name === 'NumberDurationLiteral' && first.text.startsWith('-')) {
    const power = { ...node, children: [{ ...first, text: first.text.slice(1) }, ...rest] }
    return { ...node, name: 'UnaryExpr', children: [{ ...first, name: 'UnaryOp', text: '-' }, power] }
  }
  return node
}

/** Returns a child that the grammar guarantees. A negative index counts from the end. */
export function childOf(node: Syntax, index: number): Syntax {
  const child = node.children.at(index)
  if (child === undefined) throw new PositionedError(node, 'the expression is incomplete')
  return child
}

export const childNamed = (node: Syntax | undefined, name: string) => node?.children.find((one) => one.name === name)

export const withoutParentheses = (node: Syntax): Syntax =>
  node.name === 'ParenExpr' ? withoutParentheses(childOf(node, 0)) : node

/** Reads a number. A duration is a number of seconds. */
export function numberOf(node: Syntax): number {
  const [, sign, digits = ''] = /^([+-]?)\s*(.*)$/s.exec(node.text.replaceAll('_', '')) ?? []
  const duration = readDuration(digits)
  const plainNumber = /^inf$/i.test(digits) ? Number.POSITIVE_INFINITY : Number(digits)
  const value = 'value' in duration ? duration.value / 1000 : plainNumber
  if (Number.isNaN(value) && !/^nan$/i.test(digits)) {
    throw new PositionedError(node, 'a number or a single duration such as 5m is expected')
  }
  return sign === '-' ? -value : value
}

const escapes: Readonly<Record<string, string>> = {
  a: '\x07',
  b: '\b',
  f: '\f',
  n: '\n',
  r: '\r',
  t: '\t',
  v: '\v',
  '\\': '\\',
  '"': '"',
  "'": "'",
}

/** Reads a string literal in Go's syntax, which templates use too. */
export function stringOf(node: Pick<Syntax, 'from' | 'text'>): string {
  if (!/^(?:"(?:[^"\\]|\\.)*"|'(?:[^'\\]|\\.)*'|`[^`]*`)$/s.test(node.text)) {
    throw new PositionedError(node, /^["'`]/.test(node.text) ? 'the string is not closed' : 'a string is expected')
  }
  const content = node.text.slice(1, -1)
  if (node.text.startsWith('`')) return content
  return content.replace(/\\(x[0-7][\da-fA-F]|u[\da-fA-F]{4}|.)/gs, (_match, code: string, offset: number) => {
    const character = code.length > 1 ? String.fromCharCode(Number.parseInt(code.slice(1), 16)) : escapes[code]
    if (character !== undefined) return character
    throw new PositionedError({ from: node.from + 1 + offset }, `\\${code} is not a valid escape. Write \\\\${code}`)
  })
}
