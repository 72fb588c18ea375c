// @module-tag slow

import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { clusterSnapshot } from '@/lib/contract'
import { systemClock } from '@/lib/core/clock'
import type { Member } from '@/lib/simulation'
import { recordedCluster, recordedState } from '../support/history/readHistory'
import { shortOrLong } from '../support/longRun'
import { openSharedDatabase, runWorld, type SharedDatabase, type World } from './support/runWorld'

/** Tests members that misreport the cluster's data. The recorded history must be exact or show a gap. */

let database: SharedDatabase
beforeAll(async () => {
  database = await openSharedDatabase()
})
afterAll(() => database.close())

/** Puts the value, or deletes the key if it is null. Returns the revision. */
async function write({ etcd: { cluster } }: World, key: string, value: string | null): Promise<bigint> {
  const { leader } = cluster
  if (leader === null) throw new Error('nobody leads')
  return await cluster.propose(leader, ({ keyspace }) => {
    const commit = keyspace.write((transaction) => {
      if (value === null) transaction.delete(key)
      else transaction.put(Buffer.from(key), Buffer.from(value), 0n)
    })
    return { commit, response: keyspace.revision }
  })
}

/** Makes this member's watches skip these revisions, both live and while catching up. */
function skipRevisions(member: Member, revisions: ReadonlySet<bigint>): void {
  const { keyspace } = member.state
  const commitsFrom = keyspace.commitsFrom.bind(keyspace)
  keyspace.commitsFrom = (...from) => commitsFrom(...from).filter(({ revision }) => !revisions.has(revision))
  const notify = member.onCommit
  member.onCommit = (commit) => {
    if (!revisions.has(commit.revision)) notify(commit)
  }
}

const stateOf = (member: Member | null) =>
  new Map(
    [...(member?.state.keyspace.range(new Uint8Array(1), new Uint8Array(1)) ?? [])].map(
      ({ key, value, modRevision }) => [
        Buffer.from(key).toString('base64'),
        [Buffer.from(value).toString('base64'), modRevision],
      ],
    ),
  )

it.each([
  { what: 'several revisions become a gap', seed: 3_000_000, unseen: [4n, 5n], gaps: [[4n, 5n]] },
  { what: 'a single revision is recovered by comparing the keyspaces', seed: 3_000_001, unseen: [4n], gaps: [] },
])('resyncs if every watch skips revisions: $what', async ({ seed, unseen, gaps }) => {
  const { result, cluster } = await runWorld(database, seed, {}, async (world) => {
    await write(world, 'deleted-unseen', 'x')
    await world.recorder.recorded(await write(world, 'changed', 'before'), 1)
    for (const member of world.etcd.cluster.members) skipRevisions(member, new Set(unseen))
    await write(world, 'deleted-unseen', null)
    await write(world, 'changed', 'after')
    const head = await write(world, 'seen', 'x')
    await world.recorder.recorded(head, 1)
    return { head, state: stateOf(world.etcd.cluster.leader) }
  })
  const row = await recordedCluster(database.reader, cluster)
  expect(row.epochs).toHaveLength(1)
  expect(row.gaps.map(({ fromRevision, toRevision }) => [fromRevision, toRevision])).toEqual(gaps)
  expect(await recordedState(database.reader, row, 1, result.head)).toEqual(result.state)
})

