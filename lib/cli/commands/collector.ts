import { projectDir } from '../../config/installation'
import { command } from '../command'
import { version } from '../version'
import { serveOptions } from './serve'

export const collector = command(
  {
    name: 'collector',
    summary: 'record without the web UI (same as serve --role=collector)',
    options: serveOptions,
    examples: [{ line: 'etcdscope collector', description: 'run a collector close to the cluster' }],
  },
  async ({ role, dev }) => {
    const { runService } = await import('../../runtime/service')
    await runService({ role: role ?? 'collector', dev, projectDir, version: version() })
  },
)
