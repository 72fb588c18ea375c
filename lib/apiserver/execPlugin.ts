import { spawn } from 'node:child_process'
import { once } from 'node:events'
import type { Socket } from 'node:net'
import { basename } from 'node:path'
import { isatty } from 'node:tty'
import { stripVTControlCharacters } from 'node:util'
import { parse } from 'yaml'
import { type Clock, startTimer } from '../core/clock'
import { AppError, systemErrorCode } from '../core/errors'
import { isJsonObject, type JsonObject } from '../core/json/jsonObject'
import { logLine } from '../core/log'
import { shortenError } from '../core/text/shortenError'
import type { ApiLimits } from './limits'
import { permittedCommand } from './permittedCommand'
import { type Invocation, windowsCommand } from './windowsCommand'

/** A credential plugin of a kubeconfig, as used by cloud providers and single sign-on. */
export interface Plugin {
  readonly command: string
  readonly args: readonly string[]
  readonly env: Readonly<Record<string, string>>
  readonly apiVersion: unknown
  /** Set if the plugin asks for it with `provideClusterInfo`. */
  readonly cluster: object | undefined
  readonly mayUseInput: boolean
  readonly installHint: string | undefined
  /** The label of the kubeconfig entry. */
  readonly owner: string
}

export interface PluginCredential {
  readonly token: string | null
  readonly cert: string | null
  readonly key: string | null
  /** When to run the plugin again, in epoch milliseconds. If null, the credential is used until it is rejected. */
  readonly renewAtMs: number | null
}

export interface PluginContext {
  readonly clock: Clock
  readonly limits: ApiLimits
  /** Set if a user is waiting at a terminal. The plugin can then take as long as the user needs. */
  readonly terminal?: { note(line: string): void; progress(line: null): void } | undefined
}

/** Installation hints for kubeconfigs without an `installHint`. */
const hints: Readonly<Record<string, string>> = {
  aws: 'Install the AWS CLI.',
  'aws-iam-authenticator':
    'Install aws-iam-authenticator, or regenerate the kubeconfig with `aws eks update-kubeconfig`.',
  'gke-gcloud-auth-plugin': 'gcloud components install gke-gcloud-auth-plugin',
  kubelogin: 'az aks install-cli',
}
const maxOutputBytes = 1024 * 1024
/** Credentials are renewed this long before they expire, so that they do not expire during a request. */
const renewBeforeMs = 10_000
/** A plugin that is still running this long after it printed something is taken to be showing a prompt. */
const promptAfterMs = 1_000

export const pluginError = ({ command, owner }: Plugin, detail: string): AppError =>
  new AppError('UNAUTHENTICATED', `The credential plugin ${command} of ${owner} ${detail}`)

function notFoundError(plugin: Plugin): AppError {
  const hint =
    plugin.installHint ?? hints[basename(plugin.command, '.exe')] ?? 'Install it, or add its directory to PATH.'
  return pluginError(plugin, `was not found (ENOENT). ${hint}`)
}

/** Runs the plugin as kubectl does. Rejects with UNAUTHENTICATED and the plugin's last error line or install hint. */
export async function runPlugin(plugin: Plugin, context: PluginContext): Promise<PluginCredential> {
  const command = await permittedCommand(plugin.command, plugin.owner)
  if (command === null) throw notFoundError(plugin)
  const { code, stdout, stderr } = await runProcess({ ...plugin, command }, context).catch((error: unknown) => {
    const cause = systemErrorCode(error)
    throw cause === 'ENOENT' ? notFoundError(plugin) : pluginError(plugin, `failed (${cause}).`)
  })
  if (code !== 0) {
    const lastLine = masked(
      stderr
        .trim()
        .split(/[\r\n]+/)
        .at(-1) ?? '',
    )
    const outcome =
      code === null ? 'was stopped' : `failed: exit code ${code}${lastLine && `, "${shortenError(lastLine)}"`}`
    const uncached = context.terminal
      ? ''
      : ' Then reload the dashboard. If it asks every time, stop etcdscope and run etcdscope connect again.'
    throw pluginError(plugin, `${outcome}. If it needs a sign-in, run kubectl with the same context.${uncached}`)
  }
  const status = statusOf(stdout)
  if (status === null) throw pluginError(plugin, 'failed: its output is not a valid ExecCredential.')
  const textOf = (name: string) => (typeof status[name] === 'string' && status[name].trim()) || null
  const [token, cert, key] = [textOf('token'), textOf('clientCertificateData'), textOf('clientKeyData')]
  if (!cert !== !key || !(token ?? cert))
    throw pluginError(plugin, 'returned neither a token nor a certificate with its key.')
  const nowMs = context.clock.nowMs()
  const leftMs = Date.parse(textOf('expirationTimestamp') ?? '') - nowMs
  // A credential that is about to expire is reused too, or else every request would run the plugin.
  const renewAtMs = Number.isNaN(leftMs) ? null : nowMs + Math.max(leftMs - renewBeforeMs, leftMs / 2, 1_000)
  return { token, cert, key, renewAtMs }
}

