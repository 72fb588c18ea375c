import type { CommandSpec } from './command'

/** `metadata.managedFields` is longer than most objects and says who owns what; kubectl leaves it out as well. */
export const managedFieldsOption = {
  'show-managed-fields': { help: 'include metadata.managedFields' },
} as const satisfies CommandSpec['options']

export function withoutManagedFields(object: unknown): unknown {
  if (typeof object !== 'object' || object === null || !('metadata' in object)) return object
  const { metadata } = object
  if (typeof metadata !== 'object' || metadata === null) return object
  return { ...object, metadata: { ...metadata, managedFields: undefined } }
}

/** The same for an object that was printed as YAML: the block under `metadata`, which is indented by two. */
export function printedWithoutManagedFields(yaml: string): string {
  return yaml.replace(/^(metadata:\n(?: {2}.*\n)*?) {2}managedFields:\n(?: {4}.*\n)*/m, '$1')
}

export function isManagedField(path: string | null): boolean {
  return path?.startsWith('metadata.managedFields') ?? false
}
