import { type Command, type CommandSpec, command, type Given, type Surroundings } from './command'
import { endedBySignals } from './endedBySignals'
import type { Source } from './source/source'
import { visibleJson } from './terminal/visibleText'

export const sourceOptions = {
  server: {
    value: 'URL',
    help: 'query a running etcdscope instead of the database (overrides ETCDSCOPE_URL)',
  },
  token: {
    value: 'TOKEN',
    help: 'API token for --server (prefer ETCDSCOPE_TOKEN, which is not visible in the process list)',
  },
} as const satisfies CommandSpec['options']

export const formatOptions = {
  output: { short: 'o', value: 'FORMAT', choices: ['text', 'json'], help: 'output format: text (default) or json' },
  json: { help: 'same as -o json' },
} as const satisfies CommandSpec['options']

type GivenWith<S extends CommandSpec, O extends NonNullable<CommandSpec['options']>> = Given<S> &
  Given<{ readonly options: O }>
type Answer = Promise<number | undefined> | Promise<void>

export interface Asking extends Surroundings {
  readonly source: Source
}

export interface Question extends Asking {
  readonly asJson: boolean
  /** Prints a response in the same form as the HTTP API. */
  printJson(answer: unknown): Promise<void>
}

/** Defines a command that queries a source and prints the result as text or JSON. */
export function question<const S extends CommandSpec>(
  spec: S,
  answer: (given: Given<S>, question: Question) => Answer,
): Command {
  const whole: CommandSpec = { ...spec, options: { ...spec.options, ...formatOptions } }
  return asking(whole, (values, around) => {
    // The cast is safe because the parser used `fullSpec`, which has both sets of options.
    const given = values as GivenWith<S, typeof formatOptions>
    return answer(given, {
      ...around,
      asJson: given.json || given.output === 'json',
      printJson: (value) => around.terminal.write(`${visibleJson(value, 2)}\n`),
    })
  })
}

/**
 * Defines a command that queries a source and has its own output format. The source is opened before the handler runs
 * and closed after it. Ctrl+C interrupts the command.
 */
export function asking<const S extends CommandSpec>(
  spec: S,
  answer: (given: Given<S>, around: Asking) => Answer,
): Command {
  const whole: CommandSpec = { ...spec, options: { ...spec.options, ...sourceOptions } }
  return command(whole, (values, around) =>
    endedBySignals(around.abort, async () => {
      const given = values as GivenWith<S, typeof sourceOptions>
      const { openSource } = await import('./source/openSource')
      const source = await openSource(given, around)
      try {
        return (await answer(given, { ...around, source })) ?? undefined
      } finally {
        await source.close()
      }
    }),
  )
}
