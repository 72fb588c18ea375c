/**
 * Finds Secrets in other values: lists, manifests that controllers distribute (ManifestWork, Work, Object), copies in
 * annotations, and manifest files in ConfigMaps or under plain keys. A certain one is destroyed with its value, a possible
 * one is sealed, and a reference stays readable (ADR 0101).
 */
import { hash } from 'node:crypto'
import { createBoundedCache } from '../../core/boundedCache'
import { stringifyExactJson } from '../../core/json/exactJson'
import { decodeStored } from '../decode/decodedObjectCache'
import { bufferOf, isJsonObject, isKubernetesProtobuf, type JsonObject } from '../decode/decodeObject'
import type { ObjectType } from '../decode/objectType'
import { parseContainer, recogniseValue } from '../decode/recogniseValue'
import { createYamlParser, type YamlParser, yamlDocumentsOf } from '../decode/yamlContainer'
import { isPlaceholder, placeholderOf } from './placeholder'

export type Certainty = 'certain' | 'possible'

/** Other API groups have a kind of this name too, and nothing says what it holds. */
const isCore = (apiVersion: unknown) => typeof apiVersion !== 'string' || !apiVersion.includes('/')

export const isSecretType = (type: { readonly apiVersion?: unknown; readonly kind?: unknown }): boolean =>
  type.kind === 'Secret' && isCore(type.apiVersion)

/** Whether the value itself is a Secret. A reference can have the same type, but has no content. */
export function isSecretValue(value: Uint8Array, type: ObjectType): boolean {
  if (!isSecretType(type)) return false
  const parsed = parseContainer(bufferOf(value).toString())
  return !isJsonObject(parsed) || ['metadata', ...dataFields].some((name) => name in parsed)
}

/** The envelope of a Secret in protobuf, as a field of bytes or a copy of etcd's data has it. */
const envelope = Buffer.from('k8s\0\n\x0c\n\x02v1\x12\x06Secret')
/** Finds the word `data` or `stringData`, even right after an escaped line break. `metadata` does not match. */
const dataWord = /(?:^|[^a-z]|\\[nt])(?:data|stringData)\b/

/** These accept the escapes of a text in a text. Their repetitions are bounded, so they run in linear time. */
const colon = String.raw`\\{0,16}["']?[ \t]{0,16}:`
const kindField = new RegExp(
  String.raw`kind${colon}(?:\s|\\{1,16}[nrt]){0,200}(?:[&!]\S{1,64} )?\\{0,16}["']?Secret(?:List)?\b`,
)
const dataField = new RegExp(`${dataWord.source}${colon}`)

export function embeddedSecretIn(value: Uint8Array, type: ObjectType | null): Certainty | null {
  const bytes = bufferOf(value)
  if (!bytes.includes('Secret')) return null
  if (bytes.includes(envelope)) return 'certain'
  if (isKubernetesProtobuf(bytes)) {
    // Decoding is expensive, so skip values that only have "Secret" in a field name. ConfigMaps are always decoded.
    const mayContain = type?.kind === 'ConfigMap' || kindField.test(bytes.toString('latin1'))
    if (!mayContain && type?.kind !== 'Secret') return null
    return verdictOf(bytes, (parseYaml) => {
      const { object } = decodeStored(bytes)
      return object === null ? 'possible' : strongestOf(findingsIn(object, 0, parseYaml))
    })
  }
  const text = bytes.toString()
  if (!dataWord.test(text) && !kindField.test(text)) return null
  return verdictOf(bytes, (parseYaml) => inText(text, 0, parseYaml))
}

/** Parsing YAML is slow, and every read of a value asks again. The keys are digests, so that no Secret is kept. */
const verdicts = createBoundedCache<string, Certainty | null>(1024 * 1024)

function verdictOf(value: Buffer, find: (parseYaml: YamlParser) => Certainty | null): Certainty | null {
  const id = hash('sha256', value, 'base64')
  const known = verdicts.get(id)
  if (known !== undefined) return known
  const verdict = find(createYamlParser())
  verdicts.set(id, verdict, id.length)
  return verdict
}

/**
 * Replaces the fields and texts that might be a Secret. The result is JSON, as it is after a rule. Returns `whole` if
 * the value has no fields, and null if there is nothing to hide.
 */
export function hidePossibleSecrets(value: Buffer, type: ObjectType | null, key: Uint8Array): Buffer | 'whole' | null {
  if (embeddedSecretIn(value, type) === null) return null
  const recognised = recogniseValue(value)
  if (recognised.encoding !== 'kubernetes' && recognised.encoding !== 'json') return 'whole'
  try {
    const findings = [...findingsIn(recognised.object, 0, createYamlParser())]
    for (const { holder, name } of findings) Reflect.set(holder, name, placeholderOf(Reflect.get(holder, name), key))
    return findings.length === 0 ? 'whole' : Buffer.from(stringifyExactJson(recognised.object))
  } catch (error) {
    // A RangeError means that the value is nested too deeply to be serialized.
    if (error instanceof RangeError) return 'whole'
    throw error
  }
}

