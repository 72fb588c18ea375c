import { byteText } from '../../../../core/text/byteText'
import { blob, int } from '../../engine/columns'
import type { Statements } from '../../engine/statements'
import type { Tallies } from './tallyReader'

const slash = 0x2f

/** Groups the counts of keys by their next segment below a prefix. A label is an index into `segments`. */
export function createKeySegments(statements: Statements, prefix: Uint8Array) {
  const select = statements.select({ id: int, key: blob }).from(`key WHERE id ${statements.dialect.inIntegers}`)
  const segments: Buffer[] = []
  const labelsOfSegments = new Map<string, number>()
  /** Null for a key outside the prefix. */
  const labels = new Map<number, number | null>()

  function labelOf(key: Buffer): number | null {
    if (!key.subarray(0, prefix.length).equals(prefix)) return null
    // The slash at the start of a key ends no segment.
    const end = key.indexOf(slash, Math.max(1, prefix.length)) + 1
    const segment = end === 0 ? key : key.subarray(0, end)
    const label = labelsOfSegments.get(byteText(segment)) ?? segments.push(segment) - 1
    labelsOfSegments.set(byteText(segment), label)
    return label
  }

  async function* grouped(byKey: Tallies): Tallies {
    for await (const rows of byKey) {
      const unknown = new Set(rows.flatMap(({ label }) => (labels.has(label) ? [] : [label])))
      if (unknown.size > 0)
        for (const { id, key } of select.all(JSON.stringify([...unknown]))) labels.set(id, labelOf(key))
      yield rows.flatMap((row) => {
        const label = labels.get(row.label) ?? null
        return label === null ? [] : [{ ...row, label }]
      })
    }
  }

  return { segments, grouped }
}
