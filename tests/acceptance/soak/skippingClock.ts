import { writeFileSync } from 'node:fs'
import path from 'node:path'

/** A clock that runs at normal speed and can skip ahead. Every process that is started with `env` follows it. */
export function createSkippingClock(folder: string, startMs: number) {
  const file = path.join(folder, 'clock')
  let offsetMs = 0
  function skipTo(ms: number): void {
    offsetMs = ms - Date.now()
    // The file is overwritten in place, because the product keeps it open.
    writeFileSync(file, Float64Array.of(offsetMs), { flag: 'r+' })
  }
  writeFileSync(file, '')
  skipTo(startMs)
  return {
    env: { SOAK_CLOCK_FILE: file, NODE_OPTIONS: `--require "${path.join(import.meta.dirname, 'clockPreload.cjs')}"` },
    nowMs: () => Date.now() + offsetMs,
    skipTo,
  }
}
