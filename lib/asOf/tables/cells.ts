import type { JsonObject } from '../../core/json/jsonObject'
import { objectIn, objectsIn, textIn, textsIn } from '../../kubernetes/dependencies/paths'

/** The parts that tables share. They follow `pkg/printers/internalversion/printers.go` of Kubernetes. */

/** `ago` gives the age of a time at the time that is served. */
export type Cell = (object: JsonObject, ago: (time: string) => string) => unknown

/** By title. A title that starts with `+` is shown only with `-o wide`. */
export type Columns = Readonly<Record<string, Cell>>

export const text =
  (path: string, otherwise = ''): Cell =>
  (object) =>
    textIn(object, path) || otherwise

export const age: Cell = (object, ago) => ago(textIn(object, 'metadata.creationTimestamp'))

const seconds = { s: 1, m: 60, h: 3_600, d: 86_400, y: 365 * 86_400 }
type Unit = keyof typeof seconds

/** Each row has the duration below which it applies, and its units. */
const precisions: readonly [below: number, Unit, Unit?][] = [
  [2 * seconds.m, 's'],
  [10 * seconds.m, 'm', 's'],
  [3 * seconds.h, 'm'],
  [8 * seconds.h, 'h', 'm'],
  [2 * seconds.d, 'h'],
  [8 * seconds.d, 'd', 'h'],
  [2 * seconds.y, 'd'],
  [8 * seconds.y, 'y', 'd'],
]

/** The clocks of a cluster can be ahead of the recorded times, so a negative duration counts as zero. */
export function humanDuration(ms: number): string {
  if (Number.isNaN(ms)) return '<unknown>'
  const total = Math.max(0, Math.floor(ms / 1000))
  const [, unit = 'y', smaller] = precisions.find(([below]) => total < below) ?? []
  const rest = smaller ? Math.floor((total % seconds[unit]) / seconds[smaller]) : 0
  return `${Math.floor(total / seconds[unit])}${unit}${rest > 0 ? `${rest}${smaller}` : ''}`
}

export const firstOf = (items: readonly unknown[], max = 3, separator = ','): string =>
  `${items.slice(0, max).join(separator)}${items.length > max ? ` + ${items.length - max} more...` : ''}`

const labelPairs = (labels: JsonObject) =>
  Object.entries(labels).map(([key, value]) => ({ key, text: `${key}=${value}` }))

const joinByKey = (parts: readonly { key: string; text: string }[]) =>
  parts
    .toSorted((a, b) => Number(a.key > b.key) - Number(a.key < b.key))
    .map(({ text }) => text)
    .join(',') || '<none>'

export const labels =
  (path: string): Cell =>
  (object) =>
    joinByKey(labelPairs(objectIn(object, path)))

export const selector =
  (path: string): Cell =>
  (object) => {
    const expressions = objectsIn(object, `${path}.matchExpressions`).map((one) => {
      const key = textIn(one, 'key')
      const operator = textIn(one, 'operator').toLowerCase()
      if (operator.endsWith('in'))
        return { key, text: `${key} ${operator} (${textsIn(one, 'values').sort().join(',')})` }
      return { key, text: operator === 'exists' ? key : `!${key}` }
    })
    return joinByKey([...labelPairs(objectIn(object, `${path}.matchLabels`)), ...expressions])
  }
