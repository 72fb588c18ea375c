import { cborAsJson, isCbor } from './cbor'
import { bufferOf, isKubernetesProtobuf, kindOfValue } from './decodeObject'
import { isKubernetesJson, parseContainer } from './recogniseValue'

export interface ObjectType {
  readonly apiVersion: string
  readonly kind: string
}

/** Matches the start of an object as the API server and kubectl write it, with or without whitespace. */
const typeHeader =
  /^\s*\{\s*(?:"apiVersion"\s*:\s*"([^"\\]*)"\s*,\s*"kind"\s*:\s*"([^"\\]*)"|"kind"\s*:\s*"([^"\\]*)"\s*,\s*"apiVersion"\s*:\s*"([^"\\]*)")/
const maxHeaderBytes = 512

/**
 * Returns the apiVersion and kind that a value declares, regardless of its key. Returns null if it is not a Kubernetes
 * object. This runs for every change, so it reads only the first bytes where possible.
 */
export function objectTypeOf(value: Uint8Array): ObjectType | null {
  if (isKubernetesProtobuf(value)) return kindOfValue(value)
  if (isCbor(value)) return objectTypeOf(cborAsJson(value) ?? Buffer.alloc(0))
  const first = value[0]
  // A JSON object starts with an opening brace or whitespace.
  if (first !== 0x7b && first !== 0x20 && first !== 0x0a && first !== 0x0d && first !== 0x09) return null
  const bytes = bufferOf(value)
  const [, apiVersion, kind, kindFirst, apiVersionSecond] =
    typeHeader.exec(bytes.toString('latin1', 0, maxHeaderBytes)) ?? []
  if (kind !== undefined) return { apiVersion: apiVersion ?? '', kind }
  if (kindFirst !== undefined) return { apiVersion: apiVersionSecond ?? '', kind: kindFirst }
  if (!bytes.includes('"kind"') || !bytes.includes('"apiVersion"')) return null
  const object = parseContainer(bytes.toString('utf8'))
  return isKubernetesJson(object) ? { apiVersion: String(object.apiVersion), kind: String(object.kind) } : null
}
