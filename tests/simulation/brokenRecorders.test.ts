// @module-tag slow

import { afterAll, beforeAll, expect, it } from 'vitest'
import { checkWorld } from './support/checkSeed'
import { openSharedDatabase, runWorld, type SharedDatabase, type WorldPlan } from './support/runWorld'
import { runSchedule } from './support/schedule'

let database: SharedDatabase
beforeAll(async () => {
  database = await openSharedDatabase()
})
afterAll(() => database.close())

interface BrokenRecorder {
  readonly what: string
  readonly seed: number
  readonly fault: Parameters<typeof runSchedule>[1][number]
  readonly found: RegExp
  readonly breakWriter: NonNullable<WorldPlan['breakWriter']>
}

const table: readonly BrokenRecorder[] = [
  {
    what: 'resumes from the head instead of the last event',
    seed: 1_000_000,
    fault: 'recorderRestarted',
    found: /^epoch 1: event \d+ is recorded as \d+\.0 .*, and was \d+\.0 /,
    breakWriter: (writer, { cluster }) => ({
      ...writer,
      async cursor(ref) {
        const cursor = await writer.cursor(ref)
        const head = cluster.leader?.state.keyspace.revision ?? 0n
        return cursor.revision === 0n ? cursor : { ...cursor, revision: head }
      },
      // Drops the batch's `after` revision. The store would otherwise notice the skipped revisions and reject it.
      append: ({ after: _, ...batch }) => writer.append(batch),
    }),
  },
  {
    what: 'loses the last change of a transaction',
    seed: 1_000_001,
    fault: 'recorderRestarted',
    found: /^epoch 1: event \d+ is recorded as/,
    breakWriter: (writer) => ({
      ...writer,
      append(batch) {
        // Drops a transaction's last change. The store would reject the batch if a change in the middle were missing.
        const split = batch.changes.findIndex(
          ({ ordinal, revision }, i, all) => ordinal > 0 && all[i + 1]?.revision !== revision,
        )
        return writer.append(split === -1 ? batch : { ...batch, changes: batch.changes.filter((_, i) => i !== split) })
      },
    }),
  },
  {
    what: 'declares one revision too many as lost',
    seed: 1_000_013,
    fault: 'compactedWhileAway',
    found: /the gap \d+ to \d+ holds revision \d+, which was watched/,
    breakWriter: (writer) => ({
      ...writer,
      finishResync(cluster, epoch, ownership, end) {
        const gap = end.gap && { ...end.gap, fromRevision: end.gap.fromRevision - 1n }
        return writer.finishResync(cluster, epoch, ownership, { ...end, gap })
      },
    }),
  },
  {
    what: 'starts a new epoch although the cluster was not restored',
    seed: 1_000_003,
    fault: 'recorderRestarted',
    found: /^the cluster had 1 incarnations, but the history has the epochs 1 .*, 2 \(a whim\)/,
    breakWriter: (writer) => {
      let isFirst = true
      return {
        ...writer,
        async append(batch) {
          const { cluster, ownership } = batch
          const epoch = { etcdClusterId: '1', reason: 'a whim', atMs: Date.now() }
          if (isFirst) await writer.openEpoch(cluster, ownership, epoch)
          isFirst = false
          return await writer.append(batch)
        },
      }
    },
  },
  {
    what: 'marks a responding member as down',
    seed: 1_000_004,
    fault: 'slowStore',
    found: /^m1 is shown as down/,
    breakWriter: (writer) => ({
      ...writer,
      observeMembers: (cluster, members, ...rest) =>
        writer.observeMembers(
          cluster,
          members.map((member) => (member.name === 'm1' ? { ...member, state: 'down' as const } : member)),
          ...rest,
        ),
    }),
  },
]

it.each(table)('detects a recorder that $what', async ({ seed, fault, found, breakWriter }) => {
  // The fault is injected six times, because one may have no effect, depending on the seed and the recorder's timing.
  const injected = Array.from({ length: 6 }, () => fault)
  const world = await runWorld(database, seed, { breakWriter }, (played) => runSchedule(played, injected))
  const { violations } = await checkWorld(database, world)
  expect(violations).toContainEqual(expect.stringMatching(found))
})
