import { z } from 'zod'
import { readDuration } from '../../core/parse/quantity'
import { dayMs } from '../../core/time/lengths'

/** The durations of alert rules. They are stored in milliseconds, and can be written as text such as `10m`. */

export function ruleDuration(minMs: number) {
  const milliseconds = z
    .number()
    .int()
    .min(minMs, `a duration of at least ${minMs / 1000} s`)
    .max(31 * dayMs, 'a duration of at most 31 days')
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
