// @module-tag systemd

import { spawnSync } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { expect, it, onTestFinished } from 'vitest'

const unit = path.resolve(import.meta.dirname, '../../deploy/etcdscope.service')
const analyze = (...args: readonly string[]) => spawnSync('systemd-analyze', args, { encoding: 'utf8' })
/** Of 100; systemd calls what is below 20 "OK", and a service that says nothing has 96. */
const mostExposed = '16'

it('systemd accepts every line of the unit and rates it as hardened', () => {
  const folder = mkdtempSync(path.join(tmpdir(), 'etcdscope-unit-'))
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }))
  const copy = path.join(folder, 'etcdscope.service')
  // Nothing is installed on this machine, and a program that is missing would be all that it says.
  writeFileSync(copy, readFileSync(unit, 'utf8').replace('ExecStart=etcdscope', `ExecStart=${process.execPath}`))
  expect(analyze('verify', copy)).toMatchObject({ status: 0, stderr: '' })
  expect(analyze('security', '--offline=true', `--threshold=${mostExposed}`, copy).status).toBe(0)

  writeFileSync(copy, readFileSync(copy, 'utf8').replace('ProtectHome', 'ProtectHomes'))
  expect(analyze('verify', copy).stderr).toContain('ProtectHomes')
})
