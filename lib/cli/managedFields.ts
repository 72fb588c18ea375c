import type { CommandSpec } from './command'

/** `metadata.managedFields` is often longer than the rest of an object. Like kubectl, the CLI hides it by default. */
export const managedFieldsOption = {
  'show-managed-fields': { help: 'include metadata.managedFields' },
} as const satisfies CommandSpec['options']

export function withoutManagedFields(object: unknown): unknown {
  if (typeof object !== 'object' || object === null || !('metadata' in object)) return object
  const { metadata } = object
  if (typeof metadata !== 'object' || metadata === null) return object
  return { ...object, metadata: { ...metadata, managedFields: undefined } }
}

/** Removes the `managedFields` block from YAML that is indented by two spaces. */
export function printedWithoutManagedFields(yaml: string): string {
  return yaml.replace(/^(metadata:\n(?: {2}.*\n)*?) {2}managedFields:\n(?: {4}.*\n)*/m, '$1')
}

/** Removes kubectl's copy of the object from such YAML, and the map of annotations if nothing else is in it. */
export function printedWithoutLastApplied(yaml: string): string {
  const annotation = /^ {4}"?kubectl\.kubernetes\.io\/last-applied-configuration"?:.*\n(?: {6}.*\n)*/m
  return yaml.replace(/^metadata:\n(?: {2}.*\n)*/m, (metadata) =>
    metadata.replace(annotation, '').replace(/^ {2}annotations:\n(?! {4})/m, ''),
  )
}

/** Removes `generation` and `resourceVersion` from such YAML. They would be the first lines of every diff. */
export function printedWithoutCounters(yaml: string): string {
  return yaml.replace(/^metadata:\n(?: {2}.*\n)*/m, (metadata) =>
    metadata.replace(/^ {2}(generation|resourceVersion): .*\n/gm, ''),
  )
}

export function isManagedField(path: string | null): boolean {
  return path?.startsWith('metadata.managedFields') ?? false
}
