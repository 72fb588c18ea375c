/** The custom headers of a webhook. They are one secret text with a `Name: value` on each line. */

const headerLine = /^([\w!#$%&'*+.^`|~-]+):[ \t]*([!-~](?:[ -~\t]*[!-~])?)$/
/** These route and frame the request, or are set from other fields. */
const reservedName =
  /^(authorization|host|connection|keep-alive|te|trailer|upgrade|expect|transfer-encoding|content-(length|encoding)|idempotency-key|(proxy|x-etcdscope)-.*)$/

/** Has null for a line that is not a header. Names are in lower case. */
const parseLines = (text: string) =>
  text
    .split('\n')
    .map((line) => line.trim())
    .filter((line) => line !== '')
    .map((line) => {
      const [, name, value] = headerLine.exec(line) ?? []
      return name === undefined || value === undefined ? null : ([name.toLowerCase(), value] as const)
    })

export const customHeadersOf = (text = ''): Record<string, string> =>
  Object.fromEntries(parseLines(text).filter((header) => header !== null))

/** Names a header only by its position, because a malformed line can be a secret. */
export function headersProblem(text: string): string | null {
  const names = parseLines(text).map((header) => header?.[0])
  for (const [index, name] of names.entries()) {
    const header = `header ${index + 1}`
    if (name === undefined) return `${header} must have the form "Name: value", in ASCII`
    if (reservedName.test(name)) return `${header} is set by etcdscope or by another field`
    if (names.indexOf(name) < index) return `${header} repeats an earlier name`
  }
  return null
}
