import type { Unwrapped } from './wrappers'

/** Follows the marker lines of a file in which several logs come one after another. */

type Writer = Pick<Unwrapped, 'origin' | 'container'>

const dumpStart = /^==== START logs for container (?<container>\S{1,63}) of pod (?<origin>\S{1,320}) ====$/
/** The marker continues the last line of a log that does not end with a line break. */
const dumpEnd = /==== END logs for container \S{1,63} of pod \S{1,320} ====$/
/** `head` and `tail` print this before each of several files. */
const fileStart = /^==> (?<origin>.{1,500}) <==$/

export class Sections {
  /** Undefined before the first marker, and null between two sections. */
  current: Writer | null | undefined

  /** Returns true if the line is a marker. */
  take(raw: string): boolean {
    const line = raw.trimEnd()
    if (!line.endsWith('==')) return false
    const started = (dumpStart.exec(line) ?? fileStart.exec(line))?.groups
    if (started === undefined && !dumpEnd.test(line)) return false
    this.current = started ?? null
    return true
  }
}
