import type { Change } from '@/lib/contract'
import type { PastPoint } from '@/lib/format/asOfCommand'

/**
 * Returns a recorded point at which the object had the selected version, or was about to be deleted. The revision of a
 * version that a read of all keys found lies in a gap, so the last point before the next version stands in for it.
 */
export function pointOfVersion(versions: readonly Change[], selected: Change): PastPoint {
  const { epoch } = selected
  const at = versions.indexOf(selected) + (selected.op === 'delete' ? 1 : 0)
  const version = versions[at] ?? selected
  const next = versions[at - 1]
  if (selected.op !== 'delete' && selected.origin === 'watch') return { at: selected.revision, epoch }
  if (next?.epoch !== epoch) return { at: 'now', epoch }
  return { at: next.origin === 'watch' ? String(BigInt(next.revision) - 1n) : version.revision, epoch }
}
