import { deflateRawSync, inflateRawSync } from 'node:zlib'
import { firstIndex } from '../../core/firstIndex'
import { readVarint, varintsOf } from '../value/varint'

/**
 * Encodes the distinct summaries of a few hundred consecutive changes as one deflated page. That takes a tenth of their
 * size as rows.
 *
 * Format: deflate(varint count ‖ (varint ID delta ‖ varint text length) … ‖ (text ‖ newline) …)
 */

export type SummaryPage = ReturnType<typeof unpackSummaries>

/** Keeps a corrupt page from exhausting memory. */
const maxPageBytes = 64 * 1024 * 1024
/** The expected compression ratio. A buffer of that size lets a page inflate in one chunk. */
const expectedRatio = 10
const newline = 0x0a

/** `texts` must be sorted by ID. */
export function packSummaries(texts: readonly (readonly [id: number, text: string])[]): Buffer {
  const heads: number[] = [texts.length]
  const bodies: Buffer[] = []
  let before = 0
  for (const [id, text] of texts) {
    const bytes = Buffer.from(text)
    heads.push(id - before, bytes.length)
    bodies.push(bytes, Buffer.of(newline))
    before = id
  }
  return deflateRawSync(Buffer.concat([varintsOf(heads), ...bodies]), { level: 6 })
}

/** Throws if the bytes are corrupt. */
export function unpackSummaries(packed: Uint8Array) {
  const bytes = inflateRawSync(packed, { maxOutputLength: maxPageBytes, chunkSize: 64 + expectedRatio * packed.length })
  const count = readVarint(bytes, 0)
  const ids: number[] = []
  /** The start offset of each text, followed by the end of the last one. */
  const starts: number[] = []
  let at = count.end
  let [id, start] = [0, 0]
  for (let i = 0; i < count.value; i++) {
    const delta = readVarint(bytes, at)
    const length = readVarint(bytes, delta.end)
    at = length.end
    id += delta.value
    ids.push(id)
    starts.push(start)
    start += length.value + 1
  }
  const body = at
  if (body + start !== bytes.length) throw new RangeError('a summary page is truncated')
  starts.push(start)

  function textAt(index: number): string | null {
    const from = starts[index]
    const to = starts[index + 1]
    if (from === undefined || to === undefined) return null
    return bytes.toString('utf8', body + from, body + to - 1)
  }

  return {
    textOf: (wanted: number): string | null => textAt(indexOf(ids, wanted)),
    texts: (): ReadonlyMap<number, string> => new Map(ids.map((id, index) => [id, textAt(index) ?? ''])),
  }
}

function indexOf(ascending: readonly number[], wanted: number): number {
  const at = lastAtOrBelow(ascending, wanted)
  return ascending[at] === wanted ? at : -1
}

function lastAtOrBelow(ascending: readonly number[], wanted: number): number {
  return firstIndex(0, ascending.length, (at) => (ascending[at] ?? 0) > wanted) - 1
}
