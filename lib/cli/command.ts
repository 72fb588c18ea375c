import type { Terminal } from './terminal/terminal'

/**
 * What a command states of itself. The table of commands (commands/index.ts) is all that dispatch, `--help`, shell
 * completion and docs/reference/cli.md know, so a command is added in its own file and one line there.
 */
export interface CommandSpec {
  readonly name: string
  /** One line of the list of commands: begins in lower case, ends without a full stop. */
  readonly summary: string
  /** Sentences under the summary in the command's own help. */
  readonly about?: string
  /** By the names that `run` finds their values under, in the order in which they are typed. */
  readonly arguments?: Readonly<Record<string, ArgumentSpec>>
  /** By their long names, without the dashes. */
  readonly options?: Readonly<Record<string, OptionSpec>>
  readonly examples: readonly Example[]
  /** What an exit code means here, where it is not what it means everywhere (exitCodes.ts). */
  readonly exitCodes?: Readonly<Record<number, string>>
  /** Instead of 1, where that says something else. */
  readonly failureCode?: number
  /** Left out of the list of commands: only scripts call it. */
  readonly hidden?: boolean
}

export interface Example {
  /** As typed behind the prompt. */
  readonly line: string
  readonly does: string
}

export interface ArgumentSpec {
  /** As help writes it: `KEY`. */
  readonly shown: string
  readonly help: string
  readonly optional?: boolean
  /** The only values that are taken. */
  readonly choices?: readonly string[]
  readonly completes?: Completed
}

export interface OptionSpec {
  readonly help: string
  /** One letter, for `-n`. */
  readonly short?: string
  /** What stands for the value in help: `NAME`. Without it the option is a switch. */
  readonly value?: string
  /** The only values that are taken. */
  readonly choices?: readonly string[]
  /** What a value must look like, and what is said of one that does not: it follows the option's name. */
  readonly form?: { readonly pattern: RegExp; readonly refusal: string }
  readonly completes?: Completed
  /** The command cannot do without it. */
  readonly needed?: boolean
}

/** What a shell may complete a value with. */
export type Completed = 'file' | 'cluster' | 'key'

type ValueOf<O> = O extends { readonly needed: true }
  ? string
  : O extends { readonly choices: readonly (infer C)[] }
    ? C | undefined
    : O extends { readonly value: string }
      ? string | undefined
      : boolean
type ArgumentOf<A> = A extends { readonly choices: readonly (infer C)[] }
  ? C
  : A extends { readonly optional: true }
    ? string | undefined
    : string

/** The values that were typed, by the names of arguments and options. */
export type Given<S extends Pick<CommandSpec, 'arguments' | 'options'>> = {
  readonly [K in keyof S['arguments']]: ArgumentOf<S['arguments'][K]>
} & { readonly [K in keyof S['options']]: ValueOf<S['options'][K]> }

export interface Surroundings {
  readonly terminal: Terminal
  readonly env: NodeJS.ProcessEnv
  /** Aborted when nobody reads the output any more; a command that answers and ends aborts it at Ctrl C. */
  readonly abort: AbortController
}

/** The exit code; nothing means 0. */
export type Ending = Promise<number | undefined> | Promise<void>

export interface Command {
  readonly spec: CommandSpec
  readonly run: (given: Readonly<Record<string, string | boolean | undefined>>, around: Surroundings) => Ending
}

/** Binds a command to what it states, so that `run` sees each value with its type. */
export function command<const S extends CommandSpec>(
  spec: S,
  run: (given: Given<S>, around: Surroundings) => Ending,
): Command {
  // The parser fills the values in by this very spec.
  return { spec, run: (given, around) => run(given as Given<S>, around) }
}
