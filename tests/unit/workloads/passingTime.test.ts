// @module-tag slow

import { expect, it } from 'vitest'
import { systemClock } from '@/lib/core/clock'
import type { ChangeInput } from '@/lib/store'
import { insightsAt, stepAt } from '@/lib/store/interfaces/workloads'
import { createDeriver } from '@/lib/workloads/deriver'
import { seededRandom } from '../../support/generators/seededRandom'
import { openWorkloadDatabase } from '../../support/history/workloadDatabase'
import { shortOrLong } from '../../support/longRun'
import { derivedRows } from './derivedRows'
import { change, deployment, isoOf, pod, replicaSet, running, timeOf, waiting } from './testObjects'
import { podStates } from './timedPods'

const names = ['api', 'web', 'cart', 'mail', 'feed', 'auth']

/** Random Pod states with long silences. A change's revision is its time in seconds. */
function randomHistory(seed: number): ChangeInput[] {
  const random = seededRandom(seed)
  const pick = <T>(values: readonly T[]) => values[Math.floor(random() * values.length)] as T
  const changes: ChangeInput[] = []
  let at = 0
  for (const name of names) {
    changes.push(change(++at, 'deployments', deployment(name, { generation: 1, replicas: 2, ready: 2 }), name))
    changes.push(change(++at, 'replicasets', replicaSet(`${name}-1`, name), `${name}-1`))
  }
  const states = [...Object.values(podStates), (name, owner, at) => pod(name, owner, running(true, at))]
  states.push((name, owner) => pod(name, owner, waiting('CrashLoopBackOff')))
  while (changes.length < 90) {
    at += pick([1, 1, 3, 10, 40, 200, 900])
    const name = pick(names)
    const podName = `${name}-1-${pick(['a', 'b'])}`
    const ready = pick([1, 2])
    changes.push(
      pick([
        () => change(at, 'deployments', deployment(name, { generation: 1, replicas: 2, ready }), name),
        () => change(at, 'leases', { metadata: { name, uid: name }, spec: { renewTime: isoOf(at) } }, name),
        ...Array(3).fill(() => change(at, 'pods', pick(states)(podName, `${name}-1`, at), podName)),
      ])(),
    )
  }
  return changes
}

const seeds = shortOrLong([1, 2], [1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12])

it.each(seeds)('reads at any time what a write without a change would store then (seed %i)', async (seed) => {
  const changes = randomHistory(seed)
  const [quiet, rewritten] = [await openWorkloadDatabase(), await openWorkloadDatabase()]
  const stateOf = async ({ reader, cluster }: typeof quiet, revision: number, isStored: boolean) =>
    (await reader.trackedAt(cluster, 1, BigInt(revision), 'workload'))
      .map(({ name, step }) => {
        const { health, healthReason, healthSinceMs, insights } = isStored ? step : stepAt(step, timeOf(revision))
        const kinds = insightsAt(insights, timeOf(revision)).map(({ kind }) => kind)
        return [revision, name, health, healthReason, healthSinceMs, ...kinds.sort()].join(' ')
      })
      .sort()
  try {
    const latest = new Map<string | null, ChangeInput>()
    const [present, expected, probes]: [string[][], string[][], number[]] = [[], [], []]
    for (const [index, one] of changes.entries()) {
      if (one.resource === 'deployments') latest.set(one.name, one)
      await quiet.append([one])
      await quiet.derive()
      const [from, to] = [Number(one.revision), Number(changes[index + 1]?.revision ?? 0)]
      const times = [14, 15, 39, 59, 60, 121, 150, 301, 700].map((after) => from + after).filter((at) => at < to)
      const rewrites = times.flatMap((at) =>
        [...latest.values()].map((same, ordinal) => ({ ...same, revision: BigInt(at), atMs: timeOf(at), ordinal })),
      )
      await rewritten.append([one, ...rewrites])
      for (const at of times) present.push(await stateOf(quiet, at, false))
      probes.push(...times)
    }
    await rewritten.derive()
    const past: string[][] = []
    for (const at of probes) {
      expected.push(await stateOf(rewritten, at, true))
      past.push(await stateOf(quiet, at, false))
    }
    expect(present).toEqual(expected)
    expect(past).toEqual(expected)
  } finally {
    await quiet.close()
    await rewritten.close()
  }
})

it.each(seeds)('stores the same rows live, after restarts and in a backfill (seed %i)', async (seed) => {
  const changes = randomHistory(seed)
  const [live, restarted, backfilled] = await Promise.all([
    openWorkloadDatabase(),
    openWorkloadDatabase(),
    openWorkloadDatabase(),
  ])
  try {
    const deriver = createDeriver({
      ...live,
      ownership: () => live.ownership,
      fingerprintKey: Buffer.alloc(32, 1),
      clock: systemClock,
      signal: new AbortController().signal,
      log: console.log,
    })
    for (const one of changes) {
      await Promise.all([live.append([one]), restarted.append([one])])
      await Promise.all([deriver.catchUp(), restarted.derive()])
    }
    await backfilled.append(changes)
    await backfilled.derive()
    expect(derivedRows(live.databaseUrl)).toEqual(derivedRows(backfilled.databaseUrl))
    expect(derivedRows(restarted.databaseUrl)).toEqual(derivedRows(backfilled.databaseUrl))
  } finally {
    await Promise.all([live.close(), restarted.close(), backfilled.close()])
  }
})
