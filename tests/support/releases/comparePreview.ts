import { isDeepStrictEqual } from 'node:util'
import { parse } from 'yaml'
import { type Fields, fieldsOf, isWithin } from './objectFields'
import type { ClusterState } from './releaseDriver'

/** Compares the preview of a rollback with what its commands did. */

export interface Comparison {
  /** The differences that the preview had not marked as unknown. */
  readonly wrong: string[]
  /** The fields of the objects that the preview lists or marks. The other objects are compared, but not counted. */
  readonly fields: number
  readonly marked: number
}

const shownFields = (title: string, text: string): Fields =>
  title.startsWith('/') ? new Map(text === '' ? [] : [['value', text.trim()]]) : fieldsOf(parse(text) ?? undefined)

export function comparePreview(preview, before: ClusterState, after: ClusterState): Comparison {
  const comparison = { wrong: [] as string[], fields: 0, marked: 0 }
  const listed = new Map<string, { before: string; after: string }>(preview.objects.map((one) => [one.title, one]))
  for (const title of new Set([...before.keys(), ...after.keys(), ...listed.keys()])) {
    const marks = (preview.helm?.unknown ?? []).filter(({ object }) => object === title)
    const [was = new Map(), is = new Map()] = [before.get(title), after.get(title)]
    const shown = listed.get(title)
    const [from, to] = [shownFields(title, shown?.before ?? ''), shownFields(title, shown?.after ?? '')]
    for (const field of new Set([...was.keys(), ...is.keys(), ...from.keys(), ...to.keys()])) {
      const isMarked = marks.some((mark) => mark.field === null || isWithin(field, mark.field))
      if (shown !== undefined || marks.length > 0) comparison.fields++
      if (isMarked) comparison.marked++
      const isChanged = shown?.after === '' || !isDeepStrictEqual(from.get(field), to.get(field))
      const expected = (isChanged ? to : was).get(field)
      const report = (text: string, ...values: unknown[]) =>
        comparison.wrong.push(`${title} ${field} ${text}: ${values.map((one) => JSON.stringify(one)).join(', not ')}`)
      if (!isMarked && !isDeepStrictEqual(is.get(field), expected)) report('became', is.get(field), expected)
      if (!isMarked && from.has(field) && !isDeepStrictEqual(was.get(field), from.get(field)))
        report('was', was.get(field), from.get(field))
    }
  }
  return comparison
}
