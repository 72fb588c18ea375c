/** Reads values that Go has formatted. */

const unitMs: Readonly<Record<string, number>> = { ns: 1e-6, us: 1e-3, ms: 1, s: 1e3, m: 6e4, h: 36e5 }

/** Reads a duration such as `708.114µs` or `1m2.5s`, rounded to microseconds. */
export function goDurationMs(value: unknown): number | undefined {
  if (typeof value !== 'string' || value.length > 40) return undefined
  if (/^\d+(\.\d+)?ms$/.test(value)) return Math.round(Number.parseFloat(value) * 1000) / 1000
  const text = value.replace(/[µ\u03bc]/, 'u')
  if (!/^-?(\d+(\.\d+)?(ns|us|ms|s|m|h))+$/.test(text)) return undefined
  let ms = 0
  for (const [, amount, unit = ''] of text.matchAll(/([\d.]+)([a-z]+)/g)) ms += Number(amount) * (unitMs[unit] ?? 0)
  return (Math.round(ms * 1000) / 1000) * (text.startsWith('-') ? -1 : 1)
}

const controlEscapes: Readonly<Record<string, string>> = {
  a: '\x07',
  b: '\b',
  f: '\f',
  n: '\n',
  r: '\r',
  t: '\t',
  v: '\v',
}

/** Decodes the inside of a string that Go's `%q` or protobuf's text format has quoted. */
export function unquote(quoted: string): Buffer {
  if (!quoted.includes('\\')) return Buffer.from(quoted)
  const bytes = Buffer.from(quoted)
    .toString('latin1')
    .replace(/\\(?:([0-7]{1,3})|x([\da-f]{2})|u([\da-f]{4})|(.))/gis, (_, octal, hex, unicode, other) => {
      if (other !== undefined) return controlEscapes[other] ?? other
      const character = String.fromCharCode(Number.parseInt(octal ?? hex ?? unicode, octal === undefined ? 16 : 8))
      return unicode === undefined ? character : Buffer.from(character).toString('latin1')
    })
  return Buffer.from(bytes, 'latin1')
}
