import { RE2JS, RE2JSException } from 're2js'

/**
 * A user-supplied regular expression in RE2 syntax, as in Prometheus. RE2 matches in linear time, whereas the
 * JavaScript engine can take hours for `(a+)+$`.
 */
export interface LinearRegex {
  /** Whether the whole text matches. */
  matches(text: string): boolean
  /** Replaces every match. As in Go, the template refers to groups as `$1`, `$name` or `${1}`. */
  replaceAll(text: string, template: string): string
}

/** The pattern is invalid. The message is a clause that the caller embeds in its own sentence. */
export class InvalidRegexError extends Error {}

/** Throws InvalidRegexError if the pattern is invalid. */
export function compileLinearRegex(pattern: string): LinearRegex {
  try {
    const regex = RE2JS.compile(pattern, RE2JS.DOTALL)
    return { matches: (text) => regex.matches(text), replaceAll: (text, template) => replaceAll(regex, text, template) }
  } catch (error) {
    // RE2JS quotes the pattern with a `(?s)` flag that the user did not write, so the flag is removed.
    const cleanMessage = (message: string) => message.replace('error parsing regexp: ', '').replace('`(?s)', '`')
    if (error instanceof RE2JSException) throw new InvalidRegexError(cleanMessage(error.message))
    throw error
  }
}

/** Replacing stops at this length, because a template can repeat each match many times. */
const maxResultLength = 100_000

function replaceAll(regex: RE2JS, text: string, template: string): string {
  const matcher = regex.matcher(text)
  const named = new Map(Object.entries(regex.namedGroups()))
  const group = (name: string) => {
    const index = /^\d+$/.test(name) ? Number(name) : named.get(name)
    return index === undefined || index > regex.groupCount() ? '' : (matcher.group(index) ?? '')
  }
  let [result, end] = ['', -1]
  while (result.length < maxResultLength && matcher.find()) {
    // Go ignores an empty match directly after another match.
    if (matcher.end() === end) continue
    result += text.slice(Math.max(0, end), matcher.start())
    result += template.replace(/\$(?:\$|(\w+)|\{(\w+)\})/g, (match, bare?: string, braced?: string) =>
      match === '$$' ? '$' : group(bare ?? braced ?? ''),
    )
    end = matcher.end()
  }
  return result + text.slice(Math.max(0, end))
}

/** Returns the reason why the pattern is invalid, or null if it is valid. */
export function regexError(pattern: string): string | null {
  try {
    compileLinearRegex(pattern)
    return null
  } catch (error) {
    if (error instanceof InvalidRegexError) return error.message
    throw error
  }
}
