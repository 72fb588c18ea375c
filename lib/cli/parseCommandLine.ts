import { parseArgs } from 'node:util'
import { CommanderError, type Command as Parser } from 'commander'
import { listOf } from '../config/environment'
import { nearestName } from '../config/file/nearestName'
import { badRequest } from '../core/errors'
import type { Command, CommandSpec, OptionSpec } from './command'
import { commandParser, programParser, usageOf } from './parsers'

export type ParsedCommandLine =
  | {
      readonly kind: 'run'
      readonly command: Command
      readonly isImplied: boolean
      readonly given: Readonly<Record<string, string | string[] | boolean>>
      readonly warnings: readonly string[]
    }
  | { readonly kind: 'help'; readonly command: Command | null }
  | { readonly kind: 'version' }

/** These flags are valid with any command. */
const helpFlags = ['--help', '-h']
const versionFlags = ['--version', '-v']

/**
 * Parses the arguments after `etcdscope`. As in kubectl, options may precede the command. The default command is
 * `serve`, unless an option implies another. Throws BAD_REQUEST with the problem and, if possible, a suggestion.
 */
export function parseCommandLine(args: readonly string[], commands: readonly Command[]): ParsedCommandLine {
  const at = commandAt(args, commands)
  const word = args[at] ?? impliedCommand(args, commands)
  const rest = args.filter((_, index) => index !== at)
  const command = commands.find(({ spec }) => spec.name === word)
  const flags = rest.includes('--') ? rest.slice(0, rest.indexOf('--')) : rest
  if (word === 'help') return { kind: 'help', command: commands.find(({ spec }) => spec.name === rest[0]) ?? null }
  if (
    flags.some((argument) => helpFlags.includes(argument)) ||
    (at !== -1 && endsWithHelp(rest, command ? [command] : commands))
  ) {
    return { kind: 'help', command: at === -1 ? null : (command ?? null) }
  }
  if (flags.some((argument) => versionFlags.includes(argument))) return { kind: 'version' }
  if (command === undefined || at === -1) rejectUnknownOption(at === -1 ? args : args.slice(0, at), commands)
  if (command === undefined) {
    parse(programParser(commands), ['--', word], 'See etcdscope --help.')
    throw new Error('Commander accepted an unknown command.')
  }
  const misplaced =
    word === 'serve' && flags.find((flag) => impliedCommand([flag], commands) !== 'serve')?.split('=')[0]
  if (misplaced)
    throw badRequest(misplaced, `${misplaced} is an option of connect, not of serve. See etcdscope connect --help.`)
  return { kind: 'run', command, isImplied: at === -1, ...parseValues(rest, command.spec) }
}

/** A last word `help` asks for help, unless it is the value of an option or follows `--`. */
function endsWithHelp(args: readonly string[], commands: readonly Command[]): boolean {
  const last = parseLeniently(args, commands).tokens.at(-1)
  return last?.kind === 'positional' && last.value === 'help' && !args.includes('--')
}

function impliedCommand(args: readonly string[], commands: readonly Command[]): string {
  const { values } = parseLeniently(args, commands)
  return commands.find(({ spec }) => spec.impliedBy?.some((name) => name in values))?.spec.name ?? 'serve'
}

/** The options with which a command line can begin: those of `serve`, and those that imply another command. */
export function defaultOptions(commands: readonly Command[]): Readonly<Record<string, OptionSpec>> {
  const entries = commands.flatMap(({ spec }) =>
    Object.entries(spec.options ?? {}).filter(([name]) => spec.name === 'serve' || spec.impliedBy?.includes(name)),
  )
  return Object.fromEntries(entries)
}

function optionsOf(commands: readonly Command[]): Readonly<Record<string, OptionSpec>> {
  return Object.assign({}, ...commands.map(({ spec }) => spec.options ?? {}))
}

/** The value of an option that no command has looks like a command, as `prod` does in `--contxt prod`. */
function rejectUnknownOption(args: readonly string[], commands: readonly Command[]): void {
  const known = optionsOf(commands)
  for (const token of parseLeniently(args, commands).tokens) {
    if (token.kind !== 'option' || Object.hasOwn(known, token.name)) continue
    parse(commandParser({ name: '', options: defaultOptions(commands) }), [token.rawName], 'See etcdscope --help.')
  }
}

/** Returns the index of the first argument that is neither an option nor its value, or -1. */
export function commandAt(args: readonly string[], commands: readonly Command[]): number {
  return parseLeniently(args, commands).tokens.find((token) => token.kind === 'positional')?.index ?? -1
}

