/** Definitions of custom resources: etcd holds each as v1beta1, and apiservers take v1 alone. Pure. */
import { isJsonObject, type JsonObject } from '../decode/decodeObject'
import { omitted } from './boundFields'

const keeps = 'x-kubernetes-preserve-unknown-fields'
const intOrString = 'x-kubernetes-int-or-string'

/** What v1beta1 had once for all versions, v1 has in each of them. */
export function definitionOfToday(object: JsonObject): JsonObject {
  if (!isJsonObject(object.spec)) return object
  const {
    additionalPrinterColumns,
    conversion,
    preserveUnknownFields,
    selectableFields,
    subresources,
    validation,
    version,
    versions,
    ...spec
  } = object.spec
  const shared = Object.fromEntries(
    Object.entries({ subresources, additionalPrinterColumns, selectableFields }).filter(([, one]) => one !== undefined),
  )
  const listed = Array.isArray(versions) ? versions.filter(isJsonObject) : []
  const each = listed.length > 0 ? listed : [{ name: version, served: true, storage: true }]
  return {
    ...object,
    spec: {
      ...spec,
      versions: each.map((one) => withColumns({ schema: validation ?? {}, ...shared, ...one })),
      ...(isJsonObject(conversion) ? { conversion: conversionOfToday(conversion) } : {}),
      // In v1beta1 they were kept unless it said no.
      ...(preserveUnknownFields === false ? {} : { preserveUnknownFields: true }),
    },
  }
}

function withColumns(version: JsonObject): JsonObject {
  const { additionalPrinterColumns: columns } = version
  if (!Array.isArray(columns)) return version
  const renamed = columns.filter(isJsonObject).map(({ JSONPath, ...column }) => ({ ...column, jsonPath: JSONPath }))
  return { ...version, additionalPrinterColumns: renamed }
}

function conversionOfToday({ conversionReviewVersions, webhookClientConfig, ...rest }: JsonObject): JsonObject {
  if (webhookClientConfig === undefined) return rest
  const versions = conversionReviewVersions ?? ['v1beta1']
  return { ...rest, webhook: { clientConfig: webhookClientConfig, conversionReviewVersions: versions } }
}

/**
 * A definition in v1 that keeps the fields which its schema does not name, as an apiserver takes it. One that keeps
 * them by `preserveUnknownFields` now may go on so; any other has to say it in the schema, or those fields are lost, in
 * the objects that exist too.
 */
export function keepingUnknownFields(
  definition: JsonObject,
  live: JsonObject | null,
): { readonly object: JsonObject; readonly remarks: readonly string[] } {
  const { spec } = definition
  if (!isJsonObject(spec) || !Array.isArray(spec.versions)) return { object: definition, remarks: [] }
  const { preserveUnknownFields, ...rest } = spec
  const isKept = preserveUnknownFields === true
  const stays = isKept && live !== null && keepsByField(live)
  const versions = spec.versions.filter(isJsonObject).map((version) => {
    const schema = isJsonObject(version.schema) ? version.schema.openAPIV3Schema : undefined
    if (isJsonObject(schema) && (stays || !isKept)) return version
    return {
      ...version,
      schema: { openAPIV3Schema: openSchema({ ...(isJsonObject(schema) ? schema : {}), type: 'object' }, true) },
    }
  })
  return {
    object: { ...definition, spec: { ...rest, versions, ...(stays ? { preserveUnknownFields } : {}) } },
    remarks:
      isKept && !stays
        ? [`${keeps} was added to preserve fields that the schema does not define`, ...looseSchema(definition)]
        : [],
  }
}

function keepsByField({ apiVersion, spec }: JsonObject): boolean {
  const said = isJsonObject(spec) ? spec.preserveUnknownFields : undefined
  return apiVersion === 'apiextensions.k8s.io/v1' ? said === true : said !== false
}

/** The apiserver lists in a condition what no new schema may have; some of it is mended here. */
function looseSchema({ status }: JsonObject): string[] {
  const conditions =
    isJsonObject(status) && Array.isArray(status.conditions) ? status.conditions.filter(isJsonObject) : []
  const found = conditions.find((one) => one.type === 'NonStructuralSchema' && one.status === 'True')
  const violations = String(found?.message ?? '')
    .replace(/^\[(.*)\]$/s, '$1')
    .split(/, (?=spec\.)/)
  const left = violations.filter((violation) => violation !== '' && !mended.test(violation))
  return left.length === 0 ? [] : [`kubectl create may reject its schema: ${left.join(', ')}`]
}

const mended = /Required value: must (not be empty|be specified)|preserveUnknownFields: Invalid value/

/** Filled in by the apiserver itself; the schema may say nothing more of them. */
const ownFields = new Set(['apiVersion', 'kind', 'metadata'])
const scalars = new Set<unknown>(['boolean', 'integer', 'number', 'string'])

/** Keeping ends at each property that the schema names, so each place that can hold more has to say it again. */
function openSchema(schema: JsonObject, isResource = schema['x-kubernetes-embedded-resource'] === true): JsonObject {
  if (scalars.has(schema.type) || schema[intOrString] === true) return schema
  if (schema.type === undefined && isIntOrString(schema.anyOf))
    return { ...schema, anyOf: intOrStringForms, [intOrString]: true }
  const { properties, additionalProperties, items } = schema
  const open = {
    // `true` would keep the names and empty their values.
    ...(additionalProperties === true ? omitted(schema, ['additionalProperties']) : schema),
    ...(isJsonObject(additionalProperties) ? { additionalProperties: openSchema(additionalProperties) } : {}),
    ...(isJsonObject(properties) ? { properties: openProperties(properties, isResource) } : {}),
    ...(isJsonObject(items) ? { items: openSchema(items) } : {}),
  }
  if (schema.type !== 'array') return { ...open, [keeps]: true }
  return isJsonObject(items) ? open : { ...open, items: { [keeps]: true } }
}

function openProperties(properties: JsonObject, isResource: boolean): JsonObject {
  return Object.fromEntries(
    Object.entries(properties).map(([name, schema]) => [
      name,
      isJsonObject(schema) && !(isResource && ownFields.has(name)) ? openSchema(schema) : schema,
    ]),
  )
}

const intOrStringForms = [{ type: 'integer' }, { type: 'string' }]

/** As generators wrote it before there was a word for it; v1 takes types below `anyOf` from no other schema. */
function isIntOrString(anyOf: unknown): boolean {
  if (!Array.isArray(anyOf) || anyOf.length !== 2) return false
  return intOrStringForms.every(({ type }) =>
    anyOf.some((one) => isJsonObject(one) && one.type === type && Object.keys(one).length === 1),
  )
}
