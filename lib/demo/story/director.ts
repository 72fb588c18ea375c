import { allControllers } from '../controllers/allControllers'
import type { World } from '../controllers/world'
import { type DemoEpisode, episodes, type ScheduleAction } from './episodes'
import type { Scene } from './script'

/** Plays each scene of the script once, and repeats the episodes in episodes.ts. Each step runs every controller. */
export function createDirector(world: World, script: readonly Scene[]): { step(): void } {
  const scheduled = new Set<{ atMs: number; action: () => void }>()
  const schedule: ScheduleAction = (delayMs, action) => void scheduled.add({ atMs: world.nowMs() + delayMs, action })
  const repeat = (episode: DemoEpisode, delayMs: number) =>
    schedule(delayMs, () => {
      episode.run(world, schedule)
      repeat(episode, episode.everyMs * (0.7 + world.random.next() * 0.6))
    })
  for (const { atMs, run } of script) schedule(atMs, () => run(world, schedule))
  // The recurring episodes start after setup, because they need the objects that it creates.
  const readyMs = Math.max(0, ...script.flatMap(({ atMs, isSetup }) => (isSetup ? atMs : [])))
  for (const episode of episodes) repeat(episode, readyMs + episode.firstMs)
  return {
    step() {
      for (const one of scheduled) if (world.nowMs() >= one.atMs && scheduled.delete(one)) one.action()
      for (const controller of allControllers) controller(world)
    },
  }
}
