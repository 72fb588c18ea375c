import { describe, expect, it } from 'vitest'
import { isJsonObject, type JsonObject } from '@/lib/kubernetes/decode/decodeObject'
import { toServedVersion } from '@/lib/kubernetes/restore/toServedVersion'

/** Builds a CustomResourceDefinition in v1beta1, the version that etcd stores. */
const definition = (spec: object, more: object = {}) => ({
  apiVersion: 'apiextensions.k8s.io/v1beta1',
  kind: 'CustomResourceDefinition',
  metadata: { name: 'gadgets.acme.example' },
  spec: { group: 'acme.example', scope: 'Namespaced', names: { plural: 'gadgets', kind: 'Gadget' }, ...spec },
  ...more,
})

function schemasOf({ spec }: JsonObject): JsonObject[] {
  const versions = isJsonObject(spec) && Array.isArray(spec.versions) ? spec.versions.filter(isJsonObject) : []
  return versions.flatMap(({ schema }) =>
    isJsonObject(schema) && isJsonObject(schema.openAPIV3Schema) ? [schema.openAPIV3Schema] : [],
  )
}

const preserveUnknownExtension = 'x-kubernetes-preserve-unknown-fields'
const reservedFields = ['apiVersion', 'kind', 'metadata']

/** Prunes a custom resource as the API server does, dropping fields that the schema does not define or preserve. */
function pruned(value: unknown, schema: JsonObject | null, isResource = false): unknown {
  const items = isJsonObject(schema?.items) ? schema.items : null
  const isKept = schema?.[preserveUnknownExtension] === true
  if (Array.isArray(value)) return isKept && items === null ? value : value.map((one) => pruned(one, items))
  if (!isJsonObject(value)) return value
  const { properties, additionalProperties: others } = schema ?? {}
  const named = isJsonObject(properties) ? properties : {}
  const isMeta = (name: string) =>
    (isResource || schema?.['x-kubernetes-embedded-resource'] === true) && reservedFields.includes(name)
  return Object.fromEntries(
    Object.entries(value).flatMap(([name, inner]) => {
      if (isMeta(name)) return [[name, inner]]
      if (isJsonObject(named[name])) return [[name, pruned(inner, named[name])]]
      if (others !== undefined) return [[name, pruned(inner, isJsonObject(others) ? others : null)]]
      return isKept ? [[name, inner]] : []
    }),
  )
}

/** Lists the violations of the structural schema rules that concern field preservation. */
function violationsOf(schema: JsonObject, at = ''): string[] {
  const isNumberOrText = schema['x-kubernetes-int-or-string'] === true
  const found: string[] = []
  if (schema.type === undefined && schema[preserveUnknownExtension] !== true && !isNumberOrText)
    found.push(`${at} has no type`)
  if (schema[preserveUnknownExtension] === true && isNumberOrText) found.push(`${at} is int-or-string and keeps fields`)
  if (schema.type === 'array' && schema.items === undefined) found.push(`${at} has no items`)
  if (at === '' && schema.additionalProperties !== undefined) found.push('the root has additionalProperties')
  const inner = [schema.items, schema.additionalProperties].filter(isJsonObject)
  const properties = Object.entries(isJsonObject(schema.properties) ? schema.properties : {})
  for (const [name, property] of properties) {
    if (at === '' && name === 'metadata' && isJsonObject(property) && preserveUnknownExtension in property)
      found.push('metadata is extended')
    else if (isJsonObject(property)) found.push(...violationsOf(property, `${at}.${name}`))
  }
  return [...found, ...inner.flatMap((one) => violationsOf(one, `${at}[]`))]
}

const more = { unnamed: { deep: [{ a: 1 }] } }
const gadget = {
  apiVersion: 'acme.example/v1',
  kind: 'Gadget',
  metadata: { name: 'one', labels: { a: 'b' } },
  spec: {
    size: 3,
    port: 'http',
    empty: more,
    parts: [{ name: 'a', ...more }],
    grid: [[{ x: 1, ...more }]],
    bare: [more],
    byName: { a: { colour: 'red', ...more } },
    anything: { a: more },
    open: { a: more },
    untyped: { named: 1, ...more },
    template: { apiVersion: 'v1', kind: 'Pod', metadata: { name: 'p' }, spec: more },
    ...more,
  },
  ...more,
}
const text = { type: 'string' }
const schema = {
  properties: {
    metadata: { type: 'object' },
    spec: {
      type: 'object',
      required: ['size'],
      properties: {
        size: { type: 'integer' },
        port: { anyOf: [text, { type: 'integer' }] },
        empty: { type: 'object' },
        parts: { type: 'array', items: { type: 'object', properties: { name: text } } },
        grid: {
          type: 'array',
          items: { type: 'array', items: { type: 'object', properties: { x: { type: 'integer' } } } },
        },
        bare: { type: 'array' },
        byName: { type: 'object', additionalProperties: { type: 'object', properties: { colour: text } } },
        anything: { type: 'object', additionalProperties: true },
        open: { type: 'object', additionalProperties: {} },
        untyped: { properties: { named: { type: 'integer' } } },
        template: { type: 'object', 'x-kubernetes-embedded-resource': true, properties: { spec: { type: 'object' } } },
      },
    },
  },
}

