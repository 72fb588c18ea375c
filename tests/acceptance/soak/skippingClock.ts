import { writeFileSync } from 'node:fs'
import path from 'node:path'

export type SkippingClock = ReturnType<typeof createSkippingClock>

/** A clock that runs at normal speed and can skip ahead. Every process that is started with `env` follows it. */
export function createSkippingClock(folder: string, startMs: number) {
  const file = path.join(folder, 'clock')
  let offsetMs = 0
  let pausedMs = 0
  const skips: { realMs: number; offsetMs: number }[] = []
  /** With `stopsUptime`, the skip looks like the pause of a virtual machine. */
  function skipTo(ms: number, { stopsUptime = false } = {}): void {
    const realMs = Date.now()
    if (stopsUptime) pausedMs += ms - realMs - offsetMs
    offsetMs = ms - realMs
    skips.push({ realMs, offsetMs })
    // The file is overwritten in place, because the product keeps it open.
    writeFileSync(file, Float64Array.of(offsetMs, pausedMs), { flag: 'r+' })
  }
  writeFileSync(file, '')
  skipTo(startMs)
  return {
    env: { SOAK_CLOCK_FILE: file, NODE_OPTIONS: `--require "${path.join(import.meta.dirname, 'clockPreload.cjs')}"` },
    nowMs: () => Date.now() + offsetMs,
    skipTo,
    /** What this clock showed at a real time. */
    timeAt: (realMs: number) => realMs + (skips.findLast((skip) => skip.realMs < realMs)?.offsetMs ?? 0),
  }
}
