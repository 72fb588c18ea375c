import { bufferOf, isKubernetesProtobuf, kindOfValue } from './decodeObject'
import { isKubernetesJson, parseContainer } from './recogniseValue'

export interface ObjectType {
  readonly apiVersion: string
  readonly kind: string
}

/** As the apiserver and kubectl begin an object; a compact form has no blanks. */
const beginning =
  /^\s*\{\s*(?:"apiVersion"\s*:\s*"([^"\\]*)"\s*,\s*"kind"\s*:\s*"([^"\\]*)"|"kind"\s*:\s*"([^"\\]*)"\s*,\s*"apiVersion"\s*:\s*"([^"\\]*)")/
const beginningBytes = 512

/**
 * What a value says that it is, whatever its key; null when it is no object of Kubernetes. Nearly always told by its
 * first bytes: this runs for every change.
 */
export function objectTypeOf(value: Uint8Array): ObjectType | null {
  if (isKubernetesProtobuf(value)) return kindOfValue(value)
  const first = value[0]
  // An opening brace, or a blank that may stand before one.
  if (first !== 0x7b && first !== 0x20 && first !== 0x0a && first !== 0x0d && first !== 0x09) return null
  const bytes = bufferOf(value)
  const [, apiVersion, kind, kindFirst, apiVersionSecond] =
    beginning.exec(bytes.toString('latin1', 0, beginningBytes)) ?? []
  if (kind !== undefined) return { apiVersion: apiVersion ?? '', kind }
  if (kindFirst !== undefined) return { apiVersion: apiVersionSecond ?? '', kind: kindFirst }
  if (!bytes.includes('"kind"') || !bytes.includes('"apiVersion"')) return null
  const object = parseContainer(bytes.toString('utf8'))
  return isKubernetesJson(object) ? { apiVersion: String(object.apiVersion), kind: String(object.kind) } : null
}