it('switches away from a diverged member without a new epoch', async () => {
  const { result, cluster } = await runWorld(database, 3_000_002, {}, async (world) => {
    const [diverged, healthy] = world.etcd.cluster.members
    if (diverged === undefined || healthy === undefined) throw new Error('too few members')
    await write(world, 'app', 'first')
    const other = diverged.state.keyspace.clone()
    await world.recorder.recorded(await write(world, 'app', 'second'), 1)
    await world.recorder.stop()
    other.write((transaction) => transaction.put(Buffer.from('stray'), Buffer.from('x'), 0n))
    diverged.state = { ...diverged.state, keyspace: other }
    // The recorder starts at the first endpoint, which is the diverged member.
    world.recorder.start()
    const head = await write(world, 'app', 'third')
    await world.recorder.recorded(head, 1)
    return { head, state: stateOf(healthy), endpoint: healthy.config.clientUrl }
  })
  const row = await recordedCluster(database.reader, cluster)
  expect([row.epochs.length, row.gaps]).toEqual([1, []])
  expect(await recordedState(database.reader, row, 1, result.head)).toEqual(result.state)
  expect(row.snapshot?.document).toMatchObject({ endpoint: result.endpoint })
})

it('starts a new epoch with the majority if the history began at a diverged member', async () => {
  const { result, cluster } = await runWorld(database, 3_000_003, {}, async (world) => {
    const [diverged, healthy] = world.etcd.cluster.members
    if (diverged === undefined || healthy === undefined) throw new Error('too few members')
    await world.recorder.stop()
    const other = diverged.state.keyspace.clone()
    other.write((transaction) => transaction.put(Buffer.from('stray'), Buffer.from('x'), 0n))
    for (const value of ['first', 'second', 'third']) await write(world, 'app', value)
    diverged.state = { ...diverged.state, keyspace: other }
    world.recorder.start()
    await world.recorder.recorded(healthy.state.keyspace.revision, 2)
    return { head: healthy.state.keyspace.revision, state: stateOf(healthy), endpoint: healthy.config.clientUrl }
  })
  const row = await recordedCluster(database.reader, cluster)
  expect([row.epochs.length, row.gaps]).toEqual([2, []])
  expect(row.epochs.at(-1)?.reason).toMatch(/^recorded from a member that has diverged: .*\bstray\b/)
  expect(await recordedState(database.reader, row, 2, result.head)).toEqual(result.state)
  expect(row.snapshot?.document).toMatchObject({ endpoint: result.endpoint })
})

/** Adds revisions to this member only. With `notifyWatchers`, its watches deliver them. */
function addStrayRevisions(member: Member, revisions: number, notifyWatchers: boolean): void {
  const keyspace = member.state.keyspace.clone()
  member.state = { ...member.state, keyspace }
  for (let n = 0; n < revisions; n++) {
    const commit = keyspace.write((transaction) => transaction.put(Buffer.from('stray'), Buffer.from(`${n}`), 0n))
    if (notifyWatchers && commit !== null) member.onCommit(commit)
  }
}

