import { compileLinearRegex, regexError } from '../core/parse/linearRegex'

/** The formatting functions of Prometheus' templates. They produce the same text as Prometheus. */

export type TemplateValue = number | string | Readonly<Record<string, string>>

interface TemplateFunction {
  /** Returns why the call is invalid, or null. `literal` is the first argument if that is a string literal. */
  check(count: number, literal: string | undefined): string | null
  run(args: readonly TemplateValue[]): TemplateValue
}

/** Formats a value as Go's `%v` does. */
export function templateText(value: TemplateValue | undefined): string {
  if (typeof value === 'number') return generalNumber(value, null)
  if (typeof value !== 'object') return value ?? ''
  const names = Object.keys(value).sort()
  return `map[${names.map((name) => `${name}:${value[name]}`).join(' ')}]`
}

/** Formats a number as Go's `%g` does. A precision of null selects the shortest exact digits. */
export function generalNumber(value: number, precision: number | null): string {
  if (!Number.isFinite(value)) return Number.isNaN(value) ? 'NaN' : value > 0 ? '+Inf' : '-Inf'
  const shown = precision === null ? value : Number(rounded(value, 'toPrecision', precision))
  const exponent = Number(shown.toExponential().split('e')[1])
  return exponent < -4 || exponent >= (precision ?? 6) ? twoDigitExponent(shown.toExponential()) : String(shown)
}

const twoDigitExponent = (text: string) => text.replace(/e([+-])(\d)$/, 'e$10$2')

const significantDigits = (text: string) => text.replace(/e.*|[-.]/g, '').replace(/^0+|0+$/g, '')

/** Go rounds an exact tie, such as 2.5, to the even digit. JavaScript rounds it away from zero. */
function rounded(value: number, method: 'toFixed' | 'toPrecision' | 'toExponential', digits: number): string {
  const [text, longer] = [value[method](digits), value[method](digits + 1)]
  const isTie = /^[^e]*5(e|$)/.test(longer) && significantDigits(longer) === significantDigits(value.toExponential(99))
  return isTie && /^[^e]*[13579](e|$)/.test(text) ? (value * (1 - Number.EPSILON))[method](digits) : text
}

const fourDigits = (value: number) => generalNumber(value, 4)

function scaled(value: number, base: number, prefixes: readonly string[]): string {
  let [rest, prefix] = [value, '']
  for (const next of prefixes) {
    if (rest === 0 || !Number.isFinite(rest) || (base > 1 ? Math.abs(rest) < base : Math.abs(rest) >= 1)) break
    ;[rest, prefix] = [base > 1 ? rest / base : rest * 1000, next]
  }
  return fourDigits(rest) + prefix
}

const fraction = (value: number) => scaled(value, 0.001, [...'munpfazy'])

function humanizeDuration(value: number): string {
  if (!Number.isFinite(value)) return fourDigits(value)
  if (Math.abs(value) < 60) return `${fraction(value)}s`
  const total = Math.trunc(Math.abs(value))
  const parts = [total / 86_400, (total / 3_600) % 24, (total / 60) % 60, total % 60].map(Math.trunc)
  const texts = parts.map((count, index) => `${count}${'dhms'[index]}`)
  return (value < 0 ? '-' : '') + texts.slice(parts.findIndex((count) => count > 0)).join(' ')
}

function humanizeTimestamp(seconds: number): string {
  const date = new Date(seconds * 1000)
  if (Number.isNaN(date.getTime())) return fourDigits(seconds)
  return `${date
    .toISOString()
    .replace('T', ' ')
    .replace(/(\.000|0{0,2})Z$/, '')} +0000 UTC`
}

const verb = /%(?:%|([-+ 0]{0,4})(\d{0,2})(?:\.(\d{0,2}))?([efgsv]))/g

function printf([format, ...args]: readonly TemplateValue[]): string {
  return templateText(format).replace(
    verb,
    (_match, flags: string, width: string, digits?: string, letter?: string) => {
      if (letter === undefined) return '%'
      const value = args.shift()
      const sign = flags.includes('+') && letter !== 'v' ? '+' : flags.includes(' ') ? ' ' : ''
      const isNumber = typeof value === 'number' && Number.isFinite(value)
      const text = isNumber ? (value < 0 ? '' : sign) + numberText(value, letter, digits) : templateText(value)
      if (flags.includes('-')) return text.padEnd(Number(width))
      if (!isNumber || !flags.includes('0')) return text.padStart(Number(width))
      return text.replace(/(?=\d)/, '0'.repeat(Math.max(0, Number(width) - text.length)))
    },
  )
}

function numberText(value: number, letter: string, digits: string | undefined): string {
  if (letter === 'f') return rounded(value, 'toFixed', Number(digits ?? 6))
  if (letter === 'e') return twoDigitExponent(rounded(value, 'toExponential', Number(digits ?? 6)))
  return generalNumber(value, digits === undefined ? null : Math.max(1, Number(digits)))
}

const taking = (expected: number) => (count: number) =>
  count === expected ? null : `takes ${expected} argument${expected === 1 ? '' : 's'}`
const ofNumber = (run: (value: number) => string): TemplateFunction => ({
  check: taking(1),
  run: ([value]) => run(Number(value)),
})
const ofText = (run: (text: string) => string): TemplateFunction => ({
  check: taking(1),
  run: ([value]) => run(templateText(value)),
})

/** Limits the result of a replacement, because each call in a pipeline can multiply the length. */
const maxReplacedLength = 4_000

export const templateFunctions: ReadonlyMap<string, TemplateFunction> = new Map(
  Object.entries<TemplateFunction>({
    humanize: ofNumber((value) => (Math.abs(value) >= 1 ? scaled(value, 1000, [...'kMGTPEZY']) : fraction(value))),
    humanize1024: ofNumber((value) => scaled(value, 1024, ['ki', 'Mi', 'Gi', 'Ti', 'Pi', 'Ei', 'Zi', 'Yi'])),
    humanizePercentage: ofNumber((value) => `${fourDigits(value * 100)}%`),
    humanizeDuration: ofNumber(humanizeDuration),
    humanizeTimestamp: ofNumber(humanizeTimestamp),
    toUpper: ofText((text) => text.toUpperCase()),
    toLower: ofText((text) => text.toLowerCase()),
    title: ofText((text) => text.replace(/(?<![\p{L}\p{N}_])\p{L}/gu, (letter) => letter.toUpperCase())),
    stripPort: ofText((text) => text.replace(/^(?:\[(.*)\]|([^:]*)):[^:]*$/, '$1$2')),
    index: {
      check: taking(2),
      run: ([map, key]) => new Map(typeof map === 'object' ? Object.entries(map) : []).get(templateText(key)) ?? '',
    },
    reReplaceAll: {
      check: (count, pattern) =>
        taking(3)(count) ??
        (pattern === undefined || regexError(pattern) !== null ? 'needs a valid regular expression in quotes' : null),
      run: ([pattern, replacement, text]) =>
        compileLinearRegex(templateText(pattern))
          .replaceAll(templateText(text), templateText(replacement))
          .slice(0, maxReplacedLength),
    },
    printf: {
      check(count, format) {
        if (format === undefined || format.replace(verb, '').includes('%')) {
          return 'needs a format in quotes with the verbs %s, %v, %f, %g or %e'
        }
        return taking(1 + [...format.matchAll(verb)].filter(([text]) => text !== '%%').length)(count)
      },
      run: printf,
    },
  }),
)