/** The field `name` of `holder` is the content of a Secret, or a text that contains one. */
interface Finding {
  readonly holder: object
  readonly name: string
  readonly certainty: Certainty
}

function strongestOf(findings: Iterable<Pick<Finding, 'certainty'>>): Certainty | null {
  let found: Certainty | null = null
  for (const { certainty } of findings) {
    if (certainty === 'certain') return certainty
    found = certainty
  }
  return found
}

/** A loop instead of recursion, because a value can be nested thousands of levels deep. */
function* findingsIn(root: unknown, depth: number, parseYaml: YamlParser): Generator<Finding> {
  // The aliases of YAML can repeat an object, even within itself.
  const objects = new Set([root])
  for (const holder of objects) {
    if (typeof holder !== 'object' || holder === null) continue
    if (isJsonObject(holder)) yield* [...contentOf(holder), ...strayContentOf(holder)]
    for (const [name, part] of Object.entries(holder)) {
      const certainty = typeof part === 'string' ? inText(part, depth + 1, parseYaml) : null
      if (certainty !== null) yield { holder, name, certainty }
      else if (typeof part === 'object') objects.add(part)
    }
  }
}

const dataFields = ['data', 'stringData']
const secretFields = ['apiVersion', 'kind', 'metadata', 'type', 'immutable', ...dataFields]
const publicFields = ['apiVersion', 'kind', 'metadata', 'status']

/** A template has expressions in place of the values. */
const isLiteral = (entry: unknown) =>
  typeof entry === 'number' || (typeof entry === 'string' && !/^$|\{\{|\$[{(]|<%/.test(entry) && !isPlaceholder(entry))

/** The fields of one mapping that have a Secret's values. A reference has none, whatever the rest of its document has. */
function contentOf(holder: JsonObject): Finding[] {
  const { apiVersion, kind, metadata, items } = holder
  // The items of a list have no `kind` by which to recognize them.
  if (kind === 'SecretList' && Array.isArray(items) && items.length > 0)
    return [{ holder, name: 'items', certainty: isCore(apiVersion) ? 'certain' : 'possible' }]
  if (kind !== 'Secret') return []
  const names = Object.keys(holder)
  const isObject = apiVersion !== undefined && metadata !== undefined
  const isManifest = isCore(apiVersion) && (isObject || names.every((name) => secretFields.includes(name)))
  const isContent = (name: string) =>
    isObject && !isCore(apiVersion) ? !publicFields.includes(name) : dataFields.includes(name)
  return names
    .filter((name) => isContent(name) && !isPlaceholder(holder[name]))
    .map((name) => {
      const entries = holder[name]
      const hasValues = isJsonObject(entries) && Object.values(entries).some(isLiteral)
      return { holder, name, certainty: isManifest && hasValues ? 'certain' : 'possible' }
    })
}

/**
 * The values of a Secret in another place than a manifest has them: under the name that Python's client uses, one level
 * too deep, or in a patch of Kustomize, which names its kind beside it.
 */
function strayContentOf(holder: JsonObject): Finding[] {
  const { kind, metadata, spec, template, target, patch } = holder
  const possible = (within: JsonObject, names: readonly string[]) =>
    names
      .filter((name) => name in within && !isPlaceholder(within[name]))
      .map((name): Finding => ({ holder: within, name, certainty: 'possible' }))
  if (kind === 'Secret') {
    const parts = [metadata, spec, template].filter(isJsonObject)
    return [...possible(holder, ['string_data']), ...parts.flatMap((part) => possible(part, dataFields))]
  }
  const isPatch = isJsonObject(target) && target.kind === 'Secret' && typeof patch === 'string'
  return isPatch && dataWord.test(patch) ? possible(holder, ['patch']) : []
}

/** The limit on documents nested in strings, such as a manifest in an annotation. Deeper ones are not parsed. */
const maxDepth = 4

function inText(text: string, depth: number, parseYaml: YamlParser): Certainty | null {
  if (!text.includes('Secret')) return null
  if (depth > maxDepth) return mayBeSecret(text) ? 'possible' : null
  const json = parseContainer(text)
  return strongestOf(json === undefined ? inYaml(text, depth, parseYaml) : findingsIn(json, depth, parseYaml))
}

/** The values of a chart often have a Secret in a comment, as an example. */
function mayBeSecret(text: string): boolean {
  const active = text.replace(/^[ \t]*#.*/gm, '')
  return kindField.test(active) && dataField.test(active)
}

/** A document that does not parse, such as a template or a script, can be anything. */
function* inYaml(text: string, depth: number, parseYaml: YamlParser): Generator<Pick<Finding, 'certainty'>> {
  for (const document of yamlDocumentsOf(text).filter(mayBeSecret)) {
    const parsed = parseYaml(document)
    yield* parsed === undefined ? [{ certainty: 'possible' } as const] : findingsIn(parsed, depth, parseYaml)
  }
}
