import type { Terminal } from './terminal/terminal'

/**
 * The declaration of a command. Dispatch, `--help`, shell completion and docs/reference/cli.md are all derived from it.
 * To add a command, create its file and list it in commands/index.ts.
 */
export interface CommandSpec {
  readonly name: string
  /** The line in the list of commands. It begins in lower case and has no full stop. */
  readonly summary: string
  /** The description below the summary in the command's help. */
  readonly about?: string
  /** The positional arguments in order. `run` receives their values under these keys. */
  readonly arguments?: Readonly<Record<string, ArgumentSpec>>
  /** The options by long name, without the dashes. */
  readonly options?: Readonly<Record<string, OptionSpec>>
  /** The options that select this command if the command line names none. */
  readonly impliedBy?: readonly string[]
  readonly examples: readonly Example[]
  /** The exit codes whose meaning differs from exitCodes.ts. */
  readonly exitCodes?: Readonly<Record<number, string>>
  /** The exit code for errors, if the command uses 1 for something else. */
  readonly failureCode?: number
  readonly hidden?: boolean
}

export interface Example {
  readonly line: string
  readonly description: string
}

export interface ArgumentSpec {
  /** The placeholder in help, such as `KEY`. */
  readonly placeholder: string
  readonly help: string
  readonly optional?: boolean
  /** The last argument can take all remaining values, as a list. */
  readonly repeats?: true
  /** A time such as `-1h` is then not taken for an option. */
  readonly isTime?: true
  /** The last argument can be the list of all words after `--`, so that none of them fills an earlier argument. */
  readonly followsDashes?: true
  readonly choices?: readonly string[]
  readonly completes?: CompletionKind
}

export interface OptionSpec {
  readonly help: string
  /** The letter of the short form, such as `n` for `-n`. */
  readonly short?: string
  /** The placeholder of the value in help, such as `NAME`. An option without it is a boolean flag. */
  readonly value?: string
  readonly choices?: readonly string[]
  /** The value is a comma-separated list, and repeating the option adds to it. */
  readonly isList?: true
  /** A pattern that the value must match, and the error text that follows the option's name. */
  readonly form?: { readonly pattern: RegExp; readonly message: string }
  readonly completes?: CompletionKind
  readonly needed?: boolean
}

/** The kind of values that shell completion offers. */
export type CompletionKind = 'file' | 'cluster' | 'key'

type ValueOf<O> = O extends { readonly needed: true }
  ? string
  : O extends { readonly choices: readonly (infer C)[] }
    ? C | undefined
    : O extends { readonly value: string }
      ? string | undefined
      : boolean
type ArgumentOf<A> = A extends { readonly choices: readonly (infer C)[] }
  ? C
  : A extends { readonly repeats: true } | { readonly followsDashes: true }
    ? string[]
    : A extends { readonly optional: true }
      ? string | undefined
      : string

export type ParsedValues<S extends Pick<CommandSpec, 'arguments' | 'options'>> = {
  readonly [K in keyof S['arguments']]: ArgumentOf<S['arguments'][K]>
} & { readonly [K in keyof S['options']]: ValueOf<S['options'][K]> }

export interface CommandContext {
  readonly terminal: Terminal
  readonly env: NodeJS.ProcessEnv
  /** Aborted when standard output is closed. Commands that use `runInterruptible` also abort it on Ctrl+C. */
  readonly abort: AbortController
  /** True if the command line did not name the command. */
  readonly isImplied?: boolean
  /** Builds the web UI if it is outdated. Only a checkout has this, because a package is already built. */
  readonly buildWebUi?: () => Promise<void>
  /** Call it before printing recorded data, because the output can be a file. */
  readonly makeOutputPrivate?: () => void
}

/** The exit code. Undefined means 0. */
export type CommandResult = Promise<number | undefined> | Promise<void>

export interface Command {
  readonly spec: CommandSpec
  readonly run: (
    values: Readonly<Record<string, string | string[] | boolean | undefined>>,
    context: CommandContext,
  ) => CommandResult
}

/** Combines a spec with its implementation, so that `run` receives typed values. */
export function command<const S extends CommandSpec>(
  spec: S,
  run: (values: ParsedValues<S>, context: CommandContext) => CommandResult,
): Command {
  // The cast is safe because the parser used the same spec.
  return { spec, run: (values, context) => run(values as ParsedValues<S>, context) }
}
