import type { Command, CompletionKind, OptionSpec } from '../command'
import { commandAt, defaultOptions } from '../parseCommandLine'

export interface Suggestion {
  readonly value: string
  /** The description that the shell shows next to the value. */
  readonly means?: string
}

/** Fixed candidates, or a kind of value to look up. The shell looks up files. The CLI looks up clusters and keys. */
export type Completion =
  | { readonly kind: 'words'; readonly candidates: readonly Suggestion[] }
  | { readonly kind: CompletionKind; readonly typed: string; readonly given: readonly string[]; readonly lead: string }

/** Completes a command line that begins with the program name and ends at the cursor. */
export function complete(line: string, commands: readonly Command[]): Completion {
  const words = line.trimStart().split(/\s+/).slice(1)
  const typed = words.at(-1) ?? ''
  const before = words.slice(0, -1)
  const at = commandAt(before, commands)
  const spec = commands.find((command) => command.spec.name === before[at])?.spec
  const options = at === -1 ? defaultOptions(commands) : (spec?.options ?? {})

  // For `--role=w`, the shell replaces the entire word, so each candidate must start with `lead` (`--role=`).
  const [, lead = '', inlineName, value = typed] = /^(--([\w-]+)=)(.*)$/.exec(typed) ?? []
  const last = before.at(-1) ?? ''
  const option = inlineName === undefined ? optionNamed(last, options) : options[inlineName]
  if (option?.value !== undefined) return valuesOf(option, { typed: value, lead, given: before })
  if (typed.startsWith('-')) {
    const rows = Object.entries({ ...options, help: { help: 'show help for the command' } })
    return matchingCandidates(
      typed,
      rows.map(([name, { help }]) => ({ value: `--${name}`, means: help })),
    )
  }
  if (spec === undefined) {
    const shown = commands.filter(({ spec: { hidden } }) => hidden !== true)
    return matchingCandidates(
      typed,
      shown.map(({ spec: { name, summary } }) => ({ value: name, means: summary })),
    )
  }
  const position = before.slice(at + 1).filter((word, i, rest) => isArgument(word, rest[i - 1], options)).length
  const argument = Object.values(spec.arguments ?? {}).find(({ repeats }, index) => repeats || index === position)
  return argument === undefined ? matchingCandidates(typed, []) : valuesOf(argument, { typed, lead: '', given: before })
}

function isArgument(word: string, last: string | undefined, options: Readonly<Record<string, OptionSpec>>): boolean {
  return !word.startsWith('-') && optionNamed(last ?? '', options)?.value === undefined
}

/** Finds the option for `--namespace`, for `-n`, or for the last letter of `-fn`. */
function optionNamed(word: string, options: Readonly<Record<string, OptionSpec>>): OptionSpec | undefined {
  if (word.startsWith('--')) return options[word.slice(2)]
  const letter = /^-\w*(\w)$/.exec(word)?.[1]
  return letter === undefined ? undefined : Object.values(options).find(({ short }) => short === letter)
}

function valuesOf(
  of: { readonly choices?: readonly string[]; readonly completes?: CompletionKind },
  at: { readonly typed: string; readonly lead: string; readonly given: readonly string[] },
): Completion {
  if (of.completes !== undefined) return { kind: of.completes, ...at }
  const words = (of.choices ?? []).map((value) => ({ value: `${at.lead}${value}` }))
  return matchingCandidates(`${at.lead}${at.typed}`, words)
}

function matchingCandidates(typed: string, candidates: readonly Suggestion[]): Completion {
  return { kind: 'words', candidates: candidates.filter(({ value }) => value.startsWith(typed)) }
}