/** Parses a possibly incomplete command line with the options of all commands. Commander reports no positions. */
export function parseLeniently(args: readonly string[], commands: readonly Command[]) {
  return parseArgs({ args: [...args], options: toParseArgsOptions(optionsOf(commands)), strict: false, tokens: true })
}

function parseValues(args: readonly string[], spec: CommandSpec) {
  const given: Record<string, string | string[] | boolean> = {}
  const overridden = new Set<string>()
  const words = withoutStrayValues(args, spec)
  const parser = commandParser(spec, (name, option, text) => {
    // In `--from --to now`, `--to` is not a value. A value may begin with a single dash, as in the time `-1h`.
    if (text?.startsWith('--') && words.includes(text))
      throw badRequest(`--${name}`, `--${name} needs a value: --${name} ${option.value}.`)
    if (option.form?.pattern.test(text ?? '') === false)
      throw badRequest(`--${name}`, `--${name} ${option.form.message}.`)
    const value = text === undefined || oneOf(option.choices, `--${name}`, text)
    const earlier = given[name]
    if (!option.isList && earlier !== undefined && earlier !== value) overridden.add(name)
    given[name] = option.isList ? [earlier, value].filter(Boolean).join(',') : value
  })
  const positionals = Object.entries(spec.arguments ?? {})
  const passedOn =
    positionals.at(-1)?.[1].followsDashes && words.includes('--') ? words.splice(words.indexOf('--')).slice(1) : []
  const takesTime = positionals.some(([, { isTime }]) => isTime)
  parse(parser, takesTime ? words.map((word) => word.replace(/^-\d/, 'now$&')) : words, `Usage: ${usageOf(spec)}`)
  for (const [index, [name, { choices, placeholder, followsDashes }]] of positionals.entries()) {
    const stray = followsDashes && parser.args[index]
    if (stray) throw badRequest('arguments', `unexpected argument ${JSON.stringify(stray)}. Usage: ${usageOf(spec)}`)
    const value: string | string[] | undefined = followsDashes ? passedOn : parser.processedArgs[index]
    if (value !== undefined) given[name] = typeof value === 'string' ? oneOf(choices, placeholder, value) : value
  }
  // The values are left out, because they can be credentials.
  const warnings = [...overridden].map((name) => `--${name} is given more than once. Only its last value is used.`)
  return { given, warnings }
}

/** Commander would quote all of `--tokn=SECRET`, and find no similar option for it. */
function withoutStrayValues(args: readonly string[], { options = {} }: CommandSpec): string[] {
  const end = args.includes('--') ? args.indexOf('--') : args.length
  return args.map((word, index) => {
    const name = index < end ? /^--([^=]+)=/.exec(word)?.[1] : undefined
    if (name === undefined || options[name]?.value !== undefined) return word
    if (Object.hasOwn(options, name)) throw badRequest(`--${name}`, `--${name} does not take a value.`)
    return `--${name}`
  })
}

/** `hint` follows an error for which Commander has no suggestion. */
function parse(parser: Parser, words: readonly string[], hint: string): void {
  try {
    parser.parse(words, { from: 'user' })
  } catch (error) {
    if (!(error instanceof CommanderError)) throw error
    const [problem = '', suggestion = hint] = error.message.replace(/^error: /, '').split('\n')
    if (error.code === 'commander.excessArguments')
      throw badRequest(
        'arguments',
        `unexpected argument ${JSON.stringify(parser.args[parser.registeredArguments.length])}. ${hint}`,
      )
    // What follows the letter of an unknown option can be a password, as in `-pSECRET`.
    const shown = error.code === 'commander.unknownOption' ? problem.replace(/'(-[^-]).*/, "'$1'") : problem
    throw badRequest('arguments', `${shown.replace(/\.$/, '')}. ${suggestion.replace(/^\((.*)\)$/, '$1')}`)
  }
}

function oneOf(choices: readonly string[] | undefined, subject: string, value: string): string {
  if (choices === undefined || choices.includes(value)) return value
  const suggestion = nearestName(value, choices)
  const hint = suggestion === null ? '.' : `. Did you mean "${suggestion}"?`
  throw badRequest(subject, `${subject} must be ${listOf(choices)}, not ${JSON.stringify(value.slice(0, 80))}${hint}`)
}

function toParseArgsOptions(options: Readonly<Record<string, OptionSpec>>) {
  return Object.fromEntries(
    Object.entries(options).map(([name, { short, value }]) => [
      name,
      { type: value === undefined ? ('boolean' as const) : ('string' as const), ...(short && { short }) },
    ]),
  )
}
