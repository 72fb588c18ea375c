import { type ChildProcess, spawn } from 'node:child_process'
import { keepOutputOf } from '../evidence'
import { type Account, requestAs } from '../network/requestAs'
import { until, untilValue } from '../until'
import type { UnprivilegedUser } from './unprivilegedUser'

/** An etcdscope instance that was started with an arbitrary command, as from a terminal. */
export interface StartedProgram {
  readonly address: string
  /** The account that runs it, which is the only one that it serves. */
  readonly account: Account
  readonly output: string
  /** The time from the start of the command until the first page was served. */
  readonly readyMs: number
  /** Sends SIGINT to the process group, like Ctrl+C. This also ends npm, so the server's exit code is lost. */
  interrupt(): Promise<void>
  /** Sends SIGTERM only to the command's own process, as a service manager does. */
  endByPid(): Promise<void>
  /** Kills the process group. It is used for cleanup after a failed test. */
  kill(): void
}

export interface StartOptions {
  readonly newcomer: UnprivilegedUser
  readonly cwd: string
  readonly env?: Readonly<Record<string, string>>
  readonly withinMs?: number
}

/** Runs the command and resolves once it serves a page. `env` is added to the user's shell environment. */
export async function startProgram(command: readonly string[], options: StartOptions): Promise<StartedProgram> {
  const { newcomer, cwd, env = {}, withinMs } = options
  const [program = '', ...args] = command
  const startedMs = performance.now()
  const child: ChildProcess = spawn(program, args, {
    cwd,
    ...newcomer.identity,
    // Next.js's types require NODE_ENV in every environment, but a user's shell does not set it.
    env: { ...newcomer.env, CI: 'true', PORT: '0', ...env } as unknown as NodeJS.ProcessEnv,
    // The command gets its own process group, as in a terminal.
    detached: true,
    stdio: ['ignore', 'pipe', 'pipe'],
  })
  const ended = new Promise<void>((resolve) => child.once('close', () => resolve()))
  const hasEnded = () => child.exitCode !== null || child.signalCode !== null
  const signalGroup = (signal: NodeJS.Signals) => {
    if (!hasEnded()) process.kill(-(child.pid ?? 0), signal)
  }
  let output = ''
  keepOutputOf('etcdscope', () => output)
  for (const stream of [child.stdout, child.stderr]) {
    stream?.on('data', (chunk: Buffer) => {
      output += chunk.toString('utf8')
    })
  }
  try {
    const address = await until(
      'the address to be printed',
      () => {
        if (hasEnded()) throw new Error(`${command.join(' ')} ended:\n${output}`)
        return /address\s+(http:\S+)/.exec(output)?.[1]
      },
      withinMs,
    )
    await until('the first page', async () => (await fetch(address).catch(() => null))?.ok ?? false)
    return {
      address,
      account: newcomer.identity,
      get output() {
        return output
      },
      readyMs: performance.now() - startedMs,
      interrupt() {
        signalGroup('SIGINT')
        return ended
      },
      endByPid() {
        child.kill('SIGTERM')
        return ended
      },
      kill: () => signalGroup('SIGKILL'),
    }
  } catch (error) {
    signalGroup('SIGKILL')
    throw error
  }
}

interface Cluster {
  readonly name: string
  readonly state: string
  readonly leader: { readonly name: string } | null
  readonly storedRevision: string | null
  readonly firstTime: string | null
}

export async function clustersOf({ address, account }: StartedProgram): Promise<Cluster[]> {
  return JSON.parse((await requestAs(account, `${address}/api/v1/clusters`)).text).items
}

export async function liveCluster(program: StartedProgram, name: string): Promise<Cluster> {
  const read = async () => (await clustersOf(program)).find((item) => item.name === name)
  return untilValue(`${name} to be live with a leader`, read, (one) => one?.state === 'live' && one.leader !== null)
}
