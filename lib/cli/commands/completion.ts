import { type Command, type CommandContext, command } from '../command'
import { type Completion, complete, type Suggestion } from '../completion/complete'
import { scripts } from '../completion/scripts'
import { parseLeniently } from '../parseCommandLine'
import { visibleText } from '../terminal/visibleText'

export const completion = command(
  {
    name: 'completion',
    summary: 'print a shell completion script',
    about:
      'Completes commands, options, clusters and keys. For bash, add `source <(etcdscope completion bash)` to ' +
      '`~/.bashrc`. For zsh, add `source <(etcdscope completion zsh)` to `~/.zshrc` after compinit. For fish, ' +
      'save the output as `~/.config/fish/completions/etcdscope.fish`.',
    arguments: { shell: { placeholder: 'SHELL', help: 'bash, zsh or fish', choices: ['bash', 'zsh', 'fish'] } },
    examples: [
      {
        line: 'etcdscope completion bash > /etc/bash_completion.d/etcdscope',
        description: 'install bash completion for all users',
      },
    ],
  },
  ({ shell }, { terminal }) => terminal.write(scripts[shell]),
)

/** The shell calls this command on each Tab. `commands` is a function, because its result includes this command. */
export const completeLine = (commands: () => readonly Command[]): Command =>
  command(
    {
      name: '__complete',
      summary: 'list completions for a command line',
      arguments: { line: { placeholder: 'LINE', help: 'the line up to the cursor' } },
      examples: [],
      hidden: true,
    },
    async ({ line }, context) => {
      const found = complete(line, commands())
      if (found.kind === 'file') return context.terminal.write(':files\n')
      const candidates = found.kind === 'words' ? found.candidates : await lookUpCandidates(found, commands(), context)
      // Skip values that contain whitespace or control characters.
      const typable = candidates.filter(({ value }) => visibleText(value) === value && !/\s/.test(value))
      const lines = typable.map(({ value, means }) => (means === undefined ? `${value}\n` : `${value}\t${means}\n`))
      await context.terminal.write(lines.join(''))
    },
  )

/** Looks up cluster names or keys. It uses the options that were typed so far, such as `--server`. */
async function lookUpCandidates(
  { kind, typed, given, lead }: Extract<Completion, { readonly typed: string }>,
  commands: readonly Command[],
  context: CommandContext,
): Promise<readonly Suggestion[]> {
  const { values } = parseLeniently(given, commands)
  const textOf = (name: string) => {
    const value = values[name]
    return typeof value === 'string' ? value : undefined
  }
  const { openSource } = await import('../source/openSource')
  const { clusterNames, keysFrom } = await import('../completion/recordedValues')
  const source = await openSource({ server: textOf('server'), token: textOf('token') }, context)
  try {
    const values =
      kind === 'cluster'
        ? await clusterNames(source)
        : await keysFrom(source, typed, { cluster: textOf('cluster'), namespace: textOf('namespace') })
    return values.filter((value) => value.startsWith(typed)).map((value) => ({ value: `${lead}${value}` }))
  } finally {
    await source.close()
  }
}
