import { z } from 'zod'
import { readDuration } from '../../core/parse/quantity'
import { dayMs } from '../../core/time/lengths'

/** The durations of alert rules and channels. They are stored in milliseconds, and can be written as text such as `10m`. */

function limitText(ms: number): string {
  if (ms > dayMs) return `${ms / dayMs} days`
  return ms >= 3_600_000 ? `${ms / 3_600_000} h` : `${ms / 1000} s`
}

export function ruleDuration(minMs: number, maxMs = 31 * dayMs) {
  const milliseconds = z
    .number()
    .int()
    .min(minMs, `a duration of at least ${limitText(minMs)}`)
    .max(maxMs, `a duration of at most ${limitText(maxMs)}`)
  return z.preprocess((input, context) => {
    if (typeof input !== 'string') return input
    const read = readDuration(input)
    if ('value' in read) return Math.round(read.value)
    context.issues.push({ code: 'custom', input, message: `it ${read.fault}` })
    return input
  }, milliseconds)
}

const shortNames = ['window', 'ahead', 'for', 'keepFiringFor']

/** Lets a schema accept its duration fields without the `Ms` suffix, such as `for: 10m` for `forMs: 600000`. */
export function withShortDurationNames<Schema extends z.ZodType>(schema: Schema) {
  return z.preprocess((input, context) => {
    if (typeof input !== 'object' || input === null || !shortNames.some((name) => name in input)) return input
    const fields = Object.entries(input).map(([name, value]) => {
      if (!shortNames.includes(name)) return [name, value]
      const message = `set either ${name} or ${name}Ms`
      if (`${name}Ms` in input) context.issues.push({ code: 'custom', input, path: [name], message })
      // Convert to a string, so that `for: 10` is rejected for having no unit. The number 10 would be read as
      // milliseconds, although the user could mean seconds.
      return [`${name}Ms`, String(value)]
    })
    return Object.fromEntries(fields)
  }, schema)
}
