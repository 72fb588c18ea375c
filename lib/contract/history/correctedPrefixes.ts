/** The rules for prefixes that are marked as not configuration (ADR 0300). */

export const maxCorrections = { automation: 200, notConfiguration: 20 }

interface Selection {
  readonly significance?: readonly string[] | undefined
  readonly people?: string | undefined
  readonly key?: string | undefined
  readonly keyBase64?: string | undefined
  readonly prefix?: string | undefined
}

/**
 * Returns the marked prefixes that a list or a rule leaves out. It must ask for edits, and must not name those keys.
 * Each mark is judged by itself, so that adding one never selects more.
 */
export function prefixesLeftOut(marked: readonly string[] = [], selection: Selection): string[] {
  const { significance = [], people, key, keyBase64, prefix = '' } = selection
  const isOfEdits = people === 'true' || (significance.length > 0 && !significance.includes('status'))
  if (!isOfEdits || (key ?? keyBase64) !== undefined) return []
  return marked.filter((one) => one !== prefix && one.startsWith(prefix))
}

/** Says why a prefix cannot be marked. A mark must never hide a Kubernetes object, such as a RoleBinding. */
export function prefixProblem(prefix: string, kubernetesPrefixes: readonly string[]): string | null {
  if (prefix === '/') return 'covers every key'
  const root = kubernetesPrefixes
    .map((one) => `${one}/`)
    .find((one) => one.startsWith(prefix) || prefix.startsWith(one))
  return root === undefined ? null : `covers Kubernetes objects under ${root}. Use the routine setting for a resource`
}
