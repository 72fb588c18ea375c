/** Splits writes, newest first, wherever they paused for longer than `maxPauseMs`. */
export function sustained<T extends { readonly at: string }>(writes: readonly T[], maxPauseMs: number): T[][] {
  const bursts: T[][] = []
  for (const [at, write] of writes.entries()) {
    const pauseMs = Date.parse(writes[at - 1]?.at ?? '') - Date.parse(write.at)
    if (pauseMs <= maxPauseMs) bursts.at(-1)?.push(write)
    else bursts.push([write])
  }
  return bursts
}
