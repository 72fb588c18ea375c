import type { ResourceCursor } from '../../store'

type Cursors = ReadonlyMap<string, ResourceCursor>

const leases = 'leases.coordination.k8s.io'
/**
 * Leases always advance. After a restart, the renewals since their saved cursor are received again and skipped. If that
 * revision has expired, their gap can start up to 30 seconds early.
 */
const maxSkippedReports = 5

/**
 * Returns a function that saves only what has changed since its last call. Cursors are reported every five seconds, and
 * saving each report would cost an idle cluster a transaction that reads the cursors of all resources.
 */
export function createCursorSaver(save: (cursors: Cursors, isPartial: boolean) => Promise<void>) {
  let saved: Cursors | null = null
  let skipped = 0
  return async (cursors: Cursors): Promise<void> => {
    const isSameKind = ([name, { missingSinceMs, isCustom }]: [string, ResourceCursor]) =>
      saved?.get(name)?.missingSinceMs === missingSinceMs && saved.get(name)?.isCustom === isCustom
    const isPartial = saved?.size === cursors.size && [...cursors].every(isSameKind)
    const moved = new Map([...cursors].filter(([name, { revision }]) => saved?.get(name)?.revision !== revision))
    if (isPartial && moved.size === 0) return
    if (isPartial && moved.size === 1 && moved.has(leases) && skipped++ < maxSkippedReports) return
    await save(isPartial ? moved : cursors, isPartial)
    saved = cursors
    skipped = 0
  }
}
