import type { Readable } from 'node:stream'
import { type Clock, startTimer } from '../core/clock'

/** Destroys a response once no byte has arrived for `limitMs`. Bytes that wait to be read are no silence. */
export function endIfSilent(response: Readable, limitMs: number, clock: Clock) {
  let heardMs = clock.nowMs()
  response.on('readable', () => {
    heardMs = clock.nowMs()
  })
  const silence = { hasEnded: false, cancel: startTimer(clock, limitMs, check) }
  function check(): void {
    if (response.readableLength > 0) heardMs = clock.nowMs()
    const leftMs = Math.min(limitMs, heardMs + limitMs - clock.nowMs())
    silence.hasEnded = leftMs <= 0
    if (silence.hasEnded) response.destroy(new Error('the response is silent'))
    else silence.cancel = startTimer(clock, leftMs, check)
  }
  return silence
}