describe('one member has extra revisions', () => {
  it.each([
    { seed: 3_100_000, memberIndex: 2, everyMs: null },
    { seed: 3_100_002, memberIndex: 1, everyMs: 300 },
    { seed: 3_100_004, memberIndex: 0, everyMs: 10_000 },
    ...shortOrLong(
      [],
      [
        { seed: 3_100_001, memberIndex: 2, everyMs: 10_000 },
        { seed: 3_100_003, memberIndex: 0, everyMs: null },
      ],
    ),
  ])('follows the majority without lagging (seed $seed)', async ({ seed, memberIndex, everyMs }) => {
    const { result, cluster } = await runWorld(database, seed, {}, async (world) => {
      const { members } = world.etcd.cluster
      const [diverged, healthy] = [members[memberIndex], members[(memberIndex + 1) % members.length]]
      if (diverged === undefined || healthy === undefined) throw new Error('too few members')
      for (let n = 0; n < 5; n++) await write(world, `app/${n}`, 'x')
      await world.recorder.recorded(6n, 1)
      addStrayRevisions(diverged, 1 + Math.floor(world.random() * 20), false)
      const lags: number[] = []
      for (let elapsedMs = 0; elapsedMs < 90_000; elapsedMs += everyMs ?? 5_000) {
        if (everyMs !== null) await write(world, 'busy', `${elapsedMs}`)
        // Forces reconnects, so that the recorder also encounters the diverged member on a new connection.
        if (world.random() < 0.1) for (const member of members) world.etcd.resetConnections(member)
        await systemClock.sleep(everyMs ?? 5_000)
        const row = await recordedCluster(database.reader, `seed-${seed}`)
        lags.push(clusterSnapshot.safeParse(row.snapshot?.document).data?.lagMs ?? -1)
      }
      const head = healthy.state.keyspace.revision
      await world.recorder.recorded(head, 1)
      return { head, state: stateOf(healthy), lagMs: Math.max(...lags) }
    })
    const row = await recordedCluster(database.reader, cluster)
    expect(row.epochs.map(({ storedRevision }) => storedRevision)).toEqual([result.head])
    expect(row.gaps).toEqual([])
    expect(await recordedState(database.reader, row, 1, result.head)).toEqual(result.state)
    expect(result.lagMs).toBeGreaterThanOrEqual(0)
    expect(result.lagMs).toBeLessThan(15_000)
  })

  it.each([
    { seed: 3_100_020, memberIndex: 1, afterMs: 0 },
    ...shortOrLong([], [{ seed: 3_100_021, memberIndex: 0, afterMs: 0 }]),
    // The third member stays up long enough for the majority to reveal which member diverged.
    { seed: 3_100_022, memberIndex: 0, afterMs: 4_500 },
    ...shortOrLong([], [{ seed: 3_100_023, memberIndex: 0, afterMs: 6_000 }]),
  ])(
    'keeps recording if two members differ and there is no majority (seed $seed)',
    async ({ seed, memberIndex, afterMs }) => {
      const { result, cluster } = await runWorld(database, seed, {}, async (world) => {
        const { members } = world.etcd.cluster
        const [diverged, other, stopped] = [members[memberIndex], members[1 - memberIndex], members[2]]
        if (diverged === undefined || other === undefined || stopped === undefined) throw new Error('too few members')
        await world.recorder.recorded(await write(world, 'app', 'x'), 1)
        addStrayRevisions(diverged, 5, true)
        await systemClock.sleep(afterMs)
        world.etcd.stop(stopped)
        for (let n = 0; n < 90; n++) {
          await write(world, 'busy', `${n}`)
          if (world.random() < 0.1) for (const member of members) world.etcd.resetConnections(member)
          await systemClock.sleep(1_000)
        }
        const heads = [diverged, other].map(({ state }) => state.keyspace.revision)
        await systemClock.sleep(5_000)
        return heads
      })
      const row = await recordedCluster(database.reader, cluster)
      expect(result).toContain(row.epochs.at(-1)?.storedRevision)
    },
  )

  it.each([
    { seed: 3_100_010, everyMs: 20_000 },
    { seed: 3_100_011, everyMs: 500 },
  ])(
    'starts a new epoch with the majority if the diverged member was being watched (seed $seed)',
    async ({ seed, everyMs }) => {
      const { result, cluster } = await runWorld(database, seed, {}, async (world) => {
        const [watched, healthy] = world.etcd.cluster.members
        if (watched === undefined || healthy === undefined) throw new Error('too few members')
        await world.recorder.recorded(await write(world, 'app', 'x'), 1)
        addStrayRevisions(watched, 5, true)
        for (let elapsedMs = 0; elapsedMs < 90_000; elapsedMs += everyMs) {
          await write(world, 'busy', `${elapsedMs}`)
          await systemClock.sleep(everyMs)
        }
        const head = healthy.state.keyspace.revision
        await world.recorder.recorded(head, 2)
        return { head, state: stateOf(healthy) }
      })
      const row = await recordedCluster(database.reader, cluster)
      expect(row.epochs).toHaveLength(2)
      expect(row.epochs.at(-1)).toMatchObject({ storedRevision: result.head })
      expect(row.epochs.at(-1)?.reason).toMatch(/^recorded from a member that has diverged: /)
      expect(await recordedState(database.reader, row, 2, result.head)).toEqual(result.state)
    },
  )
})
