/** Lists the values that differ between two environments, as short texts for the columns of a table. */
import type { CompareItem } from '../contract'
import { stringifyExactJson } from '../core/json/exactJson'
import { createDocumentReader, type DocumentReader } from '../kubernetes/decode/exactDocument'
import { plainText } from '../kubernetes/decode/plainText'
import { type Difference, differences } from '../kubernetes/describe/differences'
import { documentChange, maxSummarizedYaml } from '../kubernetes/describe/documentChange'
import { dotted } from '../kubernetes/describe/phrases'
import { sizeText } from '../kubernetes/describe/sizeText'
import type { SecretEntry } from '../kubernetes/redact/secretEntries'
import { parseJson } from './plainSummary'

export type ComparedFields = Pick<CompareItem, 'fields' | 'hasMoreFields'>
type Field = NonNullable<CompareItem['fields']>[number]

const maxFields = 8
const maxLength = 160

export const firstFields = (fields: Field[], isPartial = false): ComparedFields => ({
  fields: fields.slice(0, maxFields),
  ...((isPartial || fields.length > maxFields) && { hasMoreFields: true }),
})

export function comparedFields(list: readonly Difference[]): ComparedFields {
  const read = createDocumentReader(maxSummarizedYaml)
  return firstFields(list.slice(0, maxFields + 1).flatMap((difference) => fieldsOf(difference, read)))
}

/** Compares two values that are not Kubernetes objects. Binary values have no fields. */
export function comparedValues(before: Uint8Array, after: Uint8Array): ComparedFields {
  const old = parseJson(before)
  const fresh = parseJson(after)
  const found = old === undefined || fresh === undefined ? [] : differences(old, fresh, [], maxFields + 1)
  if (found.length > 0) return comparedFields(found)
  const whole = { path: [], before: plainText(before), after: plainText(after) }
  if (whole.before === null || whole.after === null) return {}
  return comparedFields([whole])
}

export function comparedEntries(before: readonly SecretEntry[] | null, after: readonly SecretEntry[] | null): Field[] {
  if (before === null || after === null) return []
  const textOf = (entry?: SecretEntry) => (entry === undefined ? null : `redacted, ${sizeText(entry.valueBytes)}`)
  return [...new Set([...before, ...after].map(({ name }) => name))].flatMap((name) => {
    const [old, fresh] = [before, after].map((entries) => entries.find((entry) => entry.name === name))
    if (old && fresh && Buffer.compare(old.fingerprint, fresh.fingerprint) === 0) return []
    return {
      path: `data.${name}`,
      from: textOf(old),
      to: old && fresh ? `another value, ${textOf(fresh)}` : textOf(fresh),
    }
  })
}

function fieldsOf(difference: Difference, read: DocumentReader): Field[] {
  const { before, after } = difference
  // Every field of a Pod template has this start, which would fill a narrow column.
  const path = dotted(difference.path).replace(/^spec\.((jobTemplate\.spec\.)?template\.spec\.)?/, '')
  const areTexts = typeof before === 'string' && typeof after === 'string'
  const inner = (areTexts && documentChange(before, after, read)?.found) || []
  if (inner.length === 0) return [{ path: path || 'value', ...excerpts(difference) }]
  return inner.map((one) => ({ path: [path, dotted(one.path)].filter(Boolean).join(': '), ...excerpts(one) }))
}

/** A long text starts at the line of its first difference, or shortly before that difference. */
function excerpts({ before, after }: Difference): Omit<Field, 'path'> {
  const isQuoted = typeof before !== typeof after && before !== undefined && after !== undefined
  const textOf = (value: unknown) =>
    value === undefined
      ? null
      : typeof value === 'string' && value !== '' && !isQuoted
        ? value
        : stringifyExactJson(value)
  const from = textOf(before)
  const to = textOf(after)
  const start = from === null || to === null ? 0 : startOfDifference(from, to)
  const excerpt = (text: string | null) =>
    text &&
    `${start > 0 ? '…' : ''}${text.slice(start, start + maxLength).toWellFormed()}${text.length > start + maxLength ? '…' : ''}`
  return { from: excerpt(from), to: excerpt(to) }
}

function startOfDifference(from: string, to: string): number {
  let shared = 0
  while (shared < from.length && from[shared] === to[shared]) shared++
  const lineStart = from.slice(0, shared).lastIndexOf('\n') + 1
  const isLong = Math.max(from.length, to.length) > maxLength && shared - lineStart > maxLength / 2
  return isLong ? shared - maxLength / 8 : lineStart
}
