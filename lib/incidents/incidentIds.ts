import { lengthOf, overlaps, type TimeSpan, widened } from '../core/time/timeSpan'

/**
 * An incident's ID is its start time, such as `20270105T140210Z`, so every process derives the same ID without storing
 * it. If later evidence moves the start, the incident keeps the ID that was issued first. A lookup accepts the ID of
 * any time within the incident.
 */

const maxIssued = 2_000
const dayMs = 86_400_000
const shiftMs = 30_000

const idAt = (ms: number) => new Date(ms).toISOString().replace(/[-:]|\.\d+/g, '')

/** Returns NaN if the text is not an ID. */
export function timeOfId(id: string): number {
  const parts = /^(\d{4})(\d\d)(\d\dT\d\d)(\d\d)(\d\dZ)$/.exec(id)
  return parts === null ? Number.NaN : Date.parse(`${parts[1]}-${parts[2]}-${parts[3]}:${parts[4]}:${parts[5]}`)
}

function isSame(known: TimeSpan, incident: TimeSpan): boolean {
  if (!overlaps(widened(known, 5_000), incident)) return false
  // Only a limited period is analyzed, so a very long incident appears to start later over time. Allow a day for that.
  return known.fromMs >= incident.fromMs - (lengthOf(incident) > dayMs ? dayMs : shiftMs)
}

/** Adds IDs to `incidents`, which must be oldest first. Reuses and updates the cluster's earlier IDs in `issued`. */
export function withIds<T extends TimeSpan>(
  incidents: readonly T[],
  issued: Map<string, TimeSpan>,
): (T & { id: string })[] {
  const taken = new Set<string>()
  // Assign IDs newest first. Otherwise a long incident could take the ID of a later one that it overlaps.
  const named = incidents.toReversed().map((incident) => {
    const [known] = [...issued]
      .filter(([id, span]) => !taken.has(id) && isSame(span, incident))
      .sort(([, a], [, b]) => a.fromMs - b.fromMs)
    const id = known?.[0] ?? idAt(incident.fromMs)
    taken.add(id)
    issued.set(id, { fromMs: incident.fromMs, toMs: incident.toMs })
    return { ...incident, id }
  })
  for (const id of [...issued.keys()].slice(0, -maxIssued)) issued.delete(id)
  return named.reverse()
}
