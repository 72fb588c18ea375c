// @module-tag slow

import { expect, it, onTestFinished } from 'vitest'
import { readChangeCounters } from '@/lib/alerts/engine/commitWatcher'
import { openClusterView } from '@/lib/alerts/evaluation/clusterView'
import { counted, node, nodeLease, objectWriter } from '../../support/history/objectChanges'
import { openWorkloadDatabase } from '../../support/history/workloadDatabase'

const windowMs = 600_000
const where = { resources: ['Node'] }

/** Opens a live view of a cluster with one ready Node. Each evaluation is two seconds after the last. */
async function liveView() {
  const database = await openWorkloadDatabase()
  onTestFinished(() => database.close())
  const calls: string[] = []
  const view = openClusterView(counted(database.reader, calls), database.cluster)
  const states = (['node-not-ready', 'leader-changes'] as const).map((state) => ({ state, windowMs }))
  view.setDependencies([{ metrics: new Map(), states, changes: [{ where, by: [], windowMs }] }])
  const next = objectWriter()
  const clock = { nowMs: Date.parse('2026-12-01T12:00:00Z') }
  async function evaluateAfter(...writes: [key: string, object: object][]) {
    await database.append(writes.map((write) => next(...write, clock.nowMs)))
    await database.derive()
    clock.nowMs += 2_000
    calls.length = 0
    const at = await view.at(clock.nowMs, undefined, (await readChangeCounters(database.reader)).get('prod'))
    return {
      notReady: at.state('node-not-ready', windowMs).length,
      leaderChanges: at.state('leader-changes', windowMs)[0]?.value,
      nodeWrites: at.changes(where, [], windowMs)[0]?.value,
    }
  }
  await evaluateAfter(node('True'))
  await evaluateAfter(nodeLease(0))
  return { database, calls, clock, evaluateAfter }
}

it('reads neither workloads nor leader changes again after a Lease renewal', async () => {
  const { calls, evaluateAfter } = await liveView()
  expect(await evaluateAfter(nodeLease(1))).toEqual({ notReady: 0, leaderChanges: 0, nodeWrites: 1 })
  expect(calls.filter((name) => name !== 'samples')).toEqual(['commitMark', 'changeKinds'])
})

it('sees a failed Node and a leader change at the next evaluation', async () => {
  const { database, clock, evaluateAfter } = await liveView()
  expect(await evaluateAfter(node('False'))).toMatchObject({ notReady: 1, nodeWrites: 2 })
  await database.writer.recordLeaderChange(database.cluster, {
    atMs: clock.nowMs + 3_000,
    term: 3n,
    fromMemberId: 'a',
    fromName: 'a',
    toMemberId: 'b',
    toName: 'b',
    leaderlessMs: 1_000,
    planned: false,
    elections: 1,
    revision: null,
    transition: 'crash',
  })
  // The collector's clock is fast, so the change counts only once its time has come.
  expect(await evaluateAfter()).toMatchObject({ leaderChanges: 0 })
  expect(await evaluateAfter()).toMatchObject({ leaderChanges: 1 })
})

it.each([30, 31, 32, 70])('counts each change once in a burst after %i renewals', async (count) => {
  const { evaluateAfter } = await liveView()
  const renewals = Array.from({ length: count }, (_, at) => nodeLease(at + 1))
  expect(await evaluateAfter(...renewals, node('False'), node('True'))).toMatchObject({ nodeWrites: 3 })
  expect(await evaluateAfter(node('False'))).toMatchObject({ nodeWrites: 4 })
  expect(await evaluateAfter(node('True'))).toMatchObject({ nodeWrites: 5 })
})
