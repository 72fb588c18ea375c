import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { writeFile } from 'node:fs/promises'
import { constants } from 'node:os'
import path from 'node:path'
import { systemErrorCode } from '../core/errors'
import { type Invocation, overrides, withStartupFiles } from './shells'

/** Runs the user's command or shell, so that its Kubernetes clients find only the private kubeconfig. */

export interface Launch extends Invocation {
  /** A private folder, which the caller removes. */
  readonly folder: string
  readonly kubeconfig: object
  readonly context: string
  note(line: string): void
}

/** Returns the exit code as a shell reports it. */
export async function runProgram(launch: Launch): Promise<number> {
  const { folder, context } = launch
  // kubectl would leave its cache of discovery in the home directory, and use it for a later run on the same port.
  const own = {
    KUBECONFIG: path.join(folder, 'kubeconfig'),
    KUBECACHEDIR: path.join(folder, 'cache'),
    ETCDSCOPE_AS_OF: context,
  }
  await writeFile(own.KUBECONFIG, JSON.stringify(launch.kubeconfig), { mode: 0o600 })
  const {
    command: [program = '', ...args],
    env,
  } = await withStartupFiles(launch, { folder, context, variables: own })
  const inherited = { ...env }
  for (const name of overrides) delete inherited[name]
  const child = spawn(program, args, { stdio: 'inherit', env: { ...inherited, ...own } })
  using handlers = new DisposableStack()
  // The terminal sends the first two to the program itself, which decides whether they end it.
  for (const signal of ['SIGINT', 'SIGQUIT', 'SIGTERM', 'SIGHUP'] as const) {
    const forward = () => (signal === 'SIGTERM' || signal === 'SIGHUP') && child.kill(signal)
    process.on(signal, forward)
    handlers.defer(() => process.off(signal, forward))
  }
  try {
    await once(child, 'exit')
  } catch (error) {
    const isMissing = systemErrorCode(error) === 'ENOENT'
    launch.note(`etcdscope: Cannot run ${program}: ${isMissing ? 'command not found' : systemErrorCode(error)}.`)
    return isMissing ? 127 : 126
  }
  return child.signalCode === null ? (child.exitCode ?? 1) : 128 + constants.signals[child.signalCode]
}
