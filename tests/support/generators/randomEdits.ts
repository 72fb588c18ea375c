import { isDeepStrictEqual } from 'node:util'

export interface Edit {
  readonly kind: 'set' | 'delete' | 'insert' | 'remove' | 'move'
  /** For an edit of a list, the list before the edit and the element that was touched. */
  readonly list?: readonly unknown[]
  readonly element?: unknown
}

const isContainer = (value) => typeof value === 'object' && value !== null

const containersIn = (value) => (isContainer(value) ? [value, ...Object.values(value).flatMap(containersIn)] : [])

/** Copies a value, and gives every text and number in it a value that no other has. */
function unlike(value, tag: number) {
  if (Array.isArray(value)) return value.map((item) => unlike(item, tag))
  if (isContainer(value))
    return {
      extra: `new-${tag}`,
      ...Object.fromEntries(Object.entries(value).map(([name, field]) => [name, unlike(field, tag)])),
    }
  return typeof value === 'number' ? value + tag : `${value}-${tag}`
}

export const isDistinct = (list: readonly unknown[]) =>
  list.every((item, at) => list.findIndex((other) => isDeepStrictEqual(item, other)) === at)

/** Makes one edit in place. Two of three edits are of a list, if the value has one. */
export function editAtRandom(random: () => number, root: object): Edit {
  const below = (count: number) => Math.floor(random() * count)
  const all = containersIn(root)
  const lists = all.filter((one) => Array.isArray(one) && one.length > 0)
  const tag = 100_000 + below(100_000)
  if (lists.length === 0 || random() < 1 / 3) {
    const maps = all.filter((one) => !Array.isArray(one))
    const map = maps[below(maps.length)]
    const name = [...Object.keys(map), `field-${tag}`][below(Object.keys(map).length + 1)]
    const isDeleted = name in map && random() < 0.3
    if (isDeleted) delete map[name]
    else map[name] = `new-${tag}`
    return { kind: isDeleted ? 'delete' : 'set' }
  }
  const edited = lists[below(lists.length)]
  const [list, at] = [structuredClone(edited), below(edited.length)]
  const kind = (['insert', 'remove', 'move'] as const)[below(edited.length > 1 ? 3 : 2)]
  const element = kind === 'insert' ? unlike(edited[at], tag) : edited.splice(at, 1)[0]
  if (kind === 'insert') edited.splice(below(edited.length + 1), 0, element)
  if (kind === 'move') edited.splice((at + 1 + below(edited.length)) % (edited.length + 1), 0, element)
  return { kind, list, element }
}
