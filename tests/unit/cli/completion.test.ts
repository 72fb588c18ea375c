// @module-tag bash

import { spawnSync } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { scripts } from '@/lib/cli/completion/scripts'
import { unpackDatabase } from '../../support/history/releasedDatabase'
import { runCli } from '../../support/product/runCli'

let folder = ''
let env: Record<string, string> = {}
beforeAll(() => {
  folder = mkdtempSync(path.join(tmpdir(), 'etcdscope-completion-'))
  env = { DATABASE_URL: unpackDatabase('1', folder).databaseUrl }
})
afterAll(() => rmSync(folder, { recursive: true, force: true }))

describe('__complete', () => {
  it.each([
    ['etcdscope hi', ['history']],
    ['etcdscope --cont', ['--context']],
    ['etcdscope changes --fo', ['--follow']],
    ['etcdscope status -o ', ['text', 'json']],
    ['etcdscope serve --role=w', ['--role=web']],
    ['etcdscope import-snapshot ', [':files']],
    ['etcdscope status --cluster ', ['prod']],
    ['etcdscope status more', []],
    ['etcdscope get /registry/dep', ['/registry/deployments/']],
    ['etcdscope get deploy/media/th', ['deploy/media/thumbnailer']],
    ['etcdscope -n media get deploy/th', ['deploy/thumbnailer']],
  ])('completes %s', async (line, values) => {
    const { out } = await runCli(['__complete', line], { env })
    expect(out.split('\n').map((text) => text.split('\t', 1)[0])).toEqual([...values, ''])
  })
})

/** Each shell loads its script and completes a line. A stub `etcdscope` function prints these candidates. */
const stubOutput = String.raw`'/registry/clusterroles/system:node\tmeaning\n/registry/clusterroles/system:x\n'`
const shells = {
  bash: [
    `etcdscope() { printf ${stubOutput}; }; ${scripts.bash}
     COMP_LINE='etcdscope get /registry/clusterroles/system:n' COMP_POINT=46 COMP_WORDS=(etcdscope)
     _etcdscope; printf '%s\\n' "\${COMPREPLY[@]}"`,
    // bash treats a colon as a word break, so the candidates contain only the text after it.
    'node\nx\n',
  ],
  fish: [
    `function etcdscope; printf ${stubOutput}; end; ${scripts.fish}
     complete -C 'etcdscope get /registry/clusterroles/system:n'`,
    '/registry/clusterroles/system:node\tmeaning\n',
  ],
  zsh: [
    `compdef() { }; ${scripts.zsh}
     etcdscope() { printf ${stubOutput}; }; compadd() { print -l -- $values }
     words=(etcdscope get /registry/clusterroles/system:n) CURRENT=3; _etcdscope`,
    '/registry/clusterroles/system:node\n/registry/clusterroles/system:x\n',
  ],
} as const

describe.each(Object.entries(shells))('%s', (shell, [script, expected]) => {
  it('completes a key with the generated script', { tags: [shell] }, () => {
    expect(spawnSync(shell, ['-c', script], { encoding: 'utf8' }).stdout).toBe(expected)
  })
})
