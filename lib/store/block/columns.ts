import { readVarints, varintsOf } from '../value/varint'

/** The encodings of a block's columns, before their compression. A column has a number for each change or key. */

export type Numbers = ArrayLike<number>

interface Codec {
  encode(numbers: Numbers): Uint8Array
  decode(bytes: Uint8Array): Numbers
}

const plain: Codec = { encode: varintsOf, decode: readVarints }

/** For numbers that never decrease. It stores their differences. */
const ascending: Codec = {
  encode(numbers) {
    const steps = new Float64Array(numbers.length)
    for (let at = 0; at < steps.length; at++) steps[at] = (numbers[at] ?? 0) - (at > 0 ? (numbers[at - 1] ?? 0) : 0)
    return varintsOf(steps)
  },
  decode(bytes) {
    const numbers = readVarints(bytes)
    for (let at = 1; at < numbers.length; at++) numbers[at] = (numbers[at] ?? 0) + (numbers[at - 1] ?? 0)
    return numbers
  },
}

/**
 * For indexes into a list of the block. Most reads need them, so they have a fixed width and need no decoding. The last
 * byte is that width, which is 4 only in a revision with over 65,535 changes.
 */
const indexes: Codec = {
  encode(numbers) {
    const array = numbers.length > 0xffff ? Uint32Array.from(numbers) : Uint16Array.from(numbers)
    return Buffer.concat([new Uint8Array(array.buffer), Uint8Array.of(array.BYTES_PER_ELEMENT)])
  },
  decode(bytes) {
    // The copy is aligned.
    const { buffer } = new Uint8Array(bytes.subarray(0, -1))
    return bytes.at(-1) === 4 ? new Uint32Array(buffer) : new Uint16Array(buffer)
  },
}

export const columnCodecs = {
  kindOfRow: indexes,
  /** The IDs of the block's keys. */
  keyIds: ascending,
  keyOfRow: indexes,
  /** Each revision, less the one after which the block begins. */
  offsets: ascending,
  ordinals: plain,
  /** Each time, less that of the first change. */
  times: ascending,
  sizes: plain,
  /** Indexes into the block's distinct summaries, which only its words have. */
  summaryOfRow: indexes,
} as const satisfies Record<string, Codec>

export type ColumnName = keyof typeof columnCodecs
