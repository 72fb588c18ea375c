// @module-tag slow

import { spawnSync } from 'node:child_process'
import { cpSync, existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { beforeEach, expect, it } from 'vitest'
import { isPosix } from '../../support/isPosix'

let clone: string
const at = (name: string) => path.join(clone, name)

beforeEach(() => {
  clone = mkdtempSync(path.join(tmpdir(), 'etcdscope-build-'))
  cpSync(path.resolve(import.meta.dirname, '../../../scripts'), at('scripts'), { recursive: true })
  // Like npm, this step takes existing output for complete.
  writeFileSync(
    at('step.mjs'),
    `import { existsSync, mkdirSync } from 'node:fs'
     import { repairableStep } from './scripts/repairableStep.mjs'
     import { main, runRequiredStep } from './scripts/runStep.mjs'
     await main(() => repairableStep({ name: 'step', isCurrent: existsSync('out'), leftovers: ['out'] }, () => {
       mkdirSync('out', { recursive: true })
       return runRequiredStep('Building', process.execPath, process.argv.slice(2))
     }))`,
  )
  return () => rmSync(clone, { recursive: true })
})

/** The step runs Node.js with these arguments. */
const build = (...args: string[]) =>
  spawnSync(process.execPath, ['step.mjs', ...args], { cwd: clone, encoding: 'utf8' })
const write = (name: string) => `fs.writeFileSync('out/${name}', '');`

// Windows has no signals, so a killed process has an ordinary exit code there.
it.skipIf(!isPosix)('says that a killed step probably lacked memory, and repairs it at the next start', () => {
  const killed = build('-e', `${write('half')} process.kill(process.pid, 'SIGKILL')`)
  expect(killed).toMatchObject({
    status: 1,
    stderr: expect.stringContaining('was killed, most likely for lack of memory'),
  })

  expect(build('-e', write('whole'))).toMatchObject({ status: 0, stderr: expect.stringContaining('did not finish') })
  expect(['half', 'whole'].map((name) => existsSync(at(`out/${name}`)))).toEqual([false, true])
  expect(build('-e', 'process.exit(1)')).toMatchObject({ status: 0, stderr: '' })
})

it('repairs a step after the script itself was killed', () => {
  expect(build('-e', `${write('half')} process.kill(process.ppid, 'SIGKILL')`).status).not.toBe(0)
  expect(build('-e', '0').status).toBe(0)
  expect(existsSync(at('out/half'))).toBe(false)
})

it('says that a step ran out of memory if its heap is full', () => {
  const { stderr } = build('--max-old-space-size=16', '-e', 'for (const all = []; ; ) all.push(Array(1e5).fill(0.5))')
  expect(stderr).toContain('etcdscope: Building ran out of memory.')
})

it('does not blame memory for another failure, and deletes nothing after it', () => {
  expect(build('-e', `${write('kept')} process.exit(3)`).stderr).toContain('etcdscope: Building failed (exit code 3).')
  expect(build('-e', '0').status).toBe(0)
  expect(existsSync(at('out/kept'))).toBe(true)
})

it('keeps the files of a step that another process is running', () => {
  for (const folder of ['.cache/unfinished', 'out/theirs']) mkdirSync(at(folder), { recursive: true })
  writeFileSync(at('.cache/unfinished/step'), String(process.pid))
  expect(build('-e', '0').status).toBe(0)
  expect(existsSync(at('out/theirs'))).toBe(true)
})
