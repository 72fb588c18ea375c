import { blob, text } from '../../engine/columns'
import type { Statements } from '../../engine/statements'
import { idsPerRange } from './keyFilter'
import type { KeyLabels } from './keyTallies'

/** Labels the keys below a prefix by their next segment. A label is an index into `segments`. */
export function createKeySegments(statements: Statements, prefix: Uint8Array) {
  // The slash at the start of a key ends no segment.
  const skipped = Math.max(1, prefix.length)
  const select = statements
    .select({ segment: blob, ids: text("string_agg(CAST(id AS TEXT), ',')") })
    .from(`(SELECT id, CASE WHEN slash = 0 THEN key ELSE substr(key, 1, ${skipped} + slash) END AS segment
      FROM (SELECT id, key, instr(substr(key, ${skipped + 1}), ?) AS slash FROM key
        WHERE id >= ? AND id < ? AND substr(key, 1, ${prefix.length}) = ?) AS below) AS found GROUP BY segment`)
  const segments: Buffer[] = []
  const labelsOfSegments = new Map<string, number>()
  const ranges = new Map<number, Int32Array>()

  function labelsOfRange(range: number): Int32Array {
    const first = range * idsPerRange
    const labels = new Int32Array(idsPerRange).fill(-1)
    for (const { segment, ids } of select.all(Buffer.from('/'), first, first + idsPerRange, prefix)) {
      const label = labelsOfSegments.getOrInsertComputed(segment.toString('latin1'), () => segments.push(segment) - 1)
      for (const id of JSON.parse(`[${ids}]`)) labels[id - first] = label
    }
    return labels
  }

  const labelsOf: KeyLabels = (keyIds) =>
    Array.from(keyIds, (id) => {
      const label = ranges.getOrInsertComputed(Math.floor(id / idsPerRange), labelsOfRange)[id % idsPerRange] ?? -1
      return label < 0 ? null : label
    })
  return { segments, labelsOf }
}
