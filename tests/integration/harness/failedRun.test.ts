// @module-tag etcd-3-5

import { spawnSync } from 'node:child_process'
import { cpSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { expect, it, onTestFinished } from 'vitest'

const projectDir = path.resolve(import.meta.dirname, '../../..')

const imports = `
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest'
import { startProduct } from '../support/product/product'
import { precondition } from '../support/setup'
import { untilValue } from '../support/until'
import { startEtcd } from '../support/etcd/etcdServer'
`
const files = {
  'fails.test.ts': `
    it('finds a bug', async () => {
      const etcd = await startEtcd({ version: '3.5' })
      const product = await startProduct({ ETCDCTL_ENDPOINTS: etcd.endpoints[0] }, { checkout: ${JSON.stringify(projectDir)} })
      onTestFinished(() => product.dispose().then(etcd.stop))
      await untilValue('a fact', () => ({ revision: 1 }), ({ revision }) => revision > 1, 0)
    })
    describe('a suite', () => {
      beforeAll(() => startEtcd({ version: '3.5', args: ['--no-such-flag'] }))
      it('never runs', () => expect(1).toBe(1))
    })
    it('meets an election', () => {
      onTestFinished(() => precondition(false, 'etcd held an election.'))
      expect(3).toBe(2)
    })
    afterAll(() => {
      throw new Error('The cleanup failed.')
    })`,
  'passes.test.ts': `
    it('passes', async () => {
      const etcd = await startEtcd({ version: '3.5' })
      await etcd.stop()
      expect(etcd.members[0].pid).toBeNull()
    })`,
}

/** The scripts write their results next to themselves, so the failing tests run in a copy of the project. */
function copyOfProject(): string {
  const folder = mkdtempSync(path.join(tmpdir(), 'etcdscope-run-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  for (const name of ['scripts', 'tests/support', 'vitest.config.ts', 'package.json', 'tsconfig.json'])
    cpSync(path.join(projectDir, name), path.join(folder, name), { recursive: true })
  for (const name of ['node_modules', 'lib', 'prisma', 'dist'])
    symlinkSync(path.join(projectDir, name), path.join(folder, name))
  // The tests start dist/etcdscope.js of the project itself, so the copy must not build a web UI.
  writeFileSync(path.join(folder, 'scripts/webUiReporter.mjs'), 'export default class {}')
  mkdirSync(path.join(folder, 'tests/integration'))
  for (const [name, text] of Object.entries(files))
    writeFileSync(path.join(folder, 'tests/integration', name), `${imports}${text}`)
  return folder
}

it('names each failure, distinguishes a failed setup, and keeps only the logs of the failed file', () => {
  const folder = copyOfProject()
  const script = `
    const { runSuites } = await import('./scripts/suites.mjs')
    const { readFailures } = await import('./scripts/failures.mjs')
    const { passed, failed } = await runSuites(['integration'])
    console.log(JSON.stringify({ passed, failed, failures: readFailures() }))`
  const env = { ...process.env, VITEST_MAX_WORKERS: '1', ETCDSCOPE_TEST_PORT_RANGE: process.env.VITEST_POOL_ID }
  const run = spawnSync(process.execPath, ['--input-type=module', '-e', script], { cwd: folder, env, encoding: 'utf8' })
  expect(JSON.parse(run.stdout.trim().split('\n').at(-1)), run.stderr).toEqual({
    passed: 1,
    failed: 2,
    failures: [
      { name: 'tests/integration/fails.test.ts', isSetup: false },
      { name: 'tests/integration/fails.test.ts > a suite', isSetup: true },
      { name: 'tests/integration/fails.test.ts > finds a bug', isSetup: false },
      { name: 'tests/integration/fails.test.ts > meets an election', isSetup: true },
    ],
  })

  const evidence = path.join(folder, '.cache/test-results/evidence/tests/integration')
  const read = (name: string) => readFileSync(path.join(evidence, 'fails.test.ts', name), 'utf8')
  expect(readdirSync(evidence)).toEqual(['fails.test.ts'])
  expect(read('01-etcd/m1.log')).toContain('became leader at term 2')
  expect(read('02-etcdscope.log')).toMatch(/address\s+http:/)
  expect(read('03-etcd/m1.log')).toContain('flag provided but not defined: -no-such-flag')
  expect(read('failures.txt')).toContain('The last value was { revision: 1 }')
})
