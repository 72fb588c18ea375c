import { type BurstChanges, engineAnnotation } from '../../../contract'
import { plural } from '../../../format/units'
import type { NotifiedAlert } from '../notification'
import type { Silencing } from '../silencing'

/** The engine counts every change of a burst. A channel hears only of those that were made outside its silences. */

type Count = Pick<NotifiedAlert, 'value' | 'isLowerBound' | 'changeId' | 'lastChangeMs'>

/** `before` is what this function last returned for the alert and channel. */
export function withoutSilenced(
  stored: NotifiedAlert,
  { sinceMs, latest }: BurstChanges,
  silencing: Silencing,
  before: NotifiedAlert | undefined,
): NotifiedAlert {
  const { labels, comparison, threshold } = stored
  const isSilenced = (atMs: number) => silencing.covers(labels, atMs)
  const heard = latest.filter(([, atMs]) => !isSilenced(atMs))
  const [changeId, lastChangeMs] = heard.at(-1) ?? []
  const older = (stored.value ?? 0) - latest.length
  const isLowerBound = older > 0 && silencing.overlaps(labels, sinceMs, latest[0]?.[1] ?? sinceMs)
  const hasAll = heard.length === latest.length
  if (hasAll && !isLowerBound) return { ...stored, lastChangeMs }
  const value = heard.length + (isLowerBound ? 0 : older)
  const isReached = hasAll || (comparison === '>=' ? value >= threshold : value > threshold)
  if (isReached && changeId !== undefined) return withCount(stored, { value, isLowerBound, changeId, lastChangeMs })
  // Silenced changes can prolong a burst that was reached without them.
  const wasReached = before !== undefined && !before.isSilencedBurst && !isSilenced(before.lastChangeMs ?? 0)
  return wasReached ? withCount(stored, before) : { ...withCount(stored, { value }), isSilencedBurst: true }
}

/** Drops the stored texts, which describe the newest change. `renderMessage` writes them again. */
function withCount(stored: NotifiedAlert, { value, isLowerBound, changeId, lastChangeMs }: Count): NotifiedAlert {
  const own = Object.entries(stored.annotations).filter(([name]) => name !== 'change_id' && engineAnnotation.test(name))
  return {
    ...stored,
    value,
    isLowerBound,
    changeId,
    lastChangeMs,
    summary: `${stored.cluster}: ${stored.rule}: ${isLowerBound ? 'at least ' : ''}${plural(value ?? 0, 'change')}`,
    annotations: { ...Object.fromEntries(own), ...(changeId && { change_id: changeId }) },
    wordings: undefined,
    needsDescription: true,
  }
}
