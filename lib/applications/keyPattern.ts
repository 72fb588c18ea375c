import { escapeRegExp } from '../core/text/escapeRegExp'

export interface PatternMatch {
  /** The part of the key before the match. For a pattern with a leading slash, such as `/app/{id}`, it is `/app/`. */
  readonly root: string
  readonly parts: readonly string[]
}

/** If `leaseId` is null, the lease is unknown and any lease ID matches. */
export type KeyPattern = (key: string, leaseId: bigint | null) => PatternMatch | null

const leaseRadix: Readonly<Record<string, number>> = { '{lease}': 16, '{leaseDecimal}': 10 }

/** The longest text that every matching key contains. It can be empty. */
export const literalOf = (pattern: string): string =>
  pattern.split(/\{[^}]*\}/).sort((a, b) => b.length - a.length)[0] ?? ''

/** `{name}` matches one segment and `{name...}` several. `{lease}` and `{leaseDecimal}` match the key's lease ID. */
export function compilePattern(pattern: string): KeyPattern {
  const pieces = pattern.split(/(\{[^}]*\})/)
  const placeholders = pieces.filter((_, at) => at % 2 === 1)
  const source = pieces
    .map((piece, at) => (at % 2 === 0 ? escapeRegExp(piece) : piece.endsWith('...}') ? '(.+)' : '([^/]+)'))
    .join('')
  const isWholeKey = pattern.startsWith('/')
  const expression = new RegExp(`${isWholeKey ? '^' : '(?<=^|/)'}${source}$`)
  const fixedRoot = /^\/([^/{]+\/)?/.exec(pattern)?.[0] ?? ''
  // Searching for this text first rules out most keys, and is much cheaper than the regular expression.
  const literal = literalOf(pattern)
  const needsLease = placeholders.some((placeholder) => Object.hasOwn(leaseRadix, placeholder))
  return (key, leaseId) => {
    if (needsLease && leaseId === 0n) return null
    const found = key.includes(literal) ? expression.exec(key) : null
    if (found === null) return null
    const parts = found.slice(1)
    const isOwnLease = placeholders.every((placeholder, at) => {
      const radix = Object.hasOwn(leaseRadix, placeholder) ? leaseRadix[placeholder] : undefined
      if (radix === undefined) return true
      return leaseId === null
        ? (radix === 16 ? /^-?[\da-f]+$/ : /^-?\d+$/).test(parts[at] ?? '')
        : leaseId !== 0n && leaseId.toString(radix) === parts[at]
    })
    return isOwnLease ? { root: isWholeKey ? fixedRoot : key.slice(0, found.index), parts } : null
  }
}