function statusOf(printed: string): JsonObject | null {
  try {
    // kubectl also accepts YAML.
    const credential: unknown = parse(printed, { logLevel: 'error', uniqueKeys: false })
    return isJsonObject(credential) && isJsonObject(credential.status) ? credential.status : null
  } catch {
    return null
  }
}

async function runProcess(plugin: Plugin, { clock, limits, terminal }: PluginContext) {
  const { command, apiVersion, cluster } = plugin
  const interactive = terminal !== undefined && plugin.mayUseInput && isatty(0)
  const info = JSON.stringify({ kind: 'ExecCredential', apiVersion, spec: { cluster, interactive } })
  terminal?.progress(null)
  const invocation: Invocation = process.platform === 'win32' ? windowsCommand(plugin, process.env) : plugin
  const child = spawn(invocation.command, invocation.args, {
    windowsVerbatimArguments: invocation.isVerbatim,
    env: { ...process.env, ...plugin.env, KUBERNETES_EXEC_INFO: info },
    stdio: interactive ? ['inherit', 'pipe', 'inherit'] : ['ignore', 'pipe', 'pipe'],
  })
  let [stdout, stderr, unshown] = ['', '', '']
  const ended = new AbortController()
  child.stdout?.setEncoding('utf8').on('data', (text: string) => {
    if (stdout.length < maxOutputBytes) stdout += text
  })
  child.stderr?.setEncoding('utf8').on('data', async (text: string) => {
    stderr = (stderr + text).slice(-2_000)
    if (terminal) return terminal.note(stripVTControlCharacters(text).trimEnd())
    if (unshown.length < maxOutputBytes) unshown += text
    // Only a prompt is logged, because a plugin that fails prints the same lines at every retry.
    await clock.sleep(promptAfterMs, ended.signal)
    if (ended.signal.aborted) return
    for (const line of unshown.match(/[^\r\n]+/g) ?? [])
      logLine(`${command}: ${isatty(1) ? line : masked(line)}`, 'warn')
    unshown = ''
  })
  const stop = () => {
    child.kill('SIGKILL')
    child.stdout?.destroy()
  }
  const cancelStop = terminal ? null : startTimer(clock, limits.pluginRunMs, stop)
  process.once('exit', stop)
  try {
    const closed = new Promise((resolve) => child.once('close', resolve))
    await Promise.all([once(child, 'exit'), child.stdout && once(child.stdout, 'close')])
    // A browser or an agent that the plugin started can keep its standard error open.
    await Promise.race([closed, clock.sleep(promptAfterMs / 2, ended.signal)])
    ;(child.stderr as Socket | null)?.unref()
    return { code: child.exitCode, stdout, stderr }
  } finally {
    ended.abort()
    cancelStop?.()
    process.off('exit', stop)
  }
}

/** Removes anything that could be a key or token. It keeps the start of a URL, where a user may have to sign in. */
const masked = (line: string): string =>
  stripVTControlCharacters(line)
    .replace(/(https?:\/\/[\w.:-]+(?:\/[a-z]{1,23}\d?)*)(?![\w.:@-])|[\w+/=.-]{24,}/g, (_, url) => url ?? '…')
    .replace(/\p{C}+/gu, ' ')
