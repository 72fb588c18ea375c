/** Flattens objects for comparisons. It shares no code with the product, whose answers it checks. */

/** The value of each field by its path, such as `spec.template.spec.containers[app].env[LOG].value`. */
export type Fields = Map<string, unknown>

/** The lists of the test's chart that have a key. Any other list is one field. */
const keyOfList: Record<string, string> = { containers: 'name', env: 'name', ports: 'port' }
const serverFields = [
  'status',
  ...['uid', 'resourceVersion', 'generation', 'creationTimestamp', 'managedFields'].map((name) => `metadata.${name}`),
  'metadata.annotations.deployment.kubernetes.io/revision',
  'spec.template.metadata.creationTimestamp',
]

/** An empty map has no fields, so it equals an absent one. */
export function fieldsOf(object: object | undefined): Fields {
  const fields: Fields = new Map()
  function visit(value: unknown, path: string, name: string) {
    if (serverFields.includes(path)) return
    const key = keyOfList[name]
    if (Array.isArray(value) && key !== undefined)
      for (const element of value) visit(element, `${path}[${element[key]}]`, '')
    else if (typeof value !== 'object' || value === null || Array.isArray(value)) fields.set(path, value)
    else for (const [field, inner] of Object.entries(value)) visit(inner, path ? `${path}.${field}` : field, field)
  }
  visit(object ?? {}, '', '')
  return fields
}

/** Whether a field is `part`, or is inside it. */
export const isWithin = (field: string, part: string): boolean =>
  field === part || field.startsWith(`${part}.`) || field.startsWith(`${part}[`)

export const titleOf = ({ kind, metadata }): string =>
  `${kind} ${metadata.namespace ? `${metadata.namespace}/` : ''}${metadata.name}`
