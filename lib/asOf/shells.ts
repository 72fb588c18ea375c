import { writeFile } from 'node:fs/promises'
import { homedir } from 'node:os'
import path from 'node:path'
import { badRequest } from '../core/errors'
import { type Shell, sh } from '../format/shellQuote'

/** Many startup files export KUBECONFIG, which would lead back to a real cluster. A shell gets ours again after them. */

/** These take precedence over a kubeconfig, or replace one that is gone. */
export const overrides = [
  'KUBERNETES_MASTER',
  'KUBERNETES_SERVICE_HOST',
  'KUBERNETES_SERVICE_PORT',
  'HELM_KUBEAPISERVER',
  'HELM_KUBEASGROUPS',
  'HELM_KUBEASUSER',
  'HELM_KUBECAFILE',
  'HELM_KUBECONTEXT',
  'HELM_KUBEINSECURE_SKIP_TLS_VERIFY',
  'HELM_KUBETLS_SERVER_NAME',
  'HELM_KUBETOKEN',
]

export interface Invocation {
  /** The user's shell starts if it is empty. */
  readonly command: readonly string[]
  readonly env: NodeJS.ProcessEnv
}

interface Session {
  /** A private folder, which the caller removes. */
  readonly folder: string
  readonly context: string
  readonly variables: Readonly<Record<string, string>>
}

const posixShells = ['sh', 'ash', 'dash', 'ksh', 'mksh']
const otherShells = ['csh', 'tcsh', 'nu', 'pwsh', 'xonsh', 'elvish']

/** Refuses a shell that would read startup files after which nothing of ours can run. */
export function requireSafeShell([program = '', ...args]: readonly string[]): void {
  const name = path.basename(program)
  const refusal = (what: string, advice: string) =>
    badRequest('COMMAND', `The startup files of ${what} could set KUBECONFIG to a real cluster. ${advice}`)
  if (otherShells.includes(name)) throw refusal(name, 'Use bash, zsh, fish or sh.')
  if (name !== 'bash' && !posixShells.includes(name)) return
  const end = args.findIndex((arg, at) => !/^[-+]/.test(arg) && !/^[-+]\w*o$/i.test(args[at - 1] ?? ''))
  const options = end < 0 ? args : args.slice(0, end)
  const unsafe = options.find((arg) => /^(-\w*l|--(login|rcfile|init-file)$|-init-file$)/.test(arg))
  if (unsafe) throw refusal(`${name} ${unsafe}`, 'Run it without that option.')
}

/** Returns a command that is not a shell as it is. */
export async function withStartupFiles({ command, env }: Invocation, session: Session): Promise<Invocation> {
  const { folder, context, variables } = session
  const usual = env.SHELL && ['bash', 'zsh', 'fish'].includes(path.basename(env.SHELL)) ? env.SHELL : 'sh'
  const [program = usual, ...args] = command.length > 0 ? command : [usual, '-i']
  const name = path.basename(program)
  const prompt = `(${context}) `
  const setPrompt = sh`PS1=${prompt}"$PS1"`
  const exports = sh`export ${Object.entries(variables).map(([variable, value]) => `${variable}=${value}`)}`
  const source = (file: string | Shell) => sh`if [ -r ${file} ]; then . ${file}; fi`
  async function startupFile(base: string, ...lines: (string | Shell)[]): Promise<string> {
    const file = path.join(folder, base)
    await writeFile(file, [...lines, exports, sh`unset ${overrides}\n`].join('\n'))
    return file
  }

  if (name === 'zsh') {
    // Each of the user's files can move the later ones. Only the last file leaves ZDOTDIR as the user has it.
    const stage = (file: string, hasNext: string, ...lines: Shell[]) =>
      startupFile(
        file,
        sh`ZDOTDIR=\${own_zdotdir-${env.ZDOTDIR ?? env.HOME ?? homedir()}}`,
        `if [ -r "$ZDOTDIR/${file}" ]; then . "$ZDOTDIR/${file}"; fi`,
        `if ${hasNext}; then ${sh`own_zdotdir=\${ZDOTDIR-$HOME}; ZDOTDIR=${folder}`}; fi`,
        ...lines,
      )
    await stage('.zshenv', '[[ -o login || -o interactive ]]')
    await stage('.zprofile', 'true')
    await stage('.zshrc', '[[ -o login ]]', setPrompt)
    await stage('.zlogin', 'false')
    return { command: [program, ...args], env: { ...env, ZDOTDIR: folder } }
  }
  if (name === 'fish') {
    // A universal variable would be erased for good, so an empty global one hides it. Clients take that for unset.
    const hide = overrides.map((variable) => sh`set -eg ${variable}; set -q ${variable}; and set -gx ${variable};`)
    const wrapPrompt = sh`functions -c fish_prompt own_prompt; function fish_prompt; echo -n ${prompt}; own_prompt; end`
    const init = sh`${exports}; ${hide} if status is-interactive; ${wrapPrompt}; end`
    return { command: [program, '--init-command', init.text, ...args], env }
  }
  if (name !== 'bash' && !posixShells.includes(name)) return { command, env }
  // bash reads ENV in its POSIX mode, and BASH_ENV if it is not interactive.
  const ENV = await startupFile('shrc', env.ENV ? source(env.ENV) : '', setPrompt)
  if (name !== 'bash') return { command: [program, ...args], env: { ...env, ENV } }
  const forScripts = env.BASH_ENV && { BASH_ENV: await startupFile('bashenv', source(env.BASH_ENV)) }
  const rcfile = await startupFile('bashrc', source(sh`~/.bashrc`), setPrompt)
  return { command: [program, '--rcfile', rcfile, ...args], env: { ...env, ENV, ...forScripts } }
}
