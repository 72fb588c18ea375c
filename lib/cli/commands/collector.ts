import { command } from '../command'
import { startService } from '../startService'
import { serveOptions } from './serve'

export const collector = command(
  {
    name: 'collector',
    summary: 'record without the web UI (same as serve --role=collector)',
    options: serveOptions,
    examples: [{ line: 'etcdscope collector', description: 'run a collector close to the cluster' }],
  },
  ({ role = 'collector', dev }, context) => startService({ role, dev }, context),
)
