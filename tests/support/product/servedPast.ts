import { execFileSync } from 'node:child_process'
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { writeFile } from 'node:fs/promises'
import type { IncomingMessage } from 'node:http'
import { request } from 'node:https'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { text } from 'node:stream/consumers'
import { until } from '../until'
import { runCli } from './runCli'

interface Asked {
  readonly method?: string
  readonly headers?: Record<string, string>
  readonly body?: object
}

/** Runs `etcdscope as-of` in this process, with a command that waits until `end`, and sends requests to its API. */
export async function servedPast(args: readonly string[], env: Record<string, string> = {}) {
  const folder = mkdtempSync(path.join(tmpdir(), 'etcdscope-past-'))
  const [named, gate] = ['named', 'gate'].map((name) => path.join(folder, name))
  execFileSync('mkfifo', [gate])
  const script = 'printf %s "$KUBECONFIG" >"$0.part" && mv "$0.part" "$0" && cat "$1"'
  const running = runCli(['as-of', ...args, '--', 'sh', '-c', script, named, gate], {
    env: { PATH: process.env.PATH, ...env },
  })
  let early: object | undefined
  void running.then((result) => (early = result))
  await until('the command to start', () => early ?? existsSync(named))
  if (early) throw new Error(`as-of ended: ${JSON.stringify(early)}`)
  const file = readFileSync(named, 'utf8')
  const kubeconfig = JSON.parse(readFileSync(file, 'utf8'))
  const { server, 'certificate-authority-data': authority } = kubeconfig.clusters[0].cluster
  const open = (route: string, { method, headers, body }: Asked = {}) =>
    new Promise<IncomingMessage>((resolve, reject) => {
      const authorization = `Bearer ${kubeconfig.users[0].user.token}`
      request(`${server}${route}`, { method, ca: atob(authority), headers: { authorization, ...headers } }, resolve)
        .on('error', reject)
        .end(body && JSON.stringify(body))
    })
  let ended: ReturnType<typeof runCli> | undefined
  return {
    file,
    kubeconfig,
    open,
    async ask(route: string, asked?: Asked) {
      const response = await open(route, asked)
      const warnings = (response.headersDistinct.warning ?? []).join('\n')
      return { status: response.statusCode, warnings, body: JSON.parse(await text(response)) }
    },
    end() {
      ended ??= writeFile(gate, '')
        .then(() => running)
        .finally(() => rmSync(folder, { recursive: true }))
      return ended
    },
  }
}
