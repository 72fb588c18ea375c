import type { Kind } from '../kube/objects'
import type { Controller, World } from './world'

/** A controller runs at least this often, so that its timers fire even if no object changes. */
const resyncIntervalMs = 1000

/** Wraps a controller so that it runs only when objects of these kinds change, or at the resync interval. */
export function onChange(kinds: readonly Kind[], controller: Controller): Controller {
  const lastRuns = new WeakMap<World, { version: number; atMs: number }>()
  return (world) => {
    const last = lastRuns.get(world)
    const nowMs = world.nowMs()
    const version = world.objects.versionOf(kinds)
    if (last !== undefined && last.version === version && nowMs - last.atMs < resyncIntervalMs) return
    lastRuns.set(world, { version, atMs: nowMs })
    controller(world)
  }
}
