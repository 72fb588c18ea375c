import { readEnvFile } from '../config/envFile'
import { readFlag } from '../config/environment'
import { logFormat } from '../config/server/logFormat'
import { AppError } from '../core/errors'
import { logFailure, logLine, openLog } from '../core/log'
import { steadyClock } from '../core/time/steadyClock'
import { openConfiguration } from './configuration'
import { runningInstance } from './connect/runningInstance'
import { isAtDesktop, openBrowser, recordFirstStart, untilClustersAreListed } from './firstStart'
import { logEnvFile, readEnvironment } from './readSettings'
import { type RunningServer, serve } from './serve'
import { startTracing } from './startTracing'
import { onStopSignals } from './stopSignals'
import { tuneV8 } from './tuneV8'

export interface ServiceOptions {
  /** The directory that contains `.next` and `dist`. */
  readonly projectDir: string
  readonly version: string
  /** Overrides ETCDSCOPE_ROLE unless it is null. */
  readonly role: string | null
  /** Runs the Next.js development server instead of the production build. */
  readonly dev: boolean
  /** False if the user has turned the browser off with a flag. */
  readonly mayOpenBrowser: boolean
  /** Called after the settings have passed validation, and only if the production build is served. */
  readonly buildWebUi: (() => Promise<void>) | undefined
}

/** Runs the service until a stop signal (exit code 0) or a fatal error (exit code 1). */
export async function runService(start: ServiceOptions): Promise<void> {
  await runUntilStopped(start).catch(exitWithError)
}

async function runUntilStopped(start: ServiceOptions): Promise<void> {
  const { projectDir, version, role, dev } = start
  tuneV8()
  const given: NodeJS.ProcessEnv = {
    ...process.env,
    NODE_ENV: dev ? 'development' : 'production',
    NEXT_TELEMETRY_DISABLED: '1',
    ...(role === null ? {} : { ETCDSCOPE_ROLE: role }),
  }
  openLog('web', logFormat(readEnvFile(given, process.cwd()).env))
  // Without a handler, a SIGHUP during startup would end the process. The file watch detects the change later anyway.
  process.on('SIGHUP', () => {})
  const { context, env } = readEnvironment(given, logEnvFile)
  const configuration = await openConfiguration(context, steadyClock, logLine)
  const wantsBrowser = !readFlag(env, 'ETCDSCOPE_NO_OPEN') && start.mayOpenBrowser
  const { dataDir, databaseUrl, portGiven, clusters } = configuration.settings
  const first = portGiven || configuration.settings.role !== 'all' ? null : await runningInstance(dataDir)
  if (first !== null) {
    logLine(`etcdscope is already running with this data directory. Open ${first.url}`)
    // With settings of its own, this instance may be meant to record something else.
    const hasOwnSettings =
      configuration.status.file || !databaseUrl.endsWith('etcdscope.db') || readFlag(env, 'ETCDSCOPE_DEMO')
    if (!dev && !hasOwnSettings && clusters.every(({ isSaved }) => isSaved)) {
      logLine('To start a second instance, set PORT.')
      process.exit(0)
    }
  }
  if (!dev && configuration.settings.role !== 'collector') await start.buildWebUi?.()
  Object.assign(process.env, { NODE_ENV: env.NODE_ENV, NEXT_TELEMETRY_DISABLED: '1' })

  const endTracing = await startTracing('web', process.env)
  const shutDown = (running: RunningServer) => running.stop().then(endTracing)
  let service: RunningServer | null = null
  let requestedExitCode: number | null = null
  const stop = (exitCode: number) => {
    if (requestedExitCode !== null) return
    requestedExitCode = exitCode
    // If startup is still in progress, the service is stopped below, when `serve` returns.
    if (service !== null) void shutDown(service).then(() => process.exit(exitCode))
  }
  onStopSignals({
    onStop: () => {
      logLine('etcdscope is shutting down.')
      stop(0)
    },
    onForce: () => process.exit(130),
    onReload: () => service?.reload(),
  })
  logLine(`etcdscope ${version}`)
  service = await serve({
    configuration,
    env,
    projectDir,
    version,
    dev,
    clock: steadyClock,
    log: logLine,
    async onServing(dashboard, reader) {
      if (!isAtDesktop(process) || !recordFirstStart(configuration.settings) || !wantsBrowser) return
      await untilClustersAreListed(configuration.settings, reader, steadyClock)
      if (requestedExitCode === null) await openBrowser(dashboard, dataDir, logLine)
    },
    onFatal: (error) => {
      logFailure(error.message)
      stop(1)
    },
  })
  if (requestedExitCode !== null) {
    await shutDown(service)
    process.exit(requestedExitCode)
  }
}

/** Prints an expected error's message, or a bug's stack. Exiting also stops anything that has already started. */
function exitWithError(error: unknown): never {
  if (error instanceof AppError) logFailure(error.message)
  else console.error(error)
  process.exit(1)
}
