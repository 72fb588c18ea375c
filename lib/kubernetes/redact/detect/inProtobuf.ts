import { ProtobufError } from '../../../core/parse/protobufReader'
import { kindOfValue } from '../../decode/decodeObject'
import { fieldsOf, messageOfKind, resolveType, ruleOf } from '../../decode/tables'
import { wellKnown } from '../../decode/wellKnown'
import { maxDepth, WireCursor } from '../../decode/wire'
import { type Edit, edited, type Hide, type Hints } from './field'

/**
 * Passes the strings of a Kubernetes object in protobuf to the detector, and replaces them where they stand. It enters
 * only fields that have a hint, so most of a Pod is skipped.
 */

interface FieldType {
  readonly name: string
  readonly isList: boolean
  /** `string`, `bytes`, or the name of a message. */
  readonly type: string
}

type MessageType = readonly (FieldType | undefined)[]

/** The type of a map's entries is this prefix, followed by the type of its values. */
const entryOf = 'entry of '
const mapKey: FieldType = { name: 'key', isList: false, type: 'string' }
const messageTypes = new Map<string, MessageType>()

function messageType(message: string): MessageType {
  const known = messageTypes.get(message)
  if (known !== undefined) return known
  const fields: (FieldType | undefined)[] = []
  if (message.startsWith(entryOf)) {
    fields[1] = mapKey
    fields[2] = { name: 'value', isList: false, type: message.slice(entryOf.length) }
  } else if (wellKnown[message] === undefined) {
    for (const [name, { id, type, rule, keyType }] of Object.entries(fieldsOf(message) ?? {})) {
      const resolved = resolveType(message, type) ?? type
      const json = ruleOf(message, name).json ?? name
      fields[id] = { name: json, isList: rule === 'repeated', type: keyType ? entryOf + resolved : resolved }
    }
  }
  messageTypes.set(message, fields)
  return fields
}

/** A reader shows such a field as base64 or as nested JSON, where it would not notice a placeholder. */
class NotAString extends Error {}

/** Returns `bytes` itself if nothing is hidden, and null if a hint is in a field that is not a known string. */
export function hideInProtobuf(bytes: Buffer, hints: Hints, hide: Hide): Buffer | null {
  const type = kindOfValue(bytes)
  const message = type === null ? undefined : messageOfKind(type.apiVersion, type.kind)
  if (message === undefined) return null

  /** Returns the new content of a message, or null if it stays. `own` is its name. */
  function inMessage(fields: MessageType, from: number, to: number, own: string, depth: number): Buffer | null {
    if (depth > maxDepth) throw new ProtobufError('nested too deeply')
    const cursor = new WireCursor(bytes, from, true)
    const edits: Edit[] = []
    /** The preceding field, if it is a string that was read. The API server writes `name` or `key` right before `value`. */
    let before: { field: FieldType; text: string } | null = null
    let previous: string[] = []
    while (cursor.at < to) {
      const tag = cursor.varint32()
      if ((tag & 7) !== 2) {
        if ((tag & 7) === 0) cursor.int64()
        else cursor.skip(tag, to)
        continue
      }
      const lengthAt = cursor.at
      const end = cursor.lengthEnd(to)
      const start = cursor.at
      cursor.at = end
      const field = fields[tag >>> 3]
      const hasHint = hints.areWithin(start, end)
      const label = field?.name === 'value' && before !== null && isLabel(before.field) ? before.text : null
      if (previous.length > 0 && !continuesList(before?.field, field)) previous = []
      before = null
      if (!hasHint && label === null && previous.length === 0) continue
      let content: Buffer | null = null
      if (field?.type === 'string') {
        const text = bytes.toString('utf8', start, end)
        // In JSON, the key of a map's entry is no value of a field.
        const name = field.name === 'key' && fields[1] === mapKey ? '' : field.name
        const hidden = hide(text, { name: label ?? name, isLabelled: label !== null, parent: own, previous })
        if (hidden !== text) content = Buffer.from(hidden)
        if (field.isList) previous.push(text)
        if (hasHint || field.isList) before = { field, text }
      } else if (field?.name !== 'fieldsV1') {
        const inner = field === undefined ? [] : messageType(field.type)
        if (field === undefined || inner.length === 0) throw new NotAString()
        content = inMessage(inner, start, end, field.name, depth + 1)
      }
      if (content !== null)
        edits.push({ start: lengthAt, end, bytes: Buffer.concat([varint(content.length), content]) })
    }
    return edits.length === 0 ? null : edited(bytes, edits, from, to)
  }

  const envelope: MessageType = [
    undefined,
    { name: '', isList: false, type: 'k8s.io.apimachinery.pkg.runtime.TypeMeta' },
    { name: '', isList: false, type: message },
  ]
  try {
    const content = inMessage(envelope, 4, bytes.length, '', 0)
    return content === null ? bytes : Buffer.concat([bytes.subarray(0, 4), content])
  } catch (error) {
    if (error instanceof NotAString || error instanceof ProtobufError) return null
    throw error
  }
}

const continuesList = (before: FieldType | undefined, field: FieldType | undefined) =>
  before === field || (before?.name === 'command' && field?.name === 'args')

const isLabel = ({ name }: FieldType) => name === 'name' || name === 'key'

function varint(value: number): Uint8Array {
  const digits: number[] = []
  for (let rest = value; ; rest >>>= 7) {
    if (rest < 0x80) return Uint8Array.from([...digits, rest])
    digits.push((rest & 0x7f) | 0x80)
  }
}
