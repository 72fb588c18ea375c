import { isJsonObject, type JsonObject } from '../../kubernetes/decode/decodeObject'
import { metadataOf } from '../../kubernetes/decode/identity'
import { isBuiltIn } from '../../kubernetes/decode/storagePrefix'
import { fieldsOf, messageOfKind, resolveType, ruleOf } from '../../kubernetes/decode/tables'
import { unwrapOf, wellKnown } from '../../kubernetes/decode/wellKnown'
import { objectIn, textIn } from '../../kubernetes/dependencies/paths'
import { hasPlaceholder } from '../../kubernetes/redact/placeholder'

/**
 * A placeholder is a string, and a typed client rejects a whole list for one field of the wrong type. Each placeholder
 * therefore gets the type of its field. Where that cannot hold a text, an annotation says that the value is not real.
 */

const annotation = 'etcdscope: redacted fields'
/** The only part of a custom resource that every client decodes by type. */
const anyKind = 'k8s.io.apimachinery.pkg.apis.meta.v1.PartialObjectMetadata'

/** By the last part of a type's name. kubectl crashes without some numbers, so they cannot be left out. */
const zeros: Readonly<Record<string, unknown>> = {
  bool: false,
  int32: 0,
  int64: 0,
  double: 0,
  Quantity: '0',
  Duration: '0s',
  Time: null,
  MicroTime: null,
}

const isRedacted = (value: unknown): value is string => typeof value === 'string' && hasPlaceholder(value)

export function withTypedPlaceholders(object: JsonObject): JsonObject {
  const emptied: string[] = []

  function fitFields(within: JsonObject, message: string, path: string): JsonObject {
    let fitted = { ...within }
    for (const [name, field] of Object.entries(fieldsOf(message) ?? {})) {
      const { json = name, inline } = ruleOf(message, name)
      const type = resolveType(message, field.type) ?? field.type
      if (inline) fitted = fitFields(fitted, type, path)
      if (inline || !Object.hasOwn(within, json)) continue
      const value = within[json]
      const at = path ? `${path}.${json}` : json
      if (field.keyType !== undefined) fitted[json] = fitMap(isRedacted(value) ? { redacted: value } : value, type, at)
      else if (field.rule === 'repeated') fitted[json] = fitList(isRedacted(value) ? [value] : value, type, at)
      else fitted[json] = fit(value, type, at)
    }
    return fitted
  }

  const fitList = (list: unknown, type: string, path: string) =>
    Array.isArray(list) ? list.map((one, index) => fit(one, type, `${path}[${index}]`)) : list

  const fitMap = (map: unknown, type: string, path: string) =>
    isJsonObject(map)
      ? Object.fromEntries(Object.entries(map).map(([key, one]) => [key, fit(one, type, `${path}.${key}`)]))
      : map

  function fit(value: unknown, type: string, path: string): unknown {
    if (!isRedacted(value)) return isJsonObject(value) && !wellKnown[type] ? fitFields(value, type, path) : value
    if (type === 'bytes') return Buffer.from(value).toString('base64')
    const zero = zeros[type.slice(type.lastIndexOf('.') + 1)]
    if (type === 'string' || (wellKnown[type] && zero === undefined)) return value
    emptied.push(path)
    if (zero !== undefined) return zero
    return unwrapOf(type)?.({}) ?? (fieldsOf(type)?.name?.type === 'string' ? { name: value } : {})
  }

  const apiVersion = textIn(object, 'apiVersion')
  const [group = ''] = apiVersion.split('/')
  const isTyped = isBuiltIn(group) || group.endsWith('.openshift.io')
  const fitted = fitFields(object, (isTyped && messageOfKind(apiVersion, textIn(object, 'kind'))) || anyKind, '')
  if (emptied.length === 0) return fitted
  const annotations = { ...objectIn(fitted, 'metadata.annotations'), [annotation]: emptied.join(', ') }
  return { ...fitted, metadata: { ...metadataOf(fitted), annotations } }
}
