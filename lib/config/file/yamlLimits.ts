import { type Document, isAlias, isCollection, isMap, isNode, isPair, isScalar, Lexer, type Node } from 'yaml'

/** Limits that keep the time and memory for one YAML document bounded, whatever it contains. */

/** The parser needs up to 400 bytes per token. A file of 2,000 clusters with TLS and labels has about 200,000. */
const maxTokens = 500_000
const maxDepth = 64
/** Aliases are limited because the YAML library resolves each one with a linear search. */
const maxAliases = 10_000
/** The limit on the number of values after all aliases are expanded. */
const maxValues = 1_000_000

const count = (limit: number) => limit.toLocaleString('en-US')

export interface YamlError {
  readonly offset: number
  readonly reason: string
}

/** Rejects a text with too many tokens. This check needs almost no memory, so it runs before the parser. */
export function lengthError(text: string): YamlError | null {
  let [tokens, offset] = [0, 0]
  for (const token of new Lexer().lex(text)) {
    // Advance only past tokens that are in the text. The lexer also emits its own markers for scalars and documents.
    if (text.startsWith(token, offset)) offset += token.length
    if (++tokens > maxTokens) return { offset, reason: `the file is too long (more than ${count(maxTokens)} tokens)` }
  }
  return null
}

export const tooDeep = `the content is nested more than ${maxDepth} levels deep`

/** The size of a node after its aliases are expanded. */
interface Extent {
  readonly values: number
  readonly depth: number
}

/** Finds what would crash the conversion to plain values or make it slow. It takes linear time. */
export function structureError(document: Document): YamlError | null {
  const anchors = new Map<string, Node>()
  const extents = new Map<Node, Extent>()
  let aliases = 0
  let error: YamlError | null = null

  function reject(node: Node, reason: string): Extent {
    error ??= { offset: node.range?.[0] ?? 0, reason }
    return { values: 0, depth: 0 }
  }

  function measure(node: unknown, level: number): Extent {
    if (!isNode(node) || error !== null) return { values: 1, depth: 0 }
    if (level > maxDepth) return reject(node, tooDeep)
    if (isAlias(node)) {
      const target = anchors.get(node.source)
      if (target === undefined) return reject(node, 'an alias has no anchor. Quote strings that begin with *')
      if (++aliases > maxAliases) return reject(node, `the file has more than ${count(maxAliases)} aliases`)
      const extent = extents.get(target) ?? reject(node, 'an alias refers to a value that contains it')
      return level + extent.depth > maxDepth ? reject(node, tooDeep) : extent
    }
    if (node.anchor !== undefined) anchors.set(node.anchor, node)
    const keys = new Set<unknown>()
    let [values, depth] = [1, 0]
    for (const item of isCollection(node) ? node.items : []) {
      if (isMap(node) && isPair(item) && isScalar(item.key)) {
        if (keys.has(item.key.value)) return reject(item.key, 'duplicate key')
        keys.add(item.key.value)
      }
      for (const child of isPair(item) ? [item.key, item.value] : [item]) {
        const extent = measure(child, level + 1)
        values += extent.values
        depth = Math.max(depth, extent.depth + 1)
      }
    }
    if (values > maxValues) return reject(node, `its aliases expand to more than ${count(maxValues)} values`)
    if (node.anchor !== undefined) extents.set(node, { values, depth })
    return { values, depth }
  }

  measure(document.contents, 0)
  return error
}
