// @module-tag slow

import { copyFileSync, existsSync, mkdirSync, mkdtempSync, rmSync, statSync, truncateSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { describe, expect, it, onTestFinished } from 'vitest'
import { Cluster, type SavedState } from '@/lib/simulation/cluster'
import { compactPeriodically } from '@/lib/simulation/compactPeriodically'
import type { Commit, Keyspace } from '@/lib/simulation/keyspace'
import { MemberDisk, readSavedState } from '@/lib/simulation/memberDisk'
import { FakeClock } from '../../support/fakes/fakeClock'
import { until } from '../../support/until'

const names = ['a', 'b', 'c']
const configs = names.map((name) => ({ name, clientUrl: `http://${name}:2379`, peerUrl: `http://${name}:2380` }))

function startCluster(savedState: SavedState | null = null) {
  const clock = new FakeClock()
  const cluster = new Cluster({ members: configs, clock, random: () => 0.5, savedState })
  onTestFinished(() => cluster.close())
  const [member] = cluster.members
  if (member === undefined) throw new Error('a cluster has members')
  const run = (change: (keyspace: Keyspace) => Commit | null) =>
    cluster.propose(member, ({ keyspace }) => ({ commit: change(keyspace), response: null }))
  const put = (key: string, value: string, leaseId = 0n) =>
    run((keyspace) => keyspace.write((one) => one.put(Buffer.from(key), Buffer.from(value), leaseId)))
  return { clock, cluster, member, run, put }
}

function emptyFolder(): string {
  const folder = mkdtempSync(path.join(tmpdir(), 'etcdscope-kept-'))
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }))
  return folder
}

describe('saved member state', () => {
  it('restores all applied entries, leases and the compaction, and loses only a torn last entry', async () => {
    const folder = emptyFolder()
    const { clock, cluster, member, run, put } = startCluster()
    const failures: unknown[] = []
    const disks = cluster.members.map(
      (one) => new MemberDisk(path.join(folder, one.config.name), one, (error) => failures.push(error)),
    )
    await clock.advance(10)
    const [state, log] = [path.join(folder, 'a/state'), path.join(folder, 'a/log')]
    await until('the first state', () => existsSync(state))

    // This early copy simulates a member that was killed before any entry reached its state file.
    const killed = emptyFolder()
    mkdirSync(path.join(killed, 'a'))
    copyFileSync(state, path.join(killed, 'a/state'))
    await run((one) => {
      one.grant(7n, 60)
      return null
    })
    for (let i = 0; i < 30; i++) await put(`key/${i % 4}`, `value ${i}`, i === 29 ? 7n : 0n)
    copyFileSync(log, path.join(killed, 'a/log'))
    const { keyspace } = member.state
    const savedState = await readSavedState([path.join(killed, 'a')])
    expect(savedState).toMatchObject({ index: member.appliedIndex, term: member.term })
    expect(savedState?.keyspace.revision).toBe(31n)
    expect(savedState?.keyspace.hash(0n)).toBe(keyspace.hash(0n))
    expect([...(savedState?.keyspace.lease(7n)?.keys ?? [])]).toEqual(['key/1'])
    truncateSync(path.join(killed, 'a/log'), statSync(log).size - 1)
    expect((await readSavedState([path.join(killed, 'a')]))?.keyspace.revision).toBe(30n)

    await run((one) => {
      one.compact(20n)
      return null
    })
    await put('key/0', 'after the compaction')
    await Promise.all(disks.map((disk) => disk.close()))
    expect(failures).toEqual([])
    // The killed member is behind, so the state of member b is used.
    const best = await readSavedState([path.join(killed, 'a'), path.join(folder, 'b')])
    expect(best?.keyspace).toMatchObject({ revision: 32n, compactRevision: 20n })
    expect(best?.keyspace.hash(0n)).toBe(keyspace.hash(0n))
    const again = startCluster(best).cluster
    expect(again.id).toBe(cluster.id)
    expect(again.elections[0]?.term).toBeGreaterThan(member.term)
  })

  it('returns null for a folder without a member', async () => {
    expect(await readSavedState([emptyFolder(), '/nowhere'])).toBeNull()
  })
})

it('keeps at most twice the retention period over a week of writes', async () => {
  const { clock, cluster, member, put } = startCluster()
  const keptMs = 10 * 60_000
  void compactPeriodically(cluster, keptMs, AbortSignal.timeout(60_000))
  const everyMs = 30_000
  const kept: number[] = []
  for (let ms = 0; ms < 7 * 24 * 3_600_000; ms += everyMs) {
    await put(`key/${(ms / everyMs) % 50}`, `at ${ms}`)
    await clock.advance(everyMs)
    kept.push(member.state.keyspace.retainedCommits().length)
  }
  // Each of the fifty keys also keeps the value that was current at the compaction.
  expect(Math.max(...kept)).toBeLessThanOrEqual((2 * keptMs) / everyMs + 50)
  expect(kept.at(-1)).toBeGreaterThanOrEqual(keptMs / everyMs)
})
