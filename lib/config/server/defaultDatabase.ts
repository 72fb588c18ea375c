import { posix, win32 } from 'node:path'
import type { Environment } from '../environment'

export interface HostEnvironment {
  readonly cwd: string
  readonly env: Environment
  readonly platform: NodeJS.Platform
  readonly home: string
  readonly isCheckout: boolean
  readonly exists: (path: string) => boolean
}

/**
 * Returns the database path to use if none is configured. A checkout uses `./data`. An installed program uses the
 * user's application data directory, because it can be run from anywhere and its own directory may be read-only. If
 * `./data` already has a database, an installed program uses that one.
 */
export function defaultDatabasePath({ cwd, env, platform, home, isCheckout, exists }: HostEnvironment): string {
  const { join, isAbsolute } = platform === 'win32' ? win32 : posix
  const inWorkingFolder = join(cwd, 'data', 'etcdscope.db')
  if (isCheckout || exists(inWorkingFolder)) return inWorkingFolder
  const named = env[platform === 'win32' ? 'LOCALAPPDATA' : 'XDG_DATA_HOME'] ?? ''
  const usual = { win32: 'AppData/Local', darwin: 'Library/Application Support' }[platform as string] ?? '.local/share'
  // The XDG specification requires relative paths to be ignored.
  return join(platform !== 'darwin' && isAbsolute(named) ? named : join(home, usual), 'etcdscope', 'etcdscope.db')
}
