/** Masking and decoding this much takes a few milliseconds. */
const bytesPerTurn = 32 * 1024

interface Turn {
  readonly request: object
  readonly started: PromiseWithResolvers<void>
  valueBytes: number
}

/**
 * Lets one request continue in each iteration of the event loop, in the order of their results. The results of many
 * requests arrive together, and a probe would otherwise wait until all of them were processed (ADR 0285). The results of
 * one request share a turn until it is full of values. An iteration has no turn if `isPostponed` returns true.
 */
export function createRequestTurns(isPostponed = () => false): (request: object, valueBytes?: number) => Promise<void> {
  const waiting: Turn[] = []
  function next(): void {
    if (!isPostponed()) waiting.shift()?.started.resolve()
    if (waiting.length > 0) setImmediate(next)
  }
  return (request, valueBytes = 0) => {
    let turn = waiting.findLast((one) => one.request === request)
    if (turn === undefined || turn.valueBytes >= bytesPerTurn) {
      turn = { request, started: Promise.withResolvers(), valueBytes: 0 }
      if (waiting.push(turn) === 1) setImmediate(next)
    }
    turn.valueBytes += valueBytes
    return turn.started.promise
  }
}
