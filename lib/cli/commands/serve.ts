import { command } from '../command'
import { browserOption, startService } from '../startService'

export const serveOptions = {
  role: {
    value: 'PART',
    choices: ['all', 'web', 'collector'],
    help: 'components to run: all, web or collector (overrides ETCDSCOPE_ROLE)',
  },
  dev: { help: 'use the Next.js development server' },
} as const

export const serve = command(
  {
    name: 'serve',
    summary: 'record clusters and serve the web UI (default command)',
    about:
      'Runs until you press Ctrl+C. Without a cluster or a configuration file, it starts a demo cluster. ' +
      'SIGHUP reloads the configuration file.',
    options: { ...serveOptions, ...browserOption },
    examples: [
      { line: 'etcdscope', description: 'record the cluster in ETCDCTL_ENDPOINTS and print the web UI URL' },
      {
        line: 'etcdscope serve --role=web',
        description: 'serve only the web UI, with the collector running elsewhere',
      },
    ],
  },
  startService,
)
