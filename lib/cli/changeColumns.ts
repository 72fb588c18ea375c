import type { Change } from '../contract'
import { formatTimestampWithSeconds } from '../format/units'
import type { Column } from './terminal/table'
import type { Tone } from './terminal/terminal'

/** The time column of every list of changes. */

export const timeColumn: Column<{ readonly at: string }> = {
  head: 'TIME',
  text: ({ at }) => formatTimestampWithSeconds(Date.parse(at), Date.now()),
}

export function changeTone({ op, significance }: Change): Tone | null {
  if (op === 'create') return 'good'
  if (op === 'delete') return 'bad'
  return significance === 'heartbeat' || significance === 'none' ? 'dim' : null
}
