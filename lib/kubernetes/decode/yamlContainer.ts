import { isCollection, isPair, isScalar, Lexer, parseDocument, visit } from 'yaml'

/** The parser can need a second for this much text, which comes from any client of the cluster. */
const defaultMaxLength = 256 * 1024
/** The library searches all earlier anchors for each alias. */
const maxAliases = 1000

export const yamlDocumentsOf = (text: string): string[] => text.split(/^---(?=\s|$)/m)

/**
 * Parses one YAML mapping or sequence, with strings as its scalars. Returns undefined for anything else, and if a part of
 * the text would be lost, as under a repeated key.
 */
export type YamlParser = (document: string) => unknown

interface YamlOptions {
  readonly maxLength?: number | undefined
  /** Makes the parser exact. It rewrites each scalar, and rejects anchors, tags and merges, whose meaning varies by reader. */
  readonly scalarOf?: (source: string, isPlain: boolean) => string
}

/** Creates the parser for one value. It returns undefined for the documents that exceed their common limit. */
export function createYamlParser({ maxLength = defaultMaxLength, scalarOf }: YamlOptions = {}): YamlParser {
  let left = maxLength
  // An applied object has each of its texts twice.
  const parsed = new Map<string, unknown>()
  return (document) =>
    parsed.getOrInsertComputed(document, () => {
      if (document.length > left) return undefined
      left -= costOf(document)
      return left < 0 ? undefined : parse(document, scalarOf)
    })
}

/** A short document, or one with little but punctuation, costs more than its length suggests. */
function costOf(document: string): number {
  const tokens = new Lexer().lex(document).reduce((count) => count + 1, 0)
  return Math.max(256, document.length, 4 * tokens)
}

function parse(text: string, scalarOf: YamlOptions['scalarOf']): unknown {
  // Each wrong character becomes an Error, whose stack would cost more than the parsing.
  const { stackTraceLimit } = Error
  Error.stackTraceLimit = 0
  try {
    // The library's own check for repeated keys takes quadratic time. Its warnings would print parts of the value.
    const document = parseDocument(text, {
      schema: 'failsafe',
      merge: true,
      uniqueKeys: false,
      prettyErrors: false,
      logLevel: 'error',
    })
    let isComplete = document.errors.length === 0 && isCollection(document.contents)
    let aliases = 0
    visit(document, {
      Alias() {
        isComplete &&= ++aliases <= maxAliases
      },
      Map(_, { items }) {
        // Text that was pasted from a web page can be indented with spaces that YAML takes for a part of the key.
        const names = items.flatMap(({ key }) => (isScalar(key) && !/^\s/.test(String(key.value)) ? [key.value] : []))
        isComplete &&= new Set(names).size === items.length
        return isComplete ? undefined : visit.BREAK
      },
    })
    if (isComplete && scalarOf !== undefined)
      visit(document, (_, node) => {
        if (isPair(node)) isComplete &&= node.value !== null
        else isComplete &&= (isScalar(node) || isCollection(node)) && !node.anchor && !node.tag
        if (!isScalar(node)) return
        isComplete &&= typeof node.value !== 'symbol'
        node.value = scalarOf(node.source ?? '', node.type === 'PLAIN')
      })
    return isComplete ? document.toJS() : undefined
  } catch {
    return undefined // The library throws plain errors for a wrong alias or merge, and overflows the stack for deep nesting.
  } finally {
    Error.stackTraceLimit = stackTraceLimit
  }
}