describe('a definition that preserves unknown fields', () => {
  it.each<[string, object]>([
    ['a schema for all versions', { version: 'v1', validation: { openAPIV3Schema: schema } }],
    [
      'a schema for only one version',
      {
        preserveUnknownFields: true,
        versions: [
          { name: 'v1', served: true, storage: true, schema: { openAPIV3Schema: schema } },
          { name: 'v2', served: true, storage: false },
        ],
      },
    ],
    ['no schema', { version: 'v1' }],
    ['an empty schema', { version: 'v1', validation: {} }],
  ])('still preserves them after conversion if it has %s', (_what, spec) => {
    const { object, remarks } = toServedVersion(definition(spec))
    expect(object).not.toHaveProperty('spec.preserveUnknownFields')
    const schemas = schemasOf(object)
    expect(schemas.length).toBeGreaterThan(0)
    for (const each of schemas) {
      expect(violationsOf(each)).toEqual([])
      expect(pruned(gadget, each, true)).toEqual(gadget)
    }
    expect(remarks).toContain(
      `${preserveUnknownExtension} was added to preserve fields that the schema does not define`,
    )
  })

  it('stays unchanged if the live definition uses preserveUnknownFields', () => {
    const spec = { version: 'v1', validation: { openAPIV3Schema: schema } }
    const { object, remarks } = toServedVersion(definition(spec), definition({ version: 'v1' }))
    expect(object).toHaveProperty('spec.preserveUnknownFields', true)
    expect(schemasOf(object)).toEqual([schema])
    expect(remarks).toHaveLength(1)
    const strict = definition({ version: 'v1', preserveUnknownFields: false })
    expect(toServedVersion(definition(spec), strict).object).not.toHaveProperty('spec.preserveUnknownFields')
  })

  it('gets the same conversion if it was recorded as v1', () => {
    const versions = [{ name: 'v1', served: true, storage: true, schema: { openAPIV3Schema: schema } }]
    const stored = { ...definition({ preserveUnknownFields: true, versions }), apiVersion: 'apiextensions.k8s.io/v1' }
    const [kept] = schemasOf(toServedVersion(stored).object)
    expect(pruned(gadget, kept ?? null, true)).toEqual(gadget)
  })

  it('reports the schema violations that a new definition must not have', () => {
    const messageOf = (...violations: string[]) => {
      const message = `[${['spec.preserveUnknownFields: Invalid value: true: must be false', ...violations].join(', ')}]`
      const condition = { type: 'NonStructuralSchema', status: 'True', reason: 'Violations', message }
      return toServedVersion(definition({ version: 'v1' }, { status: { conditions: [condition] } })).remarks.at(-1)
    }
    expect(messageOf('spec.a.type: Required value: must not be empty at the root')).toMatch(
      /was added to preserve fields/,
    )
    expect(messageOf('spec.a.oneOf[0].type: Forbidden: must be empty to be structural')).toMatch(
      /^the API server may reject its schema: spec.a.oneOf\[0\].type: Forbidden/,
    )
  })
})

it('copies the schema, columns and selectable fields of a pruning definition to each version', () => {
  const [columns, selectableFields] = [
    [{ name: 'Size', JSONPath: '.spec.size', type: 'integer' }],
    [{ jsonPath: '.spec.port' }],
  ]
  const { object, remarks } = toServedVersion(
    definition({
      version: 'v1',
      versions: [
        { name: 'v1', served: true, storage: true },
        { name: 'v2', served: true, storage: false },
      ],
      validation: { openAPIV3Schema: schema },
      subresources: { status: {} },
      additionalPrinterColumns: columns,
      selectableFields,
      preserveUnknownFields: false,
    }),
  )
  const each = {
    served: true,
    schema: { openAPIV3Schema: schema },
    subresources: { status: {} },
    additionalPrinterColumns: [{ name: 'Size', jsonPath: '.spec.size', type: 'integer' }],
    selectableFields,
  }
  expect(object.spec).toEqual({
    group: 'acme.example',
    scope: 'Namespaced',
    names: { plural: 'gadgets', kind: 'Gadget' },
    versions: [
      { name: 'v1', storage: true, ...each },
      { name: 'v2', storage: false, ...each },
    ],
  })
  expect(remarks).toHaveLength(1)
})
