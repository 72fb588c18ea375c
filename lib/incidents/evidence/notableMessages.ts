import type { LogGroup } from '../../contract'
import { logLevels } from '../../contract/clusters/logKinds'
import { groupBy } from '../../core/groupBy'
import { timeOf } from '../../core/time/instant'
import { chained } from '../../core/time/timeSpan'
import { type LogEntry, minFloodLimit } from '../../store/interfaces/logs'
import { quoteOfMessage } from './logGroups'
import { isAboutDelay, patternOf } from './warnings'

/**
 * Counts the errors and the frequent warnings of saved logs, whether or not they belong to an incident. It sees the
 * lines before they are stored, because the store drops most of a flood.
 */

export type NotableMessage = Omit<LogGroup, 'score'> & { readonly lastAt: string }

/** The lines of one log that repeat a message. */
interface Tally {
  readonly pattern: string
  readonly sample: LogEntry
  fromMs: number
  toMs: number
  count: number
}

const maxListed = 5
/** This bounds the memory for a log in which every message differs. Each level has its own limit. */
const maxPatterns = 2_000

export class NotableMessages {
  readonly #tallies: Tally[] = []

  /** Returns the function that takes the lines of one more log. */
  addLog(): (entries: readonly LogEntry[]) => void {
    const byLevel = new Map<LogEntry['level'], Map<string, Tally>>()
    return (entries) => {
      for (const entry of entries) {
        const { level, kind, atMs } = entry
        if (level === 'debug' || level === 'info' || isAboutDelay(kind)) continue
        const known = byLevel.getOrInsertComputed(level, () => new Map())
        const pattern = `${level} ${patternOf(entry)}`
        const tally = known.get(pattern)
        if (tally !== undefined) {
          tally.count++
          tally.fromMs = Math.min(tally.fromMs, atMs)
          tally.toMs = Math.max(tally.toMs, atMs)
        } else if (known.size < maxPatterns) {
          const first = { pattern, sample: entry, fromMs: atMs, toMs: atMs, count: 1 }
          known.set(pattern, first)
          this.#tallies.push(first)
        }
      }
    }
  }

  /** The most severe come first, but the most frequent is always listed. */
  list(): NotableMessage[] {
    const tallies = this.#tallies.toSorted((a, b) => a.fromMs - b.fromMs)
    const byCount = [...groupBy(tallies, ({ pattern }) => pattern).values()]
      .flatMap(messageOf)
      .filter(({ level, count }) => level !== 'warn' || count >= minFloodLimit)
      .sort((a, b) => b.count - a.count)
    const rankOf = ({ level }: NotableMessage) => logLevels.indexOf(level)
    const bySeverity = (a: NotableMessage, b: NotableMessage) => rankOf(b) - rankOf(a)
    return [...byCount.slice(0, 1), ...byCount.slice(1).sort(bySeverity)].slice(0, maxListed).sort(bySeverity)
  }
}

function messageOf(tallies: readonly Tally[]): NotableMessage | [] {
  const [first] = tallies
  if (first === undefined) return []
  const byMember = groupBy(tallies, ({ sample }) => sample.member)
  // Two files of a member that cover the same time can have the same lines.
  const periods = [...byMember.values()].flatMap((own) => chained(own, 0))
  return {
    text: quoteOfMessage(first.sample),
    level: first.sample.level,
    members: [...byMember.keys()].sort(),
    peers: [],
    count: periods.reduce((sum, copies) => sum + Math.max(...copies.map(({ count }) => count)), 0),
    isCountExact: periods.length === tallies.length,
    countBefore: 0,
    firstAt: timeOf(first.fromMs),
    lastAt: timeOf(Math.max(...tallies.map(({ toMs }) => toMs))),
  }
}
