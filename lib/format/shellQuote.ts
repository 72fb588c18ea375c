export function shellQuote(word: string): string {
  return /^[\w./-][\w@%+=:,./-]*$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`
}

/** A shell variable that the operator sets. The command fails while it is unset or empty. */
export const requiredVariable = (name: string): string => `"\${${name}:?}"`
