/** The part of a cluster that is recorded. A key must pass all four lists. An empty list does not filter. */
export interface RecordingScope {
  /** Key prefixes, in sorted order. No prefix starts with another prefix of the list. */
  readonly include: readonly string[]
  readonly exclude: readonly string[]
  readonly namespaces: readonly string[]
  readonly excludeNamespaces: readonly string[]
}

export const scopeLists = ['include', 'exclude', 'namespaces', 'excludeNamespaces'] as const

export const isSameScope = (a: RecordingScope | null, b: RecordingScope | null): boolean =>
  scopeLists.every((list) => JSON.stringify(a?.[list] ?? []) === JSON.stringify(b?.[list] ?? []))

/** Describes a scope in words, such as `keys under /team/, except keys under /team/tmp/`. */
export function scopeText(scope: RecordingScope | null): string {
  if (scope === null) return 'all keys'
  const keys = (prefixes: readonly string[]) => (prefixes.length === 0 ? [] : [`keys under ${prefixes.join(', ')}`])
  const named = (names: readonly string[]) =>
    names.length === 0 ? [] : [`namespace${names.length === 1 ? '' : 's'} ${names.join(', ')}`]
  const included = [...keys(scope.include), ...named(scope.namespaces)].join(' in ') || 'all keys'
  const excluded = [...keys(scope.exclude), ...named(scope.excludeNamespaces)].join(' and ')
  return excluded === '' ? included : `${included}, except ${excluded}`
}

/** False if the prefix lists rule out every key under this prefix. */
export function mayRecordUnder(scope: RecordingScope | null, prefix: string): boolean {
  if (scope === null) return true
  if (scope.exclude.some((excluded) => prefix.startsWith(excluded))) return false
  return scope.include.length === 0 || scope.include.some((one) => one.startsWith(prefix) || prefix.startsWith(one))
}

/** A change of scope starts a new epoch, which begins with a gap with this reason. An earlier epoch covers that gap. */
export const earlierScope = 'recorded in an earlier epoch with another scope'
