import { parseArgs } from 'node:util'
import { listOf } from '../config/environment'
import { nearestName } from '../config/file/nearestName'
import { type AppError, badRequest } from '../core/errors'
import type { Command, CommandSpec, OptionSpec } from './command'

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
  if (command === undefined) throw misspelledOption(args.slice(0, at), commands) ?? unknownArgument(word, commands)
  return { kind: 'run', command, isImplied: at === -1, ...parseValues(rest, command.spec, commands) }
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
function misspelledOption(before: readonly string[], commands: readonly Command[]): AppError | null {
  const last = parseLeniently(before, commands).tokens.at(-1)
  if (last?.kind !== 'option' || Object.hasOwn(optionsOf(commands), last.name)) return null
  return unknownOption(last.rawName, defaultOptions(commands), 'etcdscope --help')
}

/** Returns the index of the first argument that is neither an option nor its value, or -1. */
export function commandAt(args: readonly string[], commands: readonly Command[]): number {
  return parseLeniently(args, commands).tokens.find((token) => token.kind === 'positional')?.index ?? -1
}

/** Parses a possibly incomplete command line with the options of all commands. */
export function parseLeniently(args: readonly string[], commands: readonly Command[]) {
  return parseArgs({ args: [...args], options: toParseArgsOptions(optionsOf(commands)), strict: false, tokens: true })
}

function parseValues(args: readonly string[], spec: CommandSpec, commands: readonly Command[]) {
  const options = spec.options ?? {}
  const { tokens } = parseArgs({ args: [...args], options: toParseArgsOptions(options), strict: false, tokens: true })
  const given: Record<string, string | string[] | boolean> = {}
  const names = Object.entries(spec.arguments ?? {})
  const positionals: string[] = []
  const overridden = new Set<string>()
  for (const token of tokens) {
    if (token.kind === 'option-terminator') continue
    if (token.kind === 'positional') {
      const argument = names[positionals.length] ?? names.find(([, { repeats }]) => repeats)
      if (argument === undefined) throw unknownArgument(token.value, commands, spec)
      given[argument[0]] = oneOf(argument[1].choices, argument[1].placeholder, token.value)
      positionals.push(token.value)
      if (argument[1].repeats) given[argument[0]] = positionals.slice(names.length - 1)
      continue
    }
    const option = options[token.name]
    if (option === undefined) throw rejectedOption(token.rawName, spec, commands)
    const value = optionValue(option, token.rawName, token.value, token.inlineValue === true)
    const earlier = given[token.name]
    if (!option.isList && earlier !== undefined && earlier !== value) overridden.add(token.name)
    given[token.name] = option.isList ? [earlier, value].filter(Boolean).join(',') : value
  }
  const missing = names.slice(positionals.length).find(([, argument]) => argument.optional !== true)
  if (missing !== undefined) {
    throw badRequest(missing[1].placeholder, `${spec.name} requires ${missing[1].placeholder}. Usage: ${usageOf(spec)}`)
  }
  const needed = Object.entries(options).find(([name, option]) => option.needed === true && !(name in given))
  if (needed !== undefined) {
    const shown = `--${needed[0]} ${needed[1].value}`
    throw badRequest(shown, `${spec.name} requires ${shown}. Usage: ${usageOf(spec)}`)
  }
  // The values are left out, because they can be credentials.
  const warnings = [...overridden].map((name) => `--${name} is given more than once. Only its last value is used.`)
  return { given, warnings }
}

function optionValue(
  option: OptionSpec,
  rawName: string,
  value: string | undefined,
  isInline: boolean,
): string | boolean {
  if (option.value === undefined) {
    if (value === undefined) return true
    throw badRequest(rawName, `${rawName} does not take a value.`)
  }
  // In `--from --to now`, `--to` is not a value. A value may begin with a single dash, as in the time `-1h`.
  if (value === undefined || (!isInline && value.startsWith('--'))) {
    throw badRequest(rawName, `${rawName} needs a value: ${rawName} ${option.value}.`)
  }
  if (option.form?.pattern.test(value) === false) throw badRequest(rawName, `${rawName} ${option.form.message}.`)
  return oneOf(option.choices, rawName, value)
}

function oneOf(choices: readonly string[] | undefined, subject: string, value: string): string {
  if (choices === undefined || choices.includes(value)) return value
  const suggestion = nearestName(value, choices)
  const hint = suggestion === null ? '.' : `. Did you mean "${suggestion}"?`
  throw badRequest(subject, `${subject} must be ${listOf(choices)}, not ${quoted(value)}${hint}`)
}

/** Formats the usage line, such as `etcdscope history KEY [options]`. */
export function usageOf(spec: CommandSpec): string {
  const positionals = Object.values(spec.arguments ?? {})
  const names = positionals.map(({ placeholder, optional }) => (optional ? `[${placeholder}]` : placeholder))
  const options = Object.entries(spec.options ?? {})
  const needed = options.filter(([, option]) => option.needed).map(([name, { value }]) => `--${name} ${value}`)
  const others = options.length === needed.length ? [] : ['[options]']
  return ['etcdscope', spec.name, ...names, ...needed, ...others].join(' ')
}

function unknownArgument(word: string, commands: readonly Command[], spec?: CommandSpec): AppError {
  const known = commands.filter((command) => command.spec.hidden !== true).map((command) => command.spec.name)
  if (spec !== undefined && spec.name !== 'serve') {
    return badRequest(word, `Unexpected argument ${quoted(word)}. Usage: ${usageOf(spec)}`)
  }
  return badRequest(word, `Unknown command ${quoted(word)}. ${hintOf(word, known, 'etcdscope --help')}`)
}

function rejectedOption(rawName: string, spec: CommandSpec, commands: readonly Command[]): AppError {
  if (spec.name !== 'serve') return unknownOption(rawName, spec.options ?? {}, `etcdscope ${spec.name} --help`)
  const options = defaultOptions(commands)
  if (!Object.hasOwn(options, rawName.slice(2))) return unknownOption(rawName, options, 'etcdscope --help')
  return badRequest(rawName, `${rawName} is an option of connect, not of serve. See etcdscope connect --help.`)
}

function unknownOption(rawName: string, options: Readonly<Record<string, OptionSpec>>, list: string): AppError {
  const known = Object.keys(options).map((name) => `--${name}`)
  return badRequest(rawName, `Unknown option ${quoted(rawName)}. ${hintOf(rawName, known, list)}`)
}

function hintOf(word: string, known: readonly string[], list: string): string {
  const suggestion = nearestName(word, known)
  return suggestion === null ? `See ${list}.` : `Did you mean "${suggestion}"?`
}

function quoted(word: string): string {
  return JSON.stringify(word.slice(0, 80))
}

function toParseArgsOptions(options: Readonly<Record<string, OptionSpec>>) {
  return Object.fromEntries(
    Object.entries(options).map(([name, { short, value }]) => [
      name,
      { type: value === undefined ? ('boolean' as const) : ('string' as const), ...(short && { short }) },
    ]),
  )
}
