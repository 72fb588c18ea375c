import protobuf from 'protobufjs/minimal.js'
import { isJsonObject } from '../../kubernetes/decode/decodeObject'
import { fieldsOf, messageOfKind, resolveType, ruleOf } from '../../kubernetes/decode/tables'

/**
 * Encodes an object as the API server stores it: "k8s\0", a runtime.Unknown and the object's message. This is the
 * inverse of the decoder in lib/kubernetes, and uses the same tables.
 */
export function encodeObject(object: { apiVersion: string; kind: string }): Buffer {
  const message = messageOfKind(object.apiVersion, object.kind)
  if (message === undefined)
    throw new TypeError(`no protobuf message is defined for ${object.apiVersion} ${object.kind}`)
  const writer = protobuf.Writer.create()
  writer.uint32(tag(1, 2)).fork()
  writer.uint32(tag(1, 2)).string(object.apiVersion)
  writer.uint32(tag(2, 2)).string(object.kind)
  writer.ldelim()
  writer.uint32(tag(2, 2)).fork()
  writeMessage(writer, message, { ...object })
  writer.ldelim()
  writer.uint32(tag(3, 2)).string('')
  writer.uint32(tag(4, 2)).string('')
  return Buffer.concat([Buffer.from('k8s\0', 'latin1'), writer.finish()])
}

type Fields = Record<string, unknown>

const layouts = new Map<string, ReturnType<typeof resolveFields>>()

/** Resolving the types takes longer than encoding, so it is done once for each message. */
function layoutOf(message: string) {
  const layout = layouts.get(message) ?? resolveFields(message)
  layouts.set(message, layout)
  return layout
}

const resolveFields = (message: string) =>
  Object.entries(fieldsOf(message) ?? {}).map(([name, field]) => ({
    name,
    field,
    rule: ruleOf(message, name),
    type: scalarTypes.has(field.type) ? field.type : (resolveType(message, field.type) ?? field.type),
  }))

function writeMessage(writer: protobuf.Writer, message: string, value: unknown): void {
  const customEncoder = customEncoders[message]
  if (customEncoder !== undefined) {
    customEncoder(writer, value)
    return
  }
  if (!isJsonObject(value)) throw new TypeError(`${message} needs an object`)
  for (const { name, field, rule, type } of layoutOf(message)) {
    if (rule.inline === true) {
      if (hasFieldOf(type, value)) writeOne(writer, field.id, type, value)
      continue
    }
    const item = value[rule.json ?? name]
    if (item === undefined || item === null) continue
    if (field.keyType !== undefined) writeMap(writer, field.id, type, item)
    else if (Array.isArray(item)) for (const entry of item) writeOne(writer, field.id, type, entry)
    else writeOne(writer, field.id, type, item)
  }
}

/** An inlined message is written only if the parent has one of its fields. */
function hasFieldOf(message: string, value: Fields): boolean {
  return layoutOf(message).some(({ name, rule }) => {
    const shown = value[rule.json ?? name]
    return shown !== undefined && shown !== null
  })
}

function writeMap(writer: protobuf.Writer, id: number, type: string, value: unknown): void {
  if (!isJsonObject(value)) throw new TypeError('a map needs an object')
  for (const [key, item] of Object.entries(value)) {
    writer.uint32(tag(id, 2)).fork()
    writer.uint32(tag(1, 2)).string(key)
    writeOne(writer, 2, type, item)
    writer.ldelim()
  }
}

const scalarTypes = new Set(['string', 'bytes', 'bool', 'int32', 'int64', 'uint32', 'uint64', 'double'])

function writeOne(writer: protobuf.Writer, id: number, type: string, value: unknown): void {
  if (type === 'string') writer.uint32(tag(id, 2)).string(String(value))
  else if (type === 'bytes') writer.uint32(tag(id, 2)).bytes(Buffer.from(String(value), 'base64'))
  else if (type === 'bool') writer.uint32(tag(id, 0)).bool(value === true)
  else if (type === 'double') writer.uint32(tag(id, 1)).double(Number(value))
  else if (type === 'int32' || type === 'uint32') writer.uint32(tag(id, 0))[type](Number(value))
  else if (type === 'int64' || type === 'uint64') writer.uint32(tag(id, 0))[type](Number(value))
  else {
    writer.uint32(tag(id, 2)).fork()
    writeMessage(writer, type, value)
    writer.ldelim()
  }
}

const meta = 'k8s.io.apimachinery.pkg.apis.meta.v1'

/** Encoders for messages with a custom JSON form. */
const customEncoders: Readonly<Record<string, (writer: protobuf.Writer, value: unknown) => void>> = {
  [`${meta}.Time`]: writeTime,
  [`${meta}.MicroTime`]: writeTime,
  [`${meta}.FieldsV1`]: (writer, value) => writer.uint32(tag(1, 2)).bytes(Buffer.from(JSON.stringify(value))),
  'k8s.io.apimachinery.pkg.runtime.RawExtension': (writer, value) =>
    writer.uint32(tag(1, 2)).bytes(Buffer.from(JSON.stringify(value))),
  'k8s.io.apimachinery.pkg.api.resource.Quantity': (writer, value) => writer.uint32(tag(1, 2)).string(String(value)),
  'k8s.io.apimachinery.pkg.util.intstr.IntOrString': (writer, value) => {
    writer.uint32(tag(1, 0)).int64(typeof value === 'number' ? 0 : 1)
    writer.uint32(tag(2, 0)).int32(typeof value === 'number' ? value : 0)
    writer.uint32(tag(3, 2)).string(typeof value === 'number' ? '' : String(value))
  },
}

/** Parses the fraction separately, because `Date` would truncate microseconds to milliseconds. */
function writeTime(writer: protobuf.Writer, value: unknown): void {
  const text = String(value)
  const fraction = /\.(\d{1,9})Z$/.exec(text)?.[1] ?? ''
  writer.uint32(tag(1, 0)).int64(Math.floor(Date.parse(text) / 1000))
  writer.uint32(tag(2, 0)).int32(Number(fraction.padEnd(9, '0')))
}

function tag(id: number, wireType: number): number {
  return (id << 3) | wireType
}
