import { expect, onTestFinished } from 'vitest'
import { seededRandom } from '../../../support/generators/seededRandom'
import { openApiWorlds } from '../api/apiWorld'
import { openSharedDatabase, runWorld } from '../runWorld'
import { apiDelays, etcdDelays, playDelays, renewLeases, writeNoise, wrongTimes } from './delays'
import { violationsOf } from './oracle'
import { apiSource, etcdSource } from './play'

/** The production collector records through hangs and backlogs. Each time is judged against that of the write. */

/** `SIMULATION_SEED=17` runs another seed. */
const seed = Number.parseInt(process.env.SIMULATION_SEED ?? '5', 10)

export interface Setup {
  readonly source: 'etcd' | 'apiserver'
  /** How wrong an exact time can be: three seconds, or the interval of the polls. */
  readonly exactMs: number
  readonly hasLeases?: boolean
  /** When another host takes over the Leases. */
  readonly takeoverMs?: number
  /** What another client of etcd writes every second. */
  readonly noise?: 'edits' | 'renewals'
  readonly settings?: object
  readonly plan?: object
}

/** Records with each kind of delay for each of the lengths. */
export async function withDelays(
  { source, hasLeases, takeoverMs, noise, settings, plan }: Setup,
  lengthsMs: number[],
  { grows = false, only = '', ...pace },
) {
  const scheduleOf = (kinds) => ({
    ...pace,
    delays: Object.entries(kinds)
      .filter(([name]) => name.includes(only))
      .flatMap(([name, run]) => lengthsMs.map((ms) => ({ name, ms, run }))),
  })
  if (source === 'etcd') {
    const database = await openSharedDatabase()
    onTestFinished(() => database.close())
    const { reader } = database
    const { result } = await runWorld(
      database,
      seed,
      { hasLinks: true, settings, limitMs: 3 * 3_600_000, ...plan },
      async (world) => {
        const [cluster, done] = [`seed-${seed}`, new AbortController()]
        const writing = noise && writeNoise(world, noise, done.signal)
        const schedule = scheduleOf(etcdDelays(world, reader, cluster, grows))
        const played = await playDelays(etcdSource(world), reader, cluster, schedule)
        done.abort()
        await writing
        return played
      },
    )
    return { reader, played: result }
  }
  const worlds = await openApiWorlds()
  onTestFinished(() => worlds.close())
  const scenario = async (world) => {
    const done = new AbortController()
    const writer = apiSource(world)
    const renewing = hasLeases && renewLeases(world, done.signal, takeoverMs)
    const played = await playDelays(writer, world.reader, world.cluster, scheduleOf(apiDelays(world, grows)))
    done.abort()
    await renewing
    return played
  }
  const { result } = await worlds.run(seed, scenario, { hasLink: true, ...settings })
  return { reader: worlds.database.reader, played: result }
}

export async function checkDelays(setup: Setup, lengthsMs: number[]) {
  const { exactMs } = setup
  const { reader, played } = await withDelays(setup, lengthsMs, { writeEveryMs: 5_000, calmMs: 16_000 })
  const { wrong, blurs, intervals } = await wrongTimes(reader, played, exactMs)
  expect(wrong).toEqual([])
  expect(intervals).toBeGreaterThan(5)

  // The status is written every two seconds, and a change needs two to be stored. One silent watch looks idle.
  const isStalled = (ms: number) =>
    played.stops.some((one) => /stalled/.test(one.name) && one.fromMs <= ms && ms <= one.toMs)
  const outdated = played.presents.filter(
    ({ atMs, missingSinceMs }) => atMs - missingSinceMs > exactMs + 4_500 && !isStalled(atMs),
  )
  expect(outdated.length).toBeGreaterThan(5)
  expect(outdated.filter(({ hasCaveat }) => !hasCaveat)).toEqual([])
  expect(played.presents.at(-1).hasCaveat).toBe(false)

  if (exactMs > 3_000) return
  const { violations, counts } = await violationsOf(reader, played, seededRandom(seed), {
    knowsPolls: true,
    blurs,
    hasOtherWrites: setup.hasLeases,
  })
  expect(violations).toEqual([])
  expect(Math.min(counts.exact, counts.choices)).toBeGreaterThan(5)
}
