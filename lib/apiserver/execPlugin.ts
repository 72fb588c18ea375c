import { spawn } from 'node:child_process'
import { AppError } from '../core/errors'
import { isJsonObject, type JsonObject } from '../core/json/jsonObject'

/** The result of a kubeconfig credential plugin, as used by cloud providers and single sign-on. */

export interface PluginCredential {
  readonly token: string | null
  readonly cert: string | null
  readonly key: string | null
  /** If null, the credential is valid until the API server rejects it. */
  readonly expiresMs: number | null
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

/** Runs the plugin as kubectl does. Rejects with UNAUTHENTICATED and the plugin's last error line or install hint. */
export async function runPlugin(exec: JsonObject): Promise<PluginCredential> {
  const command = String(exec.command ?? '')
  const failed = (detail: string) => new AppError('UNAUTHENTICATED', `The credential plugin ${command} ${detail}`)
  const { code, stdout, stderr } = await runProcess(exec, command).catch((error: NodeJS.ErrnoException) => {
    if (error.code !== 'ENOENT') throw failed(`failed (${error.code ?? error.message}).`)
    const hint = typeof exec.installHint === 'string' ? exec.installHint.trim() : hints[command.split('/').at(-1) ?? '']
    throw failed(`was not found (ENOENT).${hint === undefined ? '' : ` ${hint}`}`)
  })
  if (code !== 0) throw failed(`failed: exit code ${code}${stderr === '' ? '' : `, "${stderr}"`}.`)
  const status = statusOf(stdout)
  if (status === null) throw failed('failed: its output is not a valid ExecCredential.')
  const textOf = (name: string) =>
    typeof status[name] === 'string' && status[name] !== '' ? String(status[name]) : null
  const expiresMs = Date.parse(textOf('expirationTimestamp') ?? '')
  return {
    token: textOf('token')?.trim() ?? null,
    cert: textOf('clientCertificateData'),
    key: textOf('clientKeyData'),
    expiresMs: Number.isNaN(expiresMs) ? null : expiresMs,
  }
}

function statusOf(printed: string): JsonObject | null {
  try {
    const credential: unknown = JSON.parse(printed)
    return isJsonObject(credential) && isJsonObject(credential.status) ? credential.status : null
  } catch {
    return null
  }
}

function runProcess(
  exec: JsonObject,
  command: string,
): Promise<{ code: number | null; stdout: string; stderr: string }> {
  const added = (Array.isArray(exec.env) ? exec.env : []).filter(isJsonObject)
  const env = { ...process.env, ...Object.fromEntries(added.map(({ name, value }) => [String(name), String(value)])) }
  const args = Array.isArray(exec.args) ? exec.args.map(String) : []
  return new Promise((resolve, reject) => {
    const child = spawn(command, args, { env, stdio: ['ignore', 'pipe', 'pipe'] })
    let [stdout, stderr] = ['', '']
    child.stdout.setEncoding('utf8').on('data', (text: string) => {
      if (stdout.length < maxOutputBytes) stdout += text
    })
    child.stderr.setEncoding('utf8').on('data', (text: string) => {
      stderr = (stderr + text).slice(-2_000)
    })
    child.on('error', reject)
    child.on('close', (code) => resolve({ code, stdout, stderr: lastErrorLine(stderr) }))
  })
}

/** Returns the last line of stderr, with anything that could be a key or token removed. */
function lastErrorLine(stderr: string): string {
  const lines = stderr.trim().split(/[\r\n]+/)
  return (lines.at(-1) ?? '')
    .replace(/[A-Za-z0-9+/_=.-]{24,}/g, '…')
    .replace(/\p{C}+/gu, ' ')
    .slice(0, 200)
}
