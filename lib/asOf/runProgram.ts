import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { writeFile } from 'node:fs/promises'
import { constants, homedir } from 'node:os'
import path from 'node:path'
import { systemErrorCode } from '../core/errors'
import { sh } from '../format/shellQuote'

/** Runs the user's command or shell, so that its Kubernetes clients find only the private kubeconfig. */

export interface Launch {
  /** A shell starts if it is empty. */
  readonly command: readonly string[]
  readonly env: NodeJS.ProcessEnv
  /** A private folder, which the caller removes. */
  readonly folder: string
  readonly kubeconfig: object
  readonly context: string
  note(line: string): void
}

/** These take precedence over a kubeconfig, or replace one that is gone. */
const overrides = /^(KUBERNETES_(MASTER|SERVICE_HOST|SERVICE_PORT)|HELM_KUBE[A-Z_]+)$/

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
  } = launch.command.length > 0 ? launch : await shellOf(launch, own)
  const inherited = { ...env }
  for (const name of Object.keys(inherited)) if (overrides.test(name)) delete inherited[name]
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

/**
 * Many startup files export KUBECONFIG, which would lead back to a real cluster. Our variables are therefore set again
 * after them. A shell for which we cannot do that is replaced by `sh`.
 */
async function shellOf(
  { env, folder, context }: Launch,
  own: Record<string, string>,
): Promise<Pick<Launch, 'command' | 'env'>> {
  const shell = env.SHELL ?? ''
  const prompt = `(${context}) `
  const exports = sh`export ${Object.entries(own).map(([name, value]) => `${name}=${value}`)}`
  const clear = 'HELM_KUBECONTEXT HELM_KUBEAPISERVER KUBERNETES_MASTER'.split(' ')
  async function startupFile(name: string, before: object | string): Promise<string> {
    const file = path.join(folder, name)
    await writeFile(file, `${before}\n${exports}\n${sh`unset ${clear}; PS1=${prompt}"$PS1"`}\n`)
    return file
  }
  switch (path.basename(shell)) {
    case 'bash':
      return { env, command: [shell, '--rcfile', await startupFile('bashrc', '[ -r ~/.bashrc ] && . ~/.bashrc'), '-i'] }
    case 'zsh': {
      // The user's .zshenv can move the other startup files.
      const source = (file: string) => `[ -r "$ZDOTDIR/${file}" ] && . "$ZDOTDIR/${file}"`
      const home = sh`ZDOTDIR=${env.ZDOTDIR ?? env.HOME ?? homedir()}`
      await writeFile(
        path.join(folder, '.zshenv'),
        `${home}\n${source('.zshenv')}\nown_zdotdir=$ZDOTDIR\n${sh`ZDOTDIR=${folder}`}\n`,
      )
      await startupFile('.zshrc', `ZDOTDIR=$own_zdotdir\n${source('.zshrc')}`)
      return { env: { ...env, ZDOTDIR: folder }, command: [shell, '-i'] }
    }
    case 'fish': {
      const setPrompt = sh`functions -c fish_prompt own_prompt; function fish_prompt; echo -n ${prompt}; own_prompt; end`
      return { env, command: [shell, '-i', '--init-command', sh`${exports}; set -e ${clear}; ${setPrompt}`.text] }
    }
    default:
      return { env: { ...env, ENV: await startupFile('shrc', '') }, command: ['sh', '-i'] }
  }
}
