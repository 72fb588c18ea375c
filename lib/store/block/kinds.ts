import { readVarints, varintsOf } from '../value/varint'

/** A kind is what a filter can know of a change without its key. A block has about one kind for every 100 changes. */

/** The IDs are those of labels and of `audit_word`. A missing one is 0. */
export interface Kind {
  resourceId: number
  namespaceId: number
  managerId: number
  whoId: number
  /** The column `change.kind`, without the source of its time. */
  code: number
  /** The column `change.marks`, unsigned. */
  marks: number
}

export const opOf = (code: number): number => code & 3
export const significanceOf = (code: number): number => (code >> 2) & 7
export const originOf = (code: number): number => (code >> 5) & 1
export const codeBits = 0b1011_1111
export const markBits = 0xffff

const fields = ['resourceId', 'namespaceId', 'managerId', 'whoId', 'code', 'marks'] as const
const width = fields.length + 1

export const emptyKind = (): Kind => ({ resourceId: 0, namespaceId: 0, managerId: 0, whoId: 0, code: 0, marks: 0 })

/** The kinds of a block with their numbers of changes. The format is a varint for each field, and one for that number. */
export class Kinds {
  readonly #numbers: ArrayLike<number>
  readonly length: number

  constructor(numbers: ArrayLike<number>) {
    this.#numbers = numbers
    this.length = numbers.length / width
  }

  static decode = (bytes: Uint8Array) => new Kinds(readVarints(bytes))

  encode = (): Uint8Array => varintsOf(this.#numbers)

  changesOf = (index: number): number => this.#numbers[index * width + fields.length] ?? 0

  /** Returns a number for each kind. `of` must not keep its argument, which is reused because there can be millions. */
  map(of: (kind: Readonly<Kind>, index: number) => number): Int32Array {
    const numbers = this.#numbers
    const results = new Int32Array(this.length)
    const kind = emptyKind()
    for (let index = 0, at = 0; index < this.length; index++, at += width) {
      kind.resourceId = numbers[at] ?? 0
      kind.namespaceId = numbers[at + 1] ?? 0
      kind.managerId = numbers[at + 2] ?? 0
      kind.whoId = numbers[at + 3] ?? 0
      kind.code = numbers[at + 4] ?? 0
      kind.marks = numbers[at + 5] ?? 0
      results[index] = of(kind, index)
    }
    return results
  }
}

/** Numbers the kinds of some changes in the order in which they first occur. `columns` has each field of each change. */
export function collectKinds(columns: Readonly<Record<keyof Kind, ArrayLike<number>>>, changes: number) {
  const inOrder = fields.map((field) => columns[field])
  const numbers: number[] = []
  const kindOfRow = new Uint32Array(changes)
  const byHash = new Map<number, number>()
  for (let row = 0; row < changes; row++) {
    let hash = 0
    for (const column of inOrder) hash = Math.imul(hash + (column[row] ?? 0), 0x9e3779b1) >> 2
    let start = byHash.get(hash)
    while (start !== undefined && !isSame(numbers, start, inOrder, row)) start = byHash.get(++hash)
    if (start === undefined) {
      start = numbers.length
      byHash.set(hash, start)
      numbers.push(...inOrder.map((column) => column[row] ?? 0), 0)
    }
    numbers[start + fields.length] = (numbers[start + fields.length] ?? 0) + 1
    kindOfRow[row] = start / width
  }
  return { kinds: new Kinds(numbers), kindOfRow }
}

function isSame(numbers: readonly number[], start: number, columns: readonly ArrayLike<number>[], row: number) {
  for (let field = 0; field < columns.length; field++)
    if (numbers[start + field] !== columns[field]?.[row]) return false
  return true
}
