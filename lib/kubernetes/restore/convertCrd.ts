/** Converts CustomResourceDefinitions from v1beta1, which etcd stores, to v1, which API servers require. */
import { isJsonObject, type JsonObject } from '../decode/decodeObject'
import { withoutField } from './boundFields'

const preserveUnknownExtension = 'x-kubernetes-preserve-unknown-fields'
const intOrString = 'x-kubernetes-int-or-string'

/** In v1, each version repeats the settings that v1beta1 shared between versions. */
export function convertCrd(object: JsonObject): JsonObject {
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
      ...(isJsonObject(conversion) ? { conversion: convertConversionSettings(conversion) } : {}),
      // v1beta1 preserves unknown fields by default.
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

function convertConversionSettings({ conversionReviewVersions, webhookClientConfig, ...rest }: JsonObject): JsonObject {
  if (webhookClientConfig === undefined) return rest
  const versions = conversionReviewVersions ?? ['v1beta1']
  return { ...rest, webhook: { clientConfig: webhookClientConfig, conversionReviewVersions: versions } }
}

/**
 * Makes a v1 CRD preserve unknown fields. The API server accepts `preserveUnknownFields` only if the CRD in the cluster
 * (`live`) already sets it. Otherwise this function adds `x-kubernetes-preserve-unknown-fields` to the schema. Without
 * either setting, the API server prunes unknown fields, even from existing objects.
 */
export function preservingUnknownFields(
  definition: JsonObject,
  live: JsonObject | null,
): { readonly object: JsonObject; readonly remarks: readonly string[] } {
  const { spec } = definition
  if (!isJsonObject(spec) || !Array.isArray(spec.versions)) return { object: definition, remarks: [] }
  const { preserveUnknownFields, ...rest } = spec
  const isKept = preserveUnknownFields === true
  const stays = isKept && live !== null && usesPreserveUnknownFields(live)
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
        ? [
            `${preserveUnknownExtension} was added to preserve fields that the schema does not define`,
            ...nonStructuralRemarks(definition),
          ]
        : [],
  }
}

function usesPreserveUnknownFields({ apiVersion, spec }: JsonObject): boolean {
  const setting = isJsonObject(spec) ? spec.preserveUnknownFields : undefined
  return apiVersion === 'apiextensions.k8s.io/v1' ? setting === true : setting !== false
}

/** Reports the violations in the NonStructuralSchema condition that this conversion does not fix. */
function nonStructuralRemarks({ status }: JsonObject): string[] {
  const conditions =
    isJsonObject(status) && Array.isArray(status.conditions) ? status.conditions.filter(isJsonObject) : []
  const found = conditions.find((one) => one.type === 'NonStructuralSchema' && one.status === 'True')
  const violations = String(found?.message ?? '')
    .replace(/^\[(.*)\]$/s, '$1')
    .split(/, (?=spec\.)/)
  const left = violations.filter((violation) => violation !== '' && !fixedViolations.test(violation))
  return left.length === 0 ? [] : [`the API server may reject its schema: ${left.join(', ')}`]
}

const fixedViolations = /Required value: must (not be empty|be specified)|preserveUnknownFields: Invalid value/

/** The API server defines these fields, and a schema must not extend them. */
const reservedFields = new Set(['apiVersion', 'kind', 'metadata'])
const scalars = new Set<unknown>(['boolean', 'integer', 'number', 'string'])

/** Makes a schema preserve unknown fields. Declared properties do not inherit the setting, so every level gets it. */
function openSchema(schema: JsonObject, isResource = schema['x-kubernetes-embedded-resource'] === true): JsonObject {
  if (scalars.has(schema.type) || schema[intOrString] === true) return schema
  if (schema.type === undefined && isIntOrString(schema.anyOf))
    return { ...schema, anyOf: intOrStringForms, [intOrString]: true }
  const { properties, additionalProperties, items } = schema
  const open = {
    // `additionalProperties: true` would keep the field names but prune their values.
    ...(additionalProperties === true ? withoutField(schema, ['additionalProperties']) : schema),
    ...(isJsonObject(additionalProperties) ? { additionalProperties: openSchema(additionalProperties) } : {}),
    ...(isJsonObject(properties) ? { properties: openProperties(properties, isResource) } : {}),
    ...(isJsonObject(items) ? { items: openSchema(items) } : {}),
  }
  if (schema.type !== 'array') return { ...open, [preserveUnknownExtension]: true }
  return isJsonObject(items) ? open : { ...open, items: { [preserveUnknownExtension]: true } }
}

function openProperties(properties: JsonObject, isResource: boolean): JsonObject {
  return Object.fromEntries(
    Object.entries(properties).map(([name, schema]) => [
      name,
      isJsonObject(schema) && !(isResource && reservedFields.has(name)) ? openSchema(schema) : schema,
    ]),
  )
}

const intOrStringForms = [{ type: 'integer' }, { type: 'string' }]

/** Matches `anyOf` integer or string, the old form of `x-kubernetes-int-or-string`. v1 allows no other types there. */
function isIntOrString(anyOf: unknown): boolean {
  if (!Array.isArray(anyOf) || anyOf.length !== 2) return false
  return intOrStringForms.every(({ type }) =>
    anyOf.some((one) => isJsonObject(one) && one.type === type && Object.keys(one).length === 1),
  )
}
