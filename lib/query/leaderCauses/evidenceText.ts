/** Formats numbers for evidence texts, rounded to about two significant digits. */

export function secondsText(seconds: number): string {
  if (seconds >= 1) return `${trimmed(seconds)} s`
  const ms = seconds * 1000
  return ms >= 10 ? `${Math.round(ms)} ms` : `${trimmed(ms)} ms`
}

export const millisecondsText = (ms: number) => secondsText(ms / 1000)

export function roundedCountText(count: number): string {
  return count >= 10 ? Math.round(count).toLocaleString('en-US') : trimmed(count)
}

export const percentText = (share: number) => `${Math.round(share * 100)} %`

/** `1 heartbeat`, `3 heartbeats`. */
export function plural(count: number, noun: string): string {
  return `${roundedCountText(count)} ${noun}${roundedCountText(count) === '1' ? '' : 's'}`
}

export function andListText(items: readonly string[]): string {
  return items.length < 2 ? items.join('') : `${items.slice(0, -1).join(', ')} and ${items.at(-1)}`
}

function trimmed(value: number): string {
  return String(Number(value.toPrecision(value >= 10 ? 3 : 2)))
}
