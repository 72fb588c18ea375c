import { AppError } from '../../core/errors'
import { type PathStep, pathText } from '../../core/json/jsonPath'
import { printKey } from '../../core/text/printedKey'
import type { Scope } from '../../history/common/scope'
import { isJsonObject } from '../../kubernetes/decode/decodeObject'
import { recogniseValue } from '../../kubernetes/decode/recogniseValue'
import { hasPlaceholder, isPlaceholder } from '../../kubernetes/redact/placeholder'
import { withSealsOpen } from '../../redaction/withSealsOpen'
import type { ClusterRef, ValueRow } from '../../store'

/** Lists the fields of a version that have a sealed credential, and opens one of them. */

const maxFields = 100
const maxDepth = 200
/** The path of a value that has no fields. */
const wholeValue = '.'

type Place = readonly (string | number)[]

function contentOf(value: Uint8Array): unknown {
  const recognised = recogniseValue(value)
  return 'object' in recognised ? recognised.object : Buffer.from(value).toString()
}

function placesOf({ isSealed, value }: ValueRow): Map<string, Place> {
  const places = new Map<string, Place>()
  function visit(part: unknown, place: Place, path: readonly PathStep[]): void {
    if (places.size >= maxFields || place.length > maxDepth) return
    if (typeof part === 'string' && hasPlaceholder(part)) places.set(pathText(path) || wholeValue, place)
    else if (isJsonObject(part))
      for (const [name, inner] of Object.entries(part)) visit(inner, [...place, name], [...path, name])
    else if (Array.isArray(part)) {
      const names = part.map((inner) =>
        isJsonObject(inner) && /^[\w.-]+$/.test(`${inner.name ?? ''}`) ? inner.name : null,
      )
      const isNamed = !names.includes(null) && new Set(names).size === names.length
      for (const [at, inner] of part.entries())
        visit(inner, [...place, at], [...path, isNamed ? { name: String(names[at]) } : at])
    }
  }
  if (isSealed && value !== null) visit(contentOf(value), [], [])
  return places
}

export const sealedFieldsOf = (row: ValueRow): string[] => [...placesOf(row).keys()]

export async function unsealField(scope: Scope, cluster: ClusterRef, row: ValueRow, field: string): Promise<string> {
  const places = placesOf(row)
  const place = places.get(field)
  if (place === undefined)
    throw new AppError('NOT_FOUND', noFieldMessage(row, [...places.keys()]), { subject: 'unseal' })
  const purpose = `Shown: ${field} of ${printKey(row.key)} at revision ${row.revision}.`
  const { reader } = await withSealsOpen(scope, cluster, purpose)
  const opened = await reader.valueAt(cluster, row.epoch, row.key, row.revision, { orLastKept: true })
  if (opened?.isSealed) throw new AppError('NOT_FOUND', missingKeyMessage, { subject: 'unseal' })
  const content = place.reduce((part: unknown, step) => Object(part)[step], opened?.value && contentOf(opened.value))
  const shown = place.reduce((part: unknown, step) => Object(part)[step], row.value && contentOf(row.value))
  if (content == null || content === shown || (typeof content === 'string' && isPlaceholder(content)))
    throw new AppError('NOT_FOUND', notSealedMessage, { subject: 'unseal' })
  return String(content)
}

function noFieldMessage({ value, isMasked }: ValueRow, fields: readonly string[]): string {
  if (value === null)
    return `${isMasked ? 'A redaction rule hides this value' : 'This value is redacted'}, so it cannot be shown.`
  return fields.length === 0
    ? 'This version has no sealed fields.'
    : `This version has no such sealed field. It has: ${fields.join(', ')}`
}

const notSealedMessage =
  'This field is redacted and not sealed, so it cannot be shown. A redaction rule covers it, or version 1.x removed it from a URL.'

export const missingKeyMessage =
  'This version was sealed with another secret key. If you have that key, add it to ETCDSCOPE_SECRET_KEY.'
