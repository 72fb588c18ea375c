// @module-tag systemd

import { spawnSync } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { expect, it, onTestFinished } from 'vitest'

const unit = path.resolve(import.meta.dirname, '../../../deploy/etcdscope.service')
const analyze = (...args: readonly string[]) => spawnSync('systemd-analyze', args, { encoding: 'utf8' })
/** The exposure score ranges to 100. systemd rates scores below 20 as "OK", and a unit without hardening scores 96. */
const maxExposure = '16'

it("passes systemd's verification and security rating", () => {
  const folder = mkdtempSync(path.join(tmpdir(), 'etcdscope-unit-'))
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }))
  const copy = path.join(folder, 'etcdscope.service')
  // etcdscope is not installed here, and systemd would report only the missing executable.
  writeFileSync(copy, readFileSync(unit, 'utf8').replace('ExecStart=etcdscope', `ExecStart=${process.execPath}`))
  expect(analyze('verify', copy)).toMatchObject({ status: 0, stderr: '' })
  expect(analyze('security', '--offline=true', `--threshold=${maxExposure}`, copy).status).toBe(0)

  writeFileSync(copy, readFileSync(copy, 'utf8').replace('ProtectHome', 'ProtectHomes'))
  expect(analyze('verify', copy).stderr).toContain('ProtectHomes')
})
