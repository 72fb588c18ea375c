import { command } from '../command'
import { sourceOptions } from '../queryCommand'
import { runInterruptible } from '../runInterruptible'

export const mcp = command(
  {
    name: 'mcp',
    summary: 'serve read-only tools to an AI assistant',
    about: 'The assistant starts this command and uses the Model Context Protocol on standard input and output.',
    options: sourceOptions,
    examples: [
      {
        line: 'etcdscope mcp --server https://etcdscope.example',
        description: 'answer with the permissions of the token in ETCDSCOPE_TOKEN',
      },
    ],
  },
  (flags, context) =>
    runInterruptible(context.abort, async () => {
      const { openSource } = await import('../source/openSource')
      const { serveMcp } = await import('../mcp/server')
      const source = await openSource(flags, context, { enforcesToken: true })
      await serveMcp(source, context.abort.signal).finally(() => source.close())
      return undefined
    }),
)
