import { otherMemberLabels } from './exposedMetrics'
import { PositionedError, stringOf } from './syntax'
import { type TemplateValue, templateFunctions, templateText } from './templateFunctions'

/**
 * The part of Go's template language that alert annotations use: `$value`, `$labels` and pipelines of formatting
 * functions. Control structures and queries are rejected.
 */

export interface TemplateData {
  readonly value: number
  readonly labels: Readonly<Record<string, string>>
  /** The cluster's labels. `$labels.x` falls back to them if the series has no label `x`. */
  readonly externalLabels: Readonly<Record<string, string>>
  /** Returns the text of one of etcdscope's own placeholders. */
  placeholder(name: string): string
}

type Term = (data: TemplateData) => TemplateValue
interface Token {
  readonly from: number
  readonly text: string
}

const action = /\{\{(-\s)?((?:"(?:[^"\\]|\\.)*"|`[^`]*`|[^"`])*?)(\s-)?\}\}/sy
const token = /"(?:[^"\\]|\\.)*"|`[^`]*`|[()|]|[^\s()|]+/gs
const maxNesting = 20

/** Throws a `PositionedError` if the template is invalid. `placeholders` names etcdscope's extra variables. */
export function compileTemplate(text: string, placeholders: readonly string[]): (data: TemplateData) => string {
  const parts: (string | Term)[] = []
  let at = 0
  for (let from = text.indexOf('{{'); from >= 0; from = text.indexOf('{{', at)) {
    action.lastIndex = from
    const match = action.exec(text)
    if (match === null) throw new PositionedError({ from }, 'the {{ is not closed')
    const [whole, trimBefore = '', body = '', trimAfter] = match
    parts.push(trimBefore === '' ? text.slice(at, from) : text.slice(at, from).trimEnd())
    at = from + whole.length
    if (trimAfter !== undefined) at = text.length - text.slice(at).trimStart().length
    if (/^\/\*.*\*\/$/s.test(body)) continue
    const start = from + 2 + trimBefore.length
    const tokens = [...body.matchAll(token)].map((one) => ({ from: start + one.index, text: one[0] }))
    parts.push(pipeline(tokens, { from, placeholders, depth: 0 }))
    if (tokens[0] !== undefined) throw new PositionedError(tokens[0], 'the parenthesis is not opened')
  }
  parts.push(text.slice(at))
  return (data) => parts.map((part) => (typeof part === 'string' ? part : templateText(part(data)))).join('')
}

interface Context {
  readonly from: number
  readonly placeholders: readonly string[]
  readonly depth: number
}

/** Consumes tokens up to a closing parenthesis. The result of each command is the last argument of the next. */
function pipeline(tokens: Token[], context: Context): Term {
  let result = command(tokens, null, context)
  while (tokens[0]?.text === '|') {
    tokens.shift()
    result = command(tokens, result, context)
  }
  return result
}

function command(tokens: Token[], piped: Term | null, context: Context): Term {
  const first = tokens.shift()
  if (first === undefined) throw new PositionedError(context, 'a value is missing')
  const called = templateFunctions.get(first.text)
  const args = called === undefined ? [term(first, tokens, context)] : []
  for (let next = tokens[0]; next !== undefined && next.text !== '|' && next.text !== ')'; next = tokens[0]) {
    tokens.shift()
    args.push(term(next, tokens, context))
  }
  if (piped !== null) args.push(piped)
  if (called === undefined) {
    if (args[0] !== undefined && args.length === 1) return args[0]
    throw new PositionedError(first, `${first.text} is not a function`)
  }
  const fault = called.check(args.length, args[0] && constants.get(args[0]))
  if (fault !== null) throw new PositionedError(first, `${first.text} ${fault}`)
  return (data) => called.run(args.map((one) => one(data)))
}

/** Maps string literals to their values, so that formats and regular expressions can be validated at compile time. */
const constants = new WeakMap<Term, string>()

function term(first: Token, tokens: Token[], context: Context): Term {
  const { text } = first
  if (text === '(') {
    if (context.depth >= maxNesting) throw new PositionedError(first, 'the template is nested too deeply')
    const inner = pipeline(tokens, { ...context, depth: context.depth + 1 })
    if (tokens.shift()?.text !== ')') throw new PositionedError(first, 'the parenthesis is not closed')
    return inner
  }
  if (/^["`]/.test(text)) {
    const value = stringOf(first)
    const literal = () => value
    constants.set(literal, value)
    return literal
  }
  if (/^-?\d+(\.\d+)?$/.test(text)) return () => Number(text)
  if (text === '$value' || text === '.Value') return ({ value }) => value
  if (context.placeholders.includes(text)) return (data) => data.placeholder(text)
  const [, source, label] = /^(\$?labels|\.Labels|\$externalLabels|\.ExternalLabels)(?:\.(\w+))?$/.exec(text) ?? []
  if (source === undefined) throw new PositionedError(first, `${text.slice(0, 40)} is not supported in a template`)
  if (label === undefined) return (data) => (/external/i.test(source) ? data.externalLabels : data.labels)
  return ({ labels, externalLabels }) => {
    const found = Object.hasOwn(labels, label) && !/external/i.test(source) ? labels : externalLabels
    if (Object.hasOwn(found, label)) return found[label] ?? ''
    return otherMemberLabels.test(label) ? (labels.member ?? labels.instance ?? '') : ''
  }
}
