import { RE2JS, RE2JSException } from 're2js'

/**
 * A user-supplied regular expression in RE2 syntax, as in Prometheus. RE2 matches in linear time, whereas the
 * JavaScript engine can take hours for `(a+)+$`.
 */
export interface LinearRegex {
  /** Whether the whole text matches. */
  matches(text: string): boolean
}

/** The pattern is invalid. The message is a clause that the caller embeds in its own sentence. */
export class InvalidRegexError extends Error {}

/** Throws InvalidRegexError if the pattern is invalid. */
export function compileLinearRegex(pattern: string): LinearRegex {
  try {
    const regex = RE2JS.compile(pattern, RE2JS.DOTALL)
    return { matches: (text) => regex.matches(text) }
  } catch (error) {
    // RE2JS prepends the flags to the pattern that its message quotes.
    const cleanMessage = (message: string) => message.replace('error parsing regexp: ', '').replace('`(?s)', '`')
    if (error instanceof RE2JSException) throw new InvalidRegexError(cleanMessage(error.message))
    throw error
  }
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
