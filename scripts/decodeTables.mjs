import { readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { basename, dirname, join, sep } from 'node:path'
import protobuf from 'protobufjs'
import { at } from './project.mjs'
import { main, printLine, ScriptError } from './runStep.mjs'

/**
 * `npm run decode-tables DEFINITIONS [TABLES]` adds Kubernetes protobuf messages from a directory to the decode tables.
 * Messages and fields that upstream has removed stay, because recorded history can still contain them.
 */

/** @typedef {{ type: string, id: number, rule?: string, keyType?: string }} Field */
/** @typedef {{ nested?: Record<string, Node>, fields?: Record<string, Field> }} Node */
/** @typedef {{ type: string, json: string, options: string[] }} GoField */

await main(async () => {
  const [definitions, tables = at('lib/kubernetes/decode/tables')] = process.argv.slice(2)
  if (definitions === undefined || !statSync(definitions, { throwIfNoEntry: false })?.isDirectory()) {
    throw new ScriptError('Usage: npm run decode-tables DIRECTORY. See docs/development/decode-tables.md.')
  }
  const files = readdirSync(definitions, { recursive: true, encoding: 'utf8' })
    .filter((file) => basename(file) === 'generated.proto' && !file.split(sep).includes('vendor'))
    .sort()
  if (files.length === 0) throw new ScriptError(`${definitions} contains no generated.proto file.`)

  const [descriptorsFile, rulesFile] = [join(tables, 'descriptors.json'), join(tables, 'json-rules.json')]
  const descriptors = JSON.parse(readFileSync(descriptorsFile, 'utf8'))
  const rules = JSON.parse(readFileSync(rulesFile, 'utf8'))
  for (const file of files) addPackage(join(definitions, file), descriptors, rules)
  try {
    protobuf.Root.fromJSON(descriptors).resolveAll()
  } catch (error) {
    throw new ScriptError(`A definition is missing: ${error instanceof Error ? error.message : error}`)
  }
  writeFileSync(descriptorsFile, JSON.stringify(descriptors))
  writeFileSync(rulesFile, JSON.stringify(rules))
  printLine(`Updated the decode tables from ${files.length} packages.`)
})

/**
 * @param {string} file
 * @param {Node} descriptors
 * @param {Record<string, Record<string, object>>} rules
 */
function addPackage(file, descriptors, rules) {
  const { root, package: name = '' } = protobuf.parse(readFileSync(file, 'utf8'), { keepCase: true })
  const structs = goStructs(dirname(file))
  for (const [type, { fields = {} }] of Object.entries(nodeAt(root.toJSON(), name).nested ?? {})) {
    const message = `${name}.${type}`
    const node = nodeAt(descriptors, message)
    const ids = new Set(Object.values(fields).map(({ id }) => id))
    const removed = Object.entries(node.fields ?? {}).filter(([field, { id }]) => !ids.has(id) && !(field in fields))
    Object.assign(node, { edition: 'proto2', fields: { ...fields, ...Object.fromEntries(removed) } })
    const own = [
      ...Object.entries(fields).map(([field, wire]) => [field, ruleOf(field, wire, structs.get(type)?.get(wire.id))]),
      ...removed.map(([field]) => [field, rules[message]?.[field]]),
    ].filter(([, rule]) => rule !== undefined)
    if (own.length > 0) rules[message] = Object.fromEntries(own)
    else delete rules[message]
  }
}

/**
 * @param {Node} root
 * @param {string} name
 */
function nodeAt(root, name) {
  return name.split('.').reduce((node, part) => {
    node.nested ??= {}
    node.nested[part] ??= {}
    return node.nested[part]
  }, root)
}

/**
 * The JSON form of a field is defined only by its Go struct tag. Returns the fields of each struct by protobuf number.
 *
 * @param {string} directory
 */
function goStructs(directory) {
  const source = readdirSync(directory)
    .filter((file) => file.endsWith('.go') && !file.endsWith('_test.go'))
    .map((file) => readFileSync(join(directory, file), 'utf8'))
    .join('\n')
  /** @type {Map<string, Map<number, GoField>>} */
  const structs = new Map()
  for (const [, name = '', body = ''] of source.matchAll(/^type (\w+) struct \{[^}\n]*\n(.*?)^\}/gms)) {
    const fields = new Map()
    for (const [, type, tags = ''] of body.matchAll(/^\s*(?:\w+\s+)?([^\s/]+)\s+`(.*)`/gm)) {
      const [id, tag] = [/protobuf:"\w+,(\d+)/.exec(tags)?.[1], /json:"([^"]*)"/.exec(tags)?.[1]]
      const [json, ...options] = tag?.split(',') ?? []
      if (id !== undefined && json !== undefined) fields.set(Number(id), { type, json, options })
    }
    structs.set(name, fields)
  }
  return structs
}

/**
 * Returns a `JsonRule` (lib/kubernetes/decode/tables.ts), or undefined for a field that needs none.
 *
 * @param {string} name
 * @param {Field} wire
 * @param {GoField | undefined} go
 */
function ruleOf(name, wire, go) {
  if (go === undefined || go.json === '-') return undefined
  const isScalar = /^[a-z0-9]+$/.test(wire.type)
  const collection = wire.keyType !== undefined ? 'map' : wire.rule === 'repeated' ? 'slice' : undefined
  const kind = go.type.startsWith('*') ? 'ptr' : (collection ?? (isScalar ? wire.type : 'struct'))
  if (go.json === '') return { inline: true, kind }
  const omitZero = go.options.includes('omitzero')
  const rule = {
    ...(go.json === name ? {} : { json: go.json }),
    ...(go.options.includes('omitempty') || omitZero ? {} : { keepZero: true }),
    ...(omitZero && kind === 'struct' ? { omitZero } : {}),
  }
  return Object.keys(rule).length > 0 || (kind === 'ptr' && isScalar) ? { ...rule, kind } : undefined
}
