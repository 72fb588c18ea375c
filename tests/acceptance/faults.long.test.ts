// @module-tag etcd-3-4
// @module-tag etcd-3-5
// @module-tag strace

import { execFile } from 'node:child_process'
import { mkdir } from 'node:fs/promises'
import path from 'node:path'
import { promisify } from 'node:util'
import { expect, it } from 'vitest'
import { faultRecordings } from '../support/history/recordedFaults'
import { scoreFaults } from '../support/history/scoreFaults'
import { keptRecording } from '../support/keptRecordings'
import { scenarios } from './faults/driver'

const { ACCEPTANCE_SEED: seed = '1' } = process.env

it(`names the causes of faults on real etcd, and pages nobody in ordinary operation (seed ${seed})`, async () => {
  const folder = keptRecording('faults')
  await mkdir(folder)
  const faults = scenarios.filter(({ kinds }) => kinds.length > 0)
  const harmless = scenarios.filter(({ kinds }) => kinds.length === 0)
  const shards = [
    { seconds: 45, chosen: faults.filter((_, index) => index % 2 === 0) },
    { seconds: 45, chosen: faults.filter((_, index) => index % 2 === 1) },
    { seconds: (30 * 60) / harmless.length, chosen: harmless },
  ]
  // Each shard is a process with its own port range, so that one cluster's load does not delay another's proxies.
  await Promise.all(
    shards.map(({ seconds, chosen }, index) => {
      const script = ['--import', '@oxc-node/core/register', path.join(import.meta.dirname, 'faults/record.ts')]
      const args = [`--seed=${seed}`, `--seconds=${seconds}`, `--into=${folder}`, ...chosen.map(({ name }) => name)]
      const env = { ...process.env, VITEST_POOL_ID: String(5 + index) }
      return promisify(execFile)(process.execPath, [...script, ...args], { env })
    }),
  )
  const { withLogs, withoutLogs } = await scoreFaults(faultRecordings('', folder))
  process.stdout.write(`${withoutLogs.report}\n\n${withLogs.report}\n`)
  expect([...withoutLogs.wronglyConfirmed, ...withLogs.wronglyConfirmed]).toEqual([])
  expect(withLogs.rightShare).toBeGreaterThanOrEqual(0.9)
  expect(withLogs.wrongShare).toBeLessThanOrEqual(0.02)
  expect(withLogs.paged + withoutLogs.paged).toBe(0)
}, 4_500_000)
