/** A stored value, decoded for display. `presentValue` and `printValue` never throw, whatever the input. */

import { stringifyExactJson } from '../../core/json/exactJson'
import { printJson } from '../../core/json/printJson'
import { codeText } from '../../core/text/codeLine'
import { printYaml } from '../../core/text/printYaml'
import { isCbor } from './cbor'
import { bufferOf, isJsonObject, isKubernetesProtobuf, type JsonObject } from './decodeObject'
import { hexDump } from './hexDump'
import { plainText } from './plainText'
import { type Recognised, recogniseValue } from './recogniseValue'
import { exceededLimit } from './structureLimits'

export interface PresentedValue {
  readonly encoding: 'text' | 'json' | 'kubernetes' | 'encrypted' | 'binary'
  /** Present if the encoding is `kubernetes` or `json`. */
  readonly object?: unknown
  /** The exact stored text. Present if the encoding is `text` or `json`. */
  readonly text?: string
  readonly bytes: Uint8Array
  /** Explains why the value is not fully decoded. */
  readonly note: string | null
}

/** `modRevision` becomes the resourceVersion of a Kubernetes object, because etcd does not store that field. */
export function presentValue(_key: Uint8Array, value: Uint8Array, modRevision: bigint): PresentedValue {
  const recognised = recogniseValue(value)
  const exceeded = exceededLimit(jsonOf(recognised, value))
  if (exceeded !== null) return asStored(value, exceeded)
  if (recognised.encoding !== 'kubernetes') return { ...recognised, bytes: value }
  return { ...recognised, object: inKubernetesOrder(recognised.object, modRevision), bytes: value }
}

/** Returns an empty string if the value is not structured. */
function jsonOf(recognised: Recognised, value: Uint8Array): string {
  if (recognised.encoding === 'json') return recognised.text
  if (recognised.encoding !== 'kubernetes') return ''
  return isKubernetesProtobuf(value) || isCbor(value)
    ? stringifyExactJson(recognised.object)
    : bufferOf(value).toString()
}

function asStored(bytes: Uint8Array, reason: string): PresentedValue {
  const text = isKubernetesProtobuf(bytes) ? null : plainText(bufferOf(bytes))
  return text === null
    ? { encoding: 'binary', bytes, note: `The value ${reason}, so it is not decoded.` }
    : { encoding: 'text', text, bytes, note: `The value ${reason}, so it is shown as plain text.` }
}

const metadataOrder = [
  'name',
  'generateName',
  'namespace',
  'uid',
  'resourceVersion',
  'generation',
  'creationTimestamp',
  'deletionTimestamp',
  'deletionGracePeriodSeconds',
  'labels',
  'annotations',
  'ownerReferences',
  'finalizers',
]

/** Orders the fields as apiVersion, kind, metadata, …, status. Custom resources are stored in alphabetical order. */
function inKubernetesOrder(object: JsonObject, modRevision: bigint): JsonObject {
  const { apiVersion, kind, metadata, status, ...rest } = object
  const meta: JsonObject = { ...(isJsonObject(metadata) ? metadata : {}), resourceVersion: String(modRevision) }
  const ordered: JsonObject = {}
  for (const name of metadataOrder) if (name in meta) ordered[name] = meta[name]
  const { managedFields, ...others } = meta
  for (const [name, value] of Object.entries(others)) if (!(name in ordered)) ordered[name] = value
  if (managedFields !== undefined) ordered.managedFields = managedFields
  return { apiVersion, kind, metadata: ordered, ...rest, ...(status === undefined ? {} : { status }) }
}

export interface PrintedValue {
  readonly text: string
  readonly language: 'yaml' | 'json' | 'text' | 'hex'
}

/** Prints the value as the UI and the diff show it. */
export function printValue(presented: PresentedValue): PrintedValue {
  if (presented.encoding === 'kubernetes') return { text: printYaml(presented.object), language: 'yaml' }
  if (presented.encoding === 'json') return { text: `${codeText(printJson(presented.text ?? ''))}\n`, language: 'json' }
  if (presented.encoding === 'text') return { text: presented.text ?? '', language: 'text' }
  return { text: hexDump(presented.bytes), language: 'hex' }
}
