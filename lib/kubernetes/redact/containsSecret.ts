/**
 * Detects Secrets embedded in other values: lists, manifests that controllers distribute (ManifestWork, Work, Object),
 * copies in annotations, and manifest files in ConfigMaps or under plain keys. A reference to a Secret does not match,
 * because it has neither data nor metadata.
 */
import { decodeStored } from '../decode/decodedObjectCache'
import { bufferOf, isJsonObject, isKubernetesProtobuf, type JsonObject } from '../decode/decodeObject'
import type { ObjectType } from '../decode/objectType'
import { parseContainer } from '../decode/recogniseValue'

export function containsSecret(value: Uint8Array, type: ObjectType | null): boolean {
  const bytes = bufferOf(value)
  if (!bytes.includes('Secret')) return false
  if (isKubernetesProtobuf(bytes)) {
    if (bytes.includes('k8s\0', 4) && bytes.includes('\x12\x06Secret')) return true
    // Decoding is expensive, so skip values that only have "Secret" in a field name. ConfigMaps are always decoded.
    const mayContain = type?.kind === 'ConfigMap' || /kind\W{1,8}Secret/.test(bytes.toString('latin1'))
    if (!mayContain) return false
    const { object } = decodeStored(bytes)
    return object === null || isOrContainsSecret(object)
  }
  const text = bytes.toString('utf8')
  return mayHaveData.test(text) && textContainsSecret(text, 0)
}

/** Finds the word `data` or `stringData`, even right after an escaped line break. `metadata` does not match. */
const mayHaveData = /(?:^|[^a-z]|\\[nt])(?:data|stringData)\b/

/** The indentation pattern excludes line breaks. Otherwise matching many empty lines would take quadratic time. */
const yamlField = (name: string) => String.raw`^(?:[^\S\n\r\u2028\u2029]|-)*["']?${name}["']?\s*:`
const yamlKind = new RegExp(String.raw`${yamlField('kind')}\s*["']?Secret(?:List)?["']?\s*(?:#.*)?$`, 'm')
const yamlData = new RegExp(yamlField('(?:data|stringData)'), 'm')
/** The limit on documents nested in strings, such as a manifest in an annotation. Deeper ones are not checked. */
const maxDepth = 4

function textContainsSecret(text: string, depth: number): boolean {
  if (depth > maxDepth || !text.includes('Secret')) return false
  const parsed = parseContainer(text)
  return parsed === undefined ? yamlKind.test(text) && yamlData.test(text) : isOrContainsSecret(parsed, depth + 1)
}

/** A loop instead of recursion, because a value can be nested thousands of levels deep. */
function isOrContainsSecret(root: unknown, depth = 0): boolean {
  const pending = [root]
  while (pending.length > 0) {
    const part = pending.pop()
    if (typeof part === 'string' ? textContainsSecret(part, depth) : isJsonObject(part) && isSecret(part)) return true
    if (typeof part === 'object' && part !== null) for (const inner of Object.values(part)) pending.push(inner)
  }
  return false
}

/** Any non-empty SecretList counts, because its items have no `kind` by which to recognize them. */
function isSecret({ kind, metadata, data, stringData, items }: JsonObject): boolean {
  if (kind === 'SecretList') return Array.isArray(items) && items.length > 0
  return kind === 'Secret' && [metadata, data, stringData].some(isJsonObject)
}
