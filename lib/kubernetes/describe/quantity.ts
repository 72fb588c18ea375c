/**
 * Parses Kubernetes quantities. One amount has several notations: `123Mi` equals `128974848`, and `0.5` equals `500m`.
 * The stored notation depends on the last writer, which can be the API server.
 */

const pattern = /^([+-]?)(\d*)(?:\.(\d*))?(?:(n|u|m|k|M|G|T|P|E|Ki|Mi|Gi|Ti|Pi|Ei)|[eE]([+-]?\d{1,2}))?$/
const decimal: Readonly<Record<string, number>> = { n: -9, u: -6, m: -3, k: 3, M: 6, G: 9, T: 12, P: 15, E: 18 }
const binary: Readonly<Record<string, bigint>> = { Ki: 10n, Mi: 20n, Gi: 30n, Ti: 40n, Pi: 50n, Ei: 60n }

/** Returns the amount in billionths, the smallest unit in Kubernetes, or null if it is not a quantity. */
export function billionthsOf(value: unknown): bigint | null {
  if (typeof value !== 'string' && typeof value !== 'number') return null
  const [, sign, integerDigits = '', fractionDigits = '', suffix = '', exponent = '0'] =
    pattern.exec(String(value)) ?? []
  if (sign === undefined || integerDigits + fractionDigits === '' || integerDigits.length + fractionDigits.length > 40)
    return null
  const power = 9 + (decimal[suffix] ?? 0) + Number(exponent) - fractionDigits.length
  const digits = BigInt(integerDigits + fractionDigits) << (binary[suffix] ?? 0n)
  const amount = power >= 0 ? digits * 10n ** BigInt(power) : divideRoundingUp(digits, 10n ** BigInt(-power))
  return sign === '-' ? -amount : amount
}

/** Kubernetes rounds amounts up to its smallest unit. */
const divideRoundingUp = (digits: bigint, by: bigint) => (digits + by - 1n) / by

/** Fields that contain a quantity or a map of quantities. In other fields, `1` and `1.0` are different strings. */
const quantityFields = new Set([
  'allocatable',
  'averageValue',
  'capacity',
  'default',
  'defaultRequest',
  'divisor',
  'hard',
  'limits',
  'max',
  'maxLimitRequestRatio',
  'min',
  'overhead',
  'podFixed',
  'requests',
  'sizeLimit',
  'used',
])

/** Checks whether the path is a quantity field and both values are the same amount. */
export function isSameQuantity(path: readonly string[], before: unknown, after: unknown): boolean {
  if (!quantityFields.has(path.at(-1) ?? '') && !quantityFields.has(path.at(-2) ?? '')) return false
  const amount = billionthsOf(before)
  return amount !== null && amount === billionthsOf(after)
}
