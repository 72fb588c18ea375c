/** Builds the commands that etcdscope prints. This is the only place where a value becomes shell syntax. */

/** Text that is already valid for a POSIX shell. */
export class Shell {
  constructor(readonly text: string) {}

  toString(): string {
    return this.text
  }
}

/** A string is one argument, and a list is several. */
export type Argument = string | Shell | readonly Argument[]

/** A terminal would not show these as they are, and a backtick would end the code span of a message. */
const unprintable = /[\p{Cc}\p{Bidi_Control}\u2028\u2029`]/u

export function shellQuote(word: string): string {
  if (/^[\w./-][\w@%+=:,./-]*$/.test(word)) return word
  // No quoted word contains `"$`, so a search for a required variable finds only those that `requiredVariable` wrote.
  if (!unprintable.test(word)) return `'${word.replaceAll("'", "'\\''").replaceAll('"$', `"''$`)}'`
  // dash has no $'…', so that is used only for the final line breaks, which a substitution would drop.
  const body = word.replace(/\n+$/, '')
  const octal = (byte: number) => `\\${byte.toString(8).padStart(3, '0')}`
  const format = body.replace(/^-|[^\w ./:=,@-]/gu, (one) => Array.from(new TextEncoder().encode(one), octal).join(''))
  return `"$(printf '${format}')"${"$'\\n'".repeat(word.length - body.length)}`
}

function textOf(argument: Argument): string {
  if (argument instanceof Shell) return argument.text
  return typeof argument === 'string' ? shellQuote(argument) : argument.map(textOf).filter(Boolean).join(' ')
}

/** The literal parts of the template are shell syntax, and every value is quoted. An empty list leaves no space. */
export function sh(parts: TemplateStringsArray, ...values: readonly Argument[]): Shell {
  const append = (text: string, value: Argument, at: number) => {
    const word = textOf(value)
    return `${word === '' ? text.replace(/ $/, '') : text}${word}${parts[at + 1]}`
  }
  return new Shell(values.reduce<string>(append, parts[0] ?? ''))
}

/** Joins values into one argument, with commas between them. */
export function commaList(values: readonly (string | Shell)[]): Argument {
  return values.every((one) => typeof one === 'string') ? values.join(',') : new Shell(values.map(textOf).join(','))
}

/** Puts `--` before operands if the program would take one of them for a flag. */
export const operands = (...words: string[]): string[] =>
  words.some((word) => word.startsWith('-')) ? ['--', ...words] : words

/** Keeps a value that begins with a dash from being taken for the next flag. */
export const option = (flag: string, value: string): Argument =>
  value.startsWith('-') ? sh`${flag}=${value}` : [flag, value]

export const variableName = (name: string): string => name.replace(/\W/g, '_')

/** A shell variable that the operator sets. The command fails while it is unset or empty. */
export const requiredVariable = (name: string): Shell => new Shell(`"\${${variableName(name)}:?}"`)
