import { spawnSync } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'

const entry = path.resolve(import.meta.dirname, '../../../dist/etcdscope.js')

/** Runs the commands between the backticks of an advice in a shell, in which `etcdscope` is the built product. */
export function followAdvice(advice: string, programs: readonly string[], env: Readonly<Record<string, string>>) {
  const cwd = mkdtempSync(path.join(tmpdir(), 'etcdscope-advice-'))
  writeFileSync(path.join(cwd, 'etcdscope'), `#!/bin/sh\nexec '${process.execPath}' '${entry}' "$@"\n`, { mode: 0o755 })
  const PATH = [cwd, ...programs.map((file) => path.dirname(file)), process.env.PATH].join(':')
  try {
    return advice
      .split('`')
      .filter((_, at) => at % 2 === 1)
      .map((command) => spawnSync('sh', ['-c', command], { cwd, env: { ...env, PATH, HOME: cwd }, encoding: 'utf8' }))
  } finally {
    rmSync(cwd, { recursive: true })
  }
}
