/** kubectl stores a copy of the whole object in this annotation, so it repeats every change on one very long line. */
const lastApplied = /^ {4}"?kubectl\.kubernetes\.io\/last-applied-configuration"?:/
const metadataField = /^ {2}(generation|managedFields|resourceVersion|selfLink):( |$)/

/**
 * Returns the server-managed field that each line belongs to, such as `status` or `managedFields`, or null for any
 * other line. Assumes Kubernetes YAML with two-space indents.
 */
export function serverManagedLines(lines: readonly (string | null)[]): readonly (string | null)[] {
  let inMetadata = false
  let section: { readonly name: string; readonly indent: number } | null = null
  return lines.map((line) => {
    if (line === null) return null
    const indent = line.length - line.trimStart().length
    if (
      section !== null &&
      (indent > section.indent || line === '' || line.startsWith(`${' '.repeat(section.indent)}- `))
    )
      return section.name
    section = null
    if (indent === 0 && line !== '') inMetadata = line === 'metadata:'
    if (/^status:( |$)/.test(line)) section = { name: 'status', indent }
    const field = inMetadata ? metadataField.exec(line)?.[1] : undefined
    if (field !== undefined) section = { name: field, indent }
    if (inMetadata && lastApplied.test(line)) section = { name: 'last-applied-configuration', indent }
    return section?.name ?? null
  })
}
