// @module-tag bash
// @module-tag fish
// @module-tag zsh

import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { open } from 'node:fs/promises'
import path from 'node:path'
import { text } from 'node:stream/consumers'
import { setImmediate } from 'node:timers/promises'
import { describe, expect, it } from 'vitest'
import { nodeLease, objectWriter } from '../support/history/objectChanges'
import { temporaryFolder, testDatabase } from '../unit/store/testDatabase'

const etcdscope = path.resolve(import.meta.dirname, '../../dist/etcdscope.js')
const atMs = Date.parse('2026-03-01T03:00:00Z')

it.each([
  ['bash', '.bashrc'],
  ['zsh', '.zshrc'],
  ['fish', '.config/fish/config.fish'],
])('opens %s with the private kubeconfig, although %s exports another', async (SHELL, file) => {
  const { append, databaseUrl } = await testDatabase()
  await append([objectWriter()(...nodeLease(atMs), atMs)])
  const HOME = temporaryFolder()
  mkdirSync(path.dirname(path.join(HOME, file)), { recursive: true })
  writeFileSync(path.join(HOME, file), 'export KUBECONFIG=/real\nexport OWN=kept\n')
  writeFileSync(path.join(HOME, 'typed'), 'echo $OWN >$HOME/seen; cat $KUBECONFIG >>$HOME/seen; exit 5\n')
  await using typed = await open(path.join(HOME, 'typed'))
  const env = { PATH: process.env.PATH, DATABASE_URL: databaseUrl, HOME, SHELL }
  // Without a session of its own, an interactive shell would take over the terminal of the tests.
  const options = { cwd: HOME, env, detached: true, stdio: [typed.fd, 'ignore', 'ignore'] }
  expect(await once(spawn(process.execPath, [etcdscope, 'as-of', '1'], options), 'exit')).toEqual([5, null])
  expect(readFileSync(path.join(HOME, 'seen'), 'utf8')).toMatch(/^kept\n.*prod-as-of-2026-03-01T03:00:00Z/)
})

describe('a shell that is named as the command', () => {
  const startupFiles = '.bashrc .profile .env.sh .zshenv .zprofile .zshrc .zlogin .config/fish/config.fish'.split(' ')
  const overrides = ['HELM_KUBETOKEN', 'HELM_KUBECONTEXT', 'KUBERNETES_SERVICE_HOST', 'KUBERNETES_MASTER']
  const line = 'env >$HOME/seen; exit 5'

  async function run(command: string[], more: Record<string, string> = {}, prepare = (_home: string) => {}) {
    const { append, databaseUrl } = await testDatabase()
    await append([objectWriter()(...nodeLease(atMs), atMs)])
    const HOME = temporaryFolder()
    mkdirSync(path.join(HOME, '.config/fish'), { recursive: true })
    const exports = ['KUBECONFIG=$HOME/real', 'OWN=kept', ...overrides.map((name) => `${name}=real`)]
    for (const file of startupFiles) writeFileSync(path.join(HOME, file), `export ${exports.join(' ')}\n`)
    writeFileSync(path.join(HOME, 'typed'), `${line}\n`)
    prepare(HOME)
    await using typed = await open(path.join(HOME, 'typed'))
    const env = { PATH: process.env.PATH, DATABASE_URL: databaseUrl, HOME, ...more }
    const options = { cwd: HOME, env, detached: true, stdio: [typed.fd, 'ignore', 'pipe'] }
    const child = spawn(process.execPath, [etcdscope, 'as-of', '1', '--', ...command], options)
    const [err, [code]] = await Promise.all([text(child.stderr), once(child, 'exit')])
    const seen = path.join(HOME, 'seen')
    return { HOME, code, err, seen: existsSync(seen) ? readFileSync(seen, 'utf8') : null }
  }

  it.each([
    [['bash', '-i'], {}],
    [['/bin/bash', '-ic', line], {}],
    [['bash', '-c', line], { BASH_ENV: './.env.sh' }],
    [['bash', '-eo', 'pipefail', 'typed', '-l'], { BASH_ENV: './.env.sh' }],
    [['zsh'], {}],
    [['zsh', '-i'], {}],
    [['zsh', '-c', line], {}],
    [['zsh', '-lc', line], {}],
    [['zsh', '-lic', line], {}],
    [['fish'], {}],
    [['fish', '-lc', line], {}],
    [['sh', '-i'], { ENV: './.env.sh' }],
  ])('%j with %j reads its startup files, and keeps the private kubeconfig', async (command, env) => {
    const { code, seen } = await run(command, env)
    expect(code).toBe(5)
    expect(seen).toMatch(/^KUBECONFIG=.*etcdscope-as-of-/m)
    expect(seen).toMatch(/^OWN=kept$/m)
    expect(overrides.filter((name) => seen.includes(name))).toEqual([])
  })

  it("hides fish's universal variables, and does not erase them", async () => {
    const file = '.config/fish/fish_variables'
    const { HOME, seen } = await run(['fish', '-c', line], {}, (home) =>
      writeFileSync(path.join(home, file), '# VERSION: 3.0\nSETUVAR --export HELM_KUBEAPISERVER:real\n'),
    )
    expect(seen).toMatch(/^HELM_KUBEAPISERVER=$/m)
    expect(readFileSync(path.join(HOME, file), 'utf8')).toContain('HELM_KUBEAPISERVER:real')
  })

  it.each([
    [['bash', '-lc', line]],
    [['bash', '--login']],
    [['bash', '-o', 'pipefail', '-l']],
    [['bash', '--rcfile', '.bashrc', '-i']],
    [['sh', '-l']],
    [['tcsh']],
  ])('%j is refused', async (command) => {
    expect(await run(command)).toMatchObject({ code: 2, seen: null, err: expect.stringContaining('KUBECONFIG') })
  })
})

it('removes its files although the terminal hangs up repeatedly', async () => {
  const { append, databaseUrl } = await testDatabase()
  await append([objectWriter()(...nodeLease(atMs), atMs)])
  const TMPDIR = temporaryFolder()
  const env = { PATH: process.env.PATH, DATABASE_URL: databaseUrl, TMPDIR }
  const command = ['sh', '-c', 'echo started; exec cat']
  const child = spawn(process.execPath, [etcdscope, 'as-of', '1', '--', ...command], { cwd: TMPDIR, env })
  await once(child.stdout, 'data')
  while (child.kill('SIGHUP')) await setImmediate()
  expect(readdirSync(TMPDIR).filter((name) => name.startsWith('etcdscope-as-of-'))).toEqual([])
})
