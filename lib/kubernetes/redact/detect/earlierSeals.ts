import { placeholderPattern } from '../../../core/text/placeholderText'
import { placeholderOf } from '../placeholder'
import type { Field, Hide } from './field'

/**
 * What the previous version of a key has sealed stays sealed while it is unchanged, even if today's rule would clear it.
 * Otherwise, the first write after an upgrade would appear to change it.
 */

interface Seal {
  /** The name before the placeholder, and what separates the two. Null at the start of a string. */
  readonly after: string | null
  readonly bytes: number
  readonly placeholder: string
}

const placeholders = new RegExp(String.raw`\[${placeholderPattern}\]|${placeholderPattern}`, 'g')
const contextLength = 100
/** Any text before the name can have changed. */
const nameAtEnd = /[\w.-]*\W*(?:value\W*)?$/
/** The text is untrusted, so the bytes that are searched and hashed are limited. */
const maxWork = 50_000_000
const workOfFingerprint = 2_000

/** A setting that merely equals a password must stay readable, or its placeholder would reveal that. */
const placeOf = ({ name, previous }: Field) => `${name} ${previous.at(-1)?.match(/^-[\w.-]+$/) ?? ''}`

const placeholdersIn = (value: Buffer): string[] => value.toString('latin1').match(placeholders) ?? []

export function lacksPlaceholders(value: Buffer, previous: Buffer): boolean {
  const own = Map.groupBy(placeholdersIn(value), (one) => one)
  return placeholdersIn(previous).some((one) => own.get(one)?.pop() === undefined)
}

/** Pass each string of the previous version to `collect`, and then those of the new one to `repeat`. */
export function createEarlierSeals(key: Uint8Array): { collect: Hide; repeat: Hide } {
  const byPlace = new Map<string, Seal[]>()
  let work = 0

  function withSeal(text: string, { after, bytes, placeholder }: Seal): string {
    work += text.length + contextLength
    for (let at = text.indexOf(after ?? ''); at >= 0 && work < maxWork; at = text.indexOf(after, at + 1)) {
      work += workOfFingerprint + bytes
      const start = at + (after?.length ?? 0)
      const part = Buffer.from(text.slice(start, start + bytes)).toString('utf8', 0, bytes)
      if (placeholder.includes(placeholderOf(part, key)))
        return text.slice(0, start) + placeholder + text.slice(start + part.length)
      if (after === null) break
    }
    return text
  }

  return {
    collect(text, field) {
      for (const { 0: placeholder, 1: inline, 3: whole, index } of text.matchAll(placeholders)) {
        const [before = ''] = nameAtEnd.exec(text.slice(Math.max(0, index - contextLength), index)) ?? []
        const seals = byPlace.getOrInsert(placeOf(field), [])
        seals.push({ after: index === 0 ? null : before, bytes: Number(inline ?? whole), placeholder })
      }
      return text
    },
    repeat(text, field) {
      let hidden = text
      for (const seal of byPlace.get(placeOf(field)) ?? []) {
        if (work >= maxWork) break
        hidden = withSeal(hidden, seal)
      }
      return hidden
    },
  }
}
