/** A private JSON Web Key is certain if one parsed mapping has its type and a private parameter of that type (ADR 0101). */
import { isJsonObject } from '../decode/decodeObject'
import { parseContainer } from '../decode/recogniseValue'
import { createYamlParser, type YamlParser, yamlDocumentsOf } from '../decode/yamlContainer'
import { mentionsWebKey, replacePossibleWebKeys } from './keyForms'

const privateFields = new Map<unknown, readonly string[]>([
  ['RSA', ['d', 'p', 'q', 'dp', 'dq', 'qi']],
  ['EC', ['d']],
  ['OKP', ['d']],
  ['oct', ['k']],
])

/** The limit on documents nested in strings. */
const maxDepth = 4

export function replaceCertainWebKeys(text: string, replace: (secret: string) => string): string {
  let certain: ReadonlySet<string> | undefined
  return replacePossibleWebKeys(text, (secret) => {
    certain ??= new Set(privateParametersIn(text, 0, createYamlParser()))
    return certain.has(secret) ? replace(secret) : secret
  })
}

function* privateParametersIn(text: string, depth: number, parseYaml: YamlParser): Generator<string> {
  if (depth > maxDepth || !mentionsWebKey(text)) return
  // The aliases of YAML can repeat an object, even within itself.
  const parts = new Set(documentsIn(text, parseYaml))
  for (const part of parts) {
    if (typeof part === 'string') yield* privateParametersIn(part, depth + 1, parseYaml)
    if (typeof part !== 'object' || part === null) continue
    for (const inner of Object.values(part)) parts.add(inner)
    const own = isJsonObject(part) ? privateFields.get(part.kty)?.map((name) => part[name]) : undefined
    for (const value of own ?? []) if (typeof value === 'string') yield value.trim()
  }
}

function documentsIn(text: string, parseYaml: YamlParser): unknown[] {
  const json = parseContainer(text)
  if (json !== undefined) return [json]
  // A key has no nested object, so its JSON can also be cut out of a script or of other bytes.
  const objects = text.match(/\{[^{}]*\}/g) ?? []
  return [
    ...objects.filter(mentionsWebKey).map(parseContainer),
    ...yamlDocumentsOf(text).filter(mentionsWebKey).map(parseYaml),
  ]
}
