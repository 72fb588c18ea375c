import type { Change } from '../contract'
import { formatTimestamp, zoneOffsetMs } from '../format/units'
import type { TerminalColumn } from './terminal/table'
import type { Tone } from './terminal/terminal'

const isUtc = [0, 6].every((month) => zoneOffsetMs(Date.UTC(new Date().getFullYear(), month)) === 0)

/** Appends `(UTC)` or `(local)` to a header. A fixed offset would be wrong across a daylight saving time change. */
export const timeHead = (head: string): string => `${head}(${isUtc ? 'UTC' : 'local'})`

export const timeColumn: TerminalColumn<{ readonly at: string }> = {
  head: timeHead('TIME'),
  text: ({ at }) => formatTimestamp(Date.parse(at), Date.now()),
}

export function changeTone({ op, significance }: Change): Tone | null {
  if (op === 'create') return 'good'
  if (op === 'delete') return 'bad'
  return significance === 'heartbeat' || significance === 'none' ? 'dim' : null
}
