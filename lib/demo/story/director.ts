import { allControllers } from '../controllers/allControllers'
import type { World } from '../controllers/world'
import { type Episode, episodes } from './episodes'
import { createInitialWorld } from './initialWorld'

export interface Director {
  /** Seeds an empty cluster, and fast-forwards through its first minutes, which adds a few hundred revisions. */
  seedCluster(sleep: (ms: number) => Promise<void>): Promise<void>
  /** Runs every controller once, and every episode that is due. */
  step(): void
}

/** Timer delays are multiplied by this during seeding, so that seconds shrink to milliseconds. */
const seedingPace = 0.02
const seedingTimeoutMs = 6_000

export function createDirector(world: World): Director {
  const startedMs = world.nowMs()
  const dueMs = new Map<Episode, number>(episodes.map((episode) => [episode, startedMs + episode.firstMs]))
  const scheduled: { atMs: number; action: () => void }[] = []
  const schedule = (delayMs: number, action: () => void) => scheduled.push({ atMs: world.nowMs() + delayMs, action })

  const runControllers = () => {
    for (const controller of allControllers) controller(world)
  }
  const runEpisodes = () => {
    const nowMs = world.nowMs()
    for (const [episode, atMs] of dueMs) {
      if (nowMs < atMs) continue
      dueMs.set(episode, nowMs + episode.everyMs * (0.7 + world.random.next() * 0.6))
      episode.run(world, schedule)
    }
    for (const one of scheduled.filter(({ atMs }) => nowMs >= atMs)) {
      scheduled.splice(scheduled.indexOf(one), 1)
      one.action()
    }
  }
  const settle = async (sleep: (ms: number) => Promise<void>, deadlineMs: number) => {
    do {
      runControllers()
      await sleep(10)
    } while (world.nowMs() < deadlineMs && !isSettled(world))
  }
  return {
    async seedCluster(sleep) {
      world.timers.pace = seedingPace
      const deadlineMs = world.nowMs() + seedingTimeoutMs
      createInitialWorld(world)
      await settle(sleep, deadlineMs)
      for (let release = 0; release < 3; release++) {
        for (const episode of episodes) {
          if (['release', 'edit', 'rotate'].includes(episode.name)) episode.run(world, schedule)
        }
        await settle(sleep, deadlineMs)
      }
      world.timers.pace = 1
    },
    step() {
      runControllers()
      runEpisodes()
    },
  }
}

function isSettled(world: World): boolean {
  return world.objects
    .list('Deployment')
    .every(
      ({ spec, status, metadata }) =>
        status.availableReplicas === spec.replicas &&
        status.replicas === spec.replicas &&
        status.updatedReplicas === spec.replicas &&
        status.observedGeneration === metadata.generation,
    )
}
