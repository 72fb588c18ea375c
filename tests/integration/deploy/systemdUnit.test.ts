// @module-tag systemd

import { spawnSync } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { expect, it, onTestFinished } from 'vitest'

const unit = path.resolve(import.meta.dirname, '../../../deploy/etcdscope.service')
const analyze = (...args: readonly string[]) => spawnSync('systemd-analyze', args, { encoding: 'utf8' })
/** systemd scores a unit's exposure from 0 to 100. Below 20 is "OK", and a unit without hardening scores 96. */
const maxExposure = '16'

it("passes systemd's verification and security rating", () => {
  const folder = mkdtempSync(path.join(tmpdir(), 'etcdscope-unit-'))
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }))
  const copy = path.join(folder, 'etcdscope.service')
  // The copy runs Node instead, because etcdscope is not installed here and systemd would report only that.
  writeFileSync(copy, readFileSync(unit, 'utf8').replace('ExecStart=etcdscope', `ExecStart=${process.execPath}`))
  expect(analyze('verify', copy)).toMatchObject({ status: 0, stderr: '' })
  expect(analyze('security', '--offline=true', `--threshold=${maxExposure}`, copy).status).toBe(0)

  writeFileSync(copy, readFileSync(copy, 'utf8').replace('ProtectHome', 'ProtectHomes'))
  expect(analyze('verify', copy).stderr).toContain('ProtectHomes')
})
