/** What the readers of JSON and protobuf tell the detector about a string. They judge nothing themselves. */

export interface Field {
  /** The name of the field or its list. For `value`, it is the `name` or `key` beside it, or else its parent's name. */
  readonly name: string
  /** The name of the object or list that has the field. */
  readonly parent: string
  /** Whether the object that has the field is an element of a list. */
  readonly isInElement?: boolean
  /** Whether `name` is the user's choice, as for a variable, and not a part of a schema. */
  readonly isLabelled?: boolean
  /** The name of the nearest object or list around `parent` that has a hint. */
  readonly outer?: string
  readonly isNumber?: boolean
  /** The preceding elements of a list, from the first that has a hint. Those of `args` follow those of `command`. */
  readonly previous: readonly string[]
}

/** Returns the text with placeholders for its credentials. */
export type Hide = (text: string, field: Field) => string

/** The sorted offsets at which a credential or its name can be. A string without one is not even decoded. */
export class Hints {
  constructor(private readonly offsets: readonly number[]) {}

  get isEmpty(): boolean {
    return this.offsets.length === 0
  }

  areWithin(start: number, end: number): boolean {
    let [low, high] = [0, this.offsets.length]
    while (low < high) {
      const middle = (low + high) >> 1
      if ((this.offsets[middle] as number) < start) low = middle + 1
      else high = middle
    }
    return (this.offsets[low] ?? end) < end
  }
}

export interface Edit {
  readonly start: number
  readonly end: number
  readonly bytes: Uint8Array
}

/** Returns `source[start, end)` with edits that do not overlap. */
export function edited(source: Buffer, edits: Edit[], start = 0, end = source.length): Buffer {
  const parts: Uint8Array[] = []
  let at = start
  for (const edit of edits.sort((a, b) => a.start - b.start)) {
    parts.push(source.subarray(at, edit.start), edit.bytes)
    at = edit.end
  }
  return Buffer.concat([...parts, source.subarray(at, end)])
}

export type Span = readonly [start: number, end: number]
