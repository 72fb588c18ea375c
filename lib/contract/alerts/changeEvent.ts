/**
 * Tests whether an alert reports a change instead of a condition. Such an alert has the annotations `change_id`,
 * `change_at` and `change_author`. It ends only because its rule's window has passed.
 */
export function isChangeEvent({ annotations }: { readonly annotations: Readonly<Record<string, string>> }): boolean {
  return annotations.change_at !== undefined
}
