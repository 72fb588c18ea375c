// @module-tag bash
// @module-tag fish
// @module-tag zsh

import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { open } from 'node:fs/promises'
import path from 'node:path'
import { expect, it } from 'vitest'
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
