import { resolveSrv } from 'node:dns/promises'
import { existsSync } from 'node:fs'
import { homedir } from 'node:os'
import { withDiscoveredEndpoints } from '../config/clusters/discovery'
import { readEnvFile } from '../config/envFile'
import { isCheckout } from '../config/installation'
import { loadSettings } from '../config/loadSettings'
import { defaultDatabasePath } from '../config/server/defaultDatabase'
import type { Settings } from '../config/settings'
import { logLine } from '../core/log'

/** What {@link loadSettings} needs from this process: its environment with the `.env` file, and its directories. */
export function readEnvironment(env: NodeJS.ProcessEnv, onEnvFile: (names: readonly string[]) => void = () => {}) {
  const cwd = process.cwd()
  const file = readEnvFile(env, cwd)
  if (file.used.length > 0) onEnvFile(file.used)
  const host = { cwd, env, platform: process.platform, home: homedir(), isCheckout, exists: existsSync }
  const context = { variables: { ...file.others, ...file.env }, cwd, defaultDatabase: defaultDatabasePath(host) }
  return { context, env: { ...env, ...file.env } }
}

/**
 * Reads the environment, the `.env` file of the working directory and the configuration file. `onEnvFile` is called with
 * the names that the `.env` file sets, before they are validated.
 */
export function readSettings(given: NodeJS.ProcessEnv, onEnvFile?: (names: readonly string[]) => void) {
  const { context, env } = readEnvironment(given, onEnvFile)
  return { settings: loadSettings(context.variables, context), env }
}

/** Logs the variables that the `.env` file sets, so that it cannot change the behaviour unnoticed. */
export function logEnvFile(names: readonly string[]): void {
  logLine(`.env sets ${names.join(', ')}`)
}

/** Fills in the endpoints of clusters that use SRV discovery. */
export function discoverEndpoints<S extends Pick<Settings, 'clusters'>>(settings: S): Promise<S> {
  return withDiscoveredEndpoints(settings, resolveSrv)
}
