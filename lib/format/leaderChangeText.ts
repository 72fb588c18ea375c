import type { LeaderChange } from '../contract'
import { formatDuration } from './units'

/** Describes a leader change in the same words on pages and in the terminal. */

const titles: Readonly<Record<string, string>> = {
  unknown: 'No cause found',
  'graceful-stop': 'Graceful shutdown',
  'planned-move': 'Leadership transfer',
  freeze: 'Unresponsive leader',
  partition: 'Network partition',
  'wal-fsync': 'Slow WAL fsync',
  'backend-commit': 'Slow backend commit',
  'peer-round-trip': 'High peer latency',
  cpu: 'High CPU usage',
}

/** Formats the kind of a cause as a title, such as "Rolling restart". */
export function causeTitle(cause: LeaderChange['causes'][number] | undefined): string {
  const { kind = 'unknown' } = cause ?? {}
  const words = kind.replaceAll('-', ' ')
  return titles[kind] ?? words.charAt(0).toUpperCase() + words.slice(1)
}

/** The words for the type of a leader change, in the order in which counts are listed. */
export const classificationTexts = ['unplanned', 'unknown', 'possibly planned', 'planned'] as const

/** Every text takes the type of a leader change from here, so that none states a presumed handover as a fact. */
export const classificationText = ({
  classification,
  isPresumed,
}: Pick<LeaderChange, 'classification' | 'isPresumed'>): (typeof classificationTexts)[number] =>
  isPresumed ? 'possibly planned' : classification

export function leaderChangeType(change: LeaderChange): string {
  return change.imported?.source === 'prometheus' && !change.planned ? 'Prometheus' : classificationText(change)
}

/** For a change imported from Prometheus, the election count is a lower bound, because samples can miss elections. */
export const electionsText = ({ elections, imported }: LeaderChange) => `${imported ? '≥ ' : ''}${elections}`

type Timed = Pick<LeaderChange, 'at' | 'earliestAt'>

/** Formats "at 10:05", or "between 10:00 and 10:05" if the change was not observed. */
export function leaderChangeWhen({ at, earliestAt }: Timed, format: (ms: number) => string): string {
  const seen = format(Date.parse(at))
  return earliestAt === undefined ? `at ${seen}` : `between ${format(Date.parse(earliestAt))} and ${seen}`
}

export const unobservedElectionText = (change: Timed, format: (ms: number) => string) =>
  `This leader change was not observed. It happened ${leaderChangeWhen(change, format)}.`

/** The time without a leader is an upper bound. */
export function leaderlessText({ classification, planned, leaderlessMs }: LeaderChange): string {
  if (classification !== 'unplanned') return planned ? 'None seen' : 'Unknown'
  return `≤ ${formatDuration(leaderlessMs)}`
}
