import { branchesOf } from '@/app/_client/keyName'

/**
 * Returns the open branches that are under `base` and whose ancestors are all open, so that they can be fetched in
 * parallel. Open branches with non-UTF-8 names are always included.
 */
export function branchesToFetch(open: readonly string[], base: string): readonly string[] {
  const set = new Set(open)
  return [...set].filter((id) => {
    if (!id.endsWith('/')) return id.startsWith('base64:')
    if (!id.startsWith(base) || id === base) return false
    return branchesOf(id).every((ancestor) => ancestor.length <= base.length || ancestor === id || set.has(ancestor))
  })
}
