import { readEnvFile } from '../config/envFile'
import { logFormat } from '../config/logFormat'
import { ScopeError } from '../core/errors'
import { logFailure, logLine, openLog } from '../core/log'
import { steadyClock } from '../core/steadyClock'
import { openConfiguration } from './configuration'
import { readEnvironment, tellEnvFile } from './readSettings'
import { type Service, serve } from './serve'
import { startTracing } from './startTracing'
import { onStopSignals } from './stopSignals'

export interface ServiceStart {
  /** Where `.next` and `dist` lie. */
  readonly projectDir: string
  readonly version: string
  /** Over ETCDSCOPE_ROLE; null: as that says. */
  readonly role: string | null
  /** Next's development server instead of the built pages. */
  readonly dev: boolean
}

/** Serves until a signal or a failure ends the process, with the exit code that says which. */
export async function runService(start: ServiceStart): Promise<void> {
  try {
    await runUntilStopped(start)
  } catch (error) {
    endWith(error)
  }
}

async function runUntilStopped({ projectDir, version, role, dev }: ServiceStart): Promise<void> {
  const given: NodeJS.ProcessEnv = {
    ...process.env,
    NODE_ENV: dev ? 'development' : 'production',
    NEXT_TELEMETRY_DISABLED: '1',
    ...(role === null ? {} : { ETCDSCOPE_ROLE: role }),
  }
  openLog('web', logFormat(readEnvFile(given, process.cwd()).env))
  // Without a handler, a SIGHUP during startup would end the process. The watch finds any change that it announced.
  process.on('SIGHUP', () => {})
  const { context, env } = readEnvironment(given, tellEnvFile)
  const configuration = await openConfiguration(context, steadyClock, logLine)
  Object.assign(process.env, { NODE_ENV: env.NODE_ENV, NEXT_TELEMETRY_DISABLED: '1' })

  const endTracing = await startTracing('web', process.env)
  const endOf = (running: Service) => running.stop().then(endTracing)
  let service: Service | null = null
  let stopAsked: number | null = null
  const stop = (exitCode: number) => {
    if (stopAsked !== null) return
    stopAsked = exitCode
    // While parts still start, the start itself ends them as soon as it is through.
    if (service !== null) void endOf(service).then(() => process.exit(exitCode))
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
    onFatal: (error) => {
      logFailure(error.message)
      stop(1)
    },
  })
  if (stopAsked !== null) {
    await endOf(service)
    process.exit(stopAsked)
  }
}

/** A mistake of the person's is one sentence; ours is a crash with its stack. Whatever had started must not stay. */
function endWith(error: unknown): never {
  if (error instanceof ScopeError) logFailure(error.message)
  else console.error(error)
  process.exit(1)
}
