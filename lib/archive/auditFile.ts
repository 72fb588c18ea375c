import { type Json, parsedOrNull } from '../audit/json'
import { requestOf } from '../audit/requestOf'
import { eventsIn } from '../audit/unwrap'
import { ScopeError } from '../core/errors'
import type { AuditRequest } from '../store'
import { textLines } from './textLines'

/**
 * The requests of a saved audit log, in runs as they are read: one event a line, as the apiserver writes it, or one
 * document, as exports of clouds are. Lines that were cut by a rotation, and what else stands between, are counted.
 */
export interface AuditRun {
  readonly requests: readonly AuditRequest[]
  /** Lines so far of which nothing could be read. */
  readonly leftOut: number
}

export async function* auditRuns(file: string, signal: AbortSignal): AsyncGenerator<AuditRun> {
  let [leftOut, events] = [0, 0]
  /** Null once a line was a document of its own. */
  let document: string[] | null = []
  for await (const lines of textLines(file, signal)) {
    const requests: AuditRequest[] = []
    for (const line of lines) {
      const found = eventsOfLine(line)
      if (found.length > 0) {
        // What came before it was cut off at its start.
        leftOut += document?.filter((other) => !isBracket(other)).length ?? 0
        document = null
        events += found.length
        requests.push(...found.flatMap((event) => requestOf(event) ?? []))
      } else if (document !== null) document.push(line)
      else if (!isBracket(line)) leftOut++
    }
    yield { requests, leftOut }
  }
  if (document !== null && document.length > 0) {
    const found = [...eventsIn(parsedOrNull(document.join('\n')))]
    events += found.length
    yield { requests: found.flatMap((event) => requestOf(event) ?? []), leftOut }
  }
  if (events === 0) {
    throw new ScopeError('BAD_SETTING', `${file} contains no Kubernetes audit events.`, { subject: 'FILE' })
  }
}

/** Empty, or the begin or end of a list whose items have a line each. */
const isBracket = (line: string) => /^[[\],\s]*$/.test(line)

/** Logs of containers have the time and the stream in front, items of a list a comma behind. */
function eventsOfLine(line: string): readonly Json[] {
  const start = line.indexOf('{')
  return start === -1 ? [] : [...eventsIn(parsedOrNull(line.slice(start, line.lastIndexOf('}') + 1)))]
}
