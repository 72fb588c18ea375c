import type { z } from 'zod'

/** Replaces the validator's own messages, such as "Too small: expected array to have >=1 items". None quotes the input. */

const typeNames: Readonly<Record<string, string>> = {
  array: 'a list',
  object: 'a mapping',
  record: 'a mapping',
  string: 'text',
  number: 'a number',
  int: 'a whole number',
  boolean: 'true or false',
}
const formatNames: Readonly<Record<string, string>> = {
  url: 'a URL that begins with http:// or https://',
  email: 'an email address',
}

function limitText(origin: string, side: 'least' | 'most', limit: number | bigint, isInclusive = true): string {
  const count = limit.toLocaleString('en')
  if (origin === 'string') return `must have at ${side} ${count} ${count === '1' ? 'character' : 'characters'}`
  if (origin === 'array') return `must have at ${side} ${count} ${count === '1' ? 'entry' : 'entries'}`
  return isInclusive ? `must be at ${side} ${count}` : `must be ${side === 'least' ? 'above' : 'below'} ${count}`
}

function plainMessage(issue: z.core.$ZodRawIssue): string {
  if (issue.input === undefined) return 'a value is required'
  switch (issue.code) {
    case 'invalid_type':
      return `must be ${typeNames[issue.expected] ?? 'of another type'}`
    case 'too_small':
      if (issue.input === '') return 'a value is required'
      return limitText(issue.origin, 'least', issue.minimum, issue.inclusive)
    case 'too_big':
      return limitText(issue.origin, 'most', issue.maximum, issue.inclusive)
    case 'invalid_value':
      return `must be one of ${issue.values.join(', ')}`
    case 'invalid_format':
      return `must be ${formatNames[issue.format] ?? 'in another format'}`
    case 'unrecognized_keys':
      return `there is no field named ${issue.keys[0]}`
    case 'invalid_key':
      return `the name ${issueText(issue.issues[0])}`
    case 'invalid_union':
      return Array.isArray(issue.options)
        ? `must be one of ${issue.options.join(', ')}`
        : 'has none of the accepted forms'
    default:
      return 'this value is not accepted'
  }
}

/** The options for parsing what a user has entered. A message in a schema takes precedence. */
export const plainIssues = { error: plainMessage }

/** Returns an issue as a clause. Schemas often name only what they expect, such as "a label name". */
export function issueText(issue: Pick<z.core.$ZodIssue, 'message'> | undefined): string {
  const message = issue?.message ?? 'this value is not accepted'
  return /^(an?|letters,|only|certificates) (?!.*\brequired$)/.test(message) ? `must be ${message}` : message
}
