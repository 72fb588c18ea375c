/** Quotes one argument for a POSIX shell, if it needs quoting. */
export function shellQuote(word: string): string {
  return /^[\w./-][\w@%+=:,./-]*$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`
}
