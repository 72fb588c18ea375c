import type { Change } from '../contract'
import { foundLater } from '../format/changeLabels'
import { estimatedMark, estimatedTimeMeaning } from '../format/estimatedTime'
import { matchedLine } from '../format/matchedLine'
import { shortSummary } from '../format/shortSummary'
import { formatTimestamp, zoneOffsetMs } from '../format/units'
import { formatObject } from './objectKey'
import type { TerminalColumn } from './terminal/table'
import type { Tone } from './terminal/terminal'

const isUtc = [0, 6].every((month) => zoneOffsetMs(Date.UTC(new Date().getFullYear(), month)) === 0)

/** Appends `(UTC)` or `(local)` to a header. A fixed offset would be wrong across a daylight saving time change. */
export const timeHead = (head: string): string => `${head}(${isUtc ? 'UTC' : 'local'})`

interface Timed {
  readonly at: string
  readonly atSource?: Change['atSource'] | undefined
}

export const timeColumn = {
  head: timeHead('TIME'),
  text: ({ at, atSource }: Timed) =>
    `${atSource === 'bound' ? estimatedMark : ''}${formatTimestamp(Date.parse(at), Date.now())}`,
  note: ({ atSource }: Pick<Timed, 'atSource'>) =>
    atSource === 'bound' ? `${estimatedMark} ${estimatedTimeMeaning}` : null,
} satisfies TerminalColumn<Timed>

export const objectColumn: TerminalColumn<Parameters<typeof formatObject>[0]> = {
  head: 'OBJECT',
  text: formatObject,
  minWidth: 20,
  cut: 'start',
  keptPart: ({ namespace }) => (namespace === null ? '' : `/${namespace}/`),
}

/** The mark comes first, because a narrow screen cuts the end. */
export const changeColumn: TerminalColumn<Change> = {
  head: 'CHANGE',
  text: ({ summary, match, origin }) =>
    `${origin === 'resync' ? `[${foundLater.label}] ` : ''}${match === undefined ? shortSummary(summary) : matchedLine(match)}`,
  note: ({ origin }) => (origin === 'resync' ? `[${foundLater.label}] ${foundLater.meaning}` : null),
  tone: changeTone,
  cut: 'summary',
  minWidth: 20,
}

function changeTone({ op, significance }: Change): Tone | null {
  if (op === 'create') return 'good'
  if (op === 'delete') return 'bad'
  return significance === 'heartbeat' || significance === 'none' ? 'dim' : null
}

export const unknownAuthorsNote = 'etcd does not store who wrote a key, so the authors of plain keys are unknown.'
