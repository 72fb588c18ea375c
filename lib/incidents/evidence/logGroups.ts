import type { LogGroup } from '../../contract'
import { groupBy } from '../../core/groupBy'
import { shortenError } from '../../core/text/shortenError'
import { timeOf } from '../../core/time/instant'
import { lengthOf, type TimeSpan } from '../../core/time/timeSpan'
import { logFacts } from '../../format/logLine'
import { ownersOf, underMemberNames } from '../../members/logOwners'
import { type LogEntry, minFloodLimit } from '../../store/interfaces/logs'
import type { ClusterRef, StoreReader } from '../../store/store'
import { withDistinctNames } from '../timeline/distinctNames'
import { textOf } from '../timeline/logLines'
import { baselineMs } from '../timeline/timeline'
import { isLarge, patternOf, readWarnings, rootErrorOf, type Warnings } from './warnings'

/** Finds the log messages that are new in a period, or much more frequent than before it (ADR 0034). */

const maxGroups = 3
/** A message that a member logged before counts only if it has become this many times as frequent. */
const minGrowth = 3
/** Beyond about 30 lines, a count shows how often a caller retries, and not how much the message matters. */
const maxDoublings = 5
const levelWeights = { debug: 0, info: 0, warn: 1, error: 1.5, fatal: 8 } as const
const minScore = 1.5
/** A group is left out if the strongest one scores this many times as much. */
const maxScoreRatio = 5
/** etcd logs warnings whenever a member starts or stops. They are written within this time. */
const restartMs = 3_000
const maxQuoteLength = 400
const maxPeers = 5

export async function newLogGroups(reader: StoreReader, cluster: ClusterRef, span: TimeSpan): Promise<LogGroup[]> {
  const logged = await readWarnings(reader, cluster, span)
  if (logged.lines.length === 0) return []
  const earlier = { fromMs: span.fromMs - Math.max(baselineMs, lengthOf(span)), toMs: span.fromMs - 1 }
  const [loggedBefore, states, restarts, [first]] = await Promise.all([
    readWarnings(reader, cluster, earlier, { order: 'desc' }),
    reader.memberStates(cluster, earlier.fromMs, span.toMs),
    reader.logEntries(cluster, { ...span, kinds: ['starting', 'signal'], limit: 200 }),
    reader.logEntries(cluster, { fromMs: 0, toMs: span.toMs, limit: 1 }),
  ])
  const members = ownersOf(withDistinctNames(states))
  const during = { ...logged, lines: underMemberNames(logged.lines, members) }
  const before = { ...loggedBefore, lines: underMemberNames(loggedBefore.lines, members) }
  const names = new Map([
    ...during.lines.flatMap(({ member, fields }) => (fields.memberId ? [[fields.memberId, member] as const] : [])),
    ...members.map(({ id, name }) => [id, name] as const),
  ])
  const isRoutine = (line: LogEntry) =>
    line.level !== 'fatal' && restarts.some(({ atMs }) => Math.abs(atMs - line.atMs) <= restartMs)
  const scored = grownGroups(during, before, first?.atMs ?? 0)
    .map((group) => ({ ...group, score: scoreOf(group, isRoutine) }))
    .sort((a, b) => b.score - a.score)
  const leastScore = Math.max(minScore, (scored[0]?.score ?? 0) / maxScoreRatio)
  const chosen: typeof scored = []
  for (const group of scored.filter(({ score }) => score >= leastScore)) {
    if (chosen.length < maxGroups && !chosen.some(({ sample }) => repeats(group.sample, sample))) chosen.push(group)
  }
  return chosen.map((group) => describe(group, during, names))
}

interface Group {
  readonly sample: LogEntry
  readonly lines: readonly LogEntry[]
  readonly countBefore: number
  /** The number of lines that the earlier rate would have produced. */
  readonly expected: number
}

/** `logStartMs` is the time of the oldest stored line. Earlier times say nothing about the usual rate. */
function grownGroups(during: Warnings, before: Warnings, logStartMs: number): Group[] {
  const earlier = groupBy(before.lines, patternOf)
  return [...groupBy(during.lines, patternOf)].flatMap(([pattern, all]) => {
    const grown = [...groupBy(all, ({ member }) => member)].flatMap(([member, lines]) => {
      const old = earlier.get(pattern)?.filter((line) => line.member === member) ?? []
      const [first] = old
      if (first === undefined) return { lines, countBefore: 0, expected: 0 }
      const { fromMs, toMs } = before.spanOf(first)
      const beforeMs = Math.max(1, toMs - Math.max(fromMs, logStartMs))
      const expected = (old.length * lengthOf(during.spanOf(first))) / beforeMs
      return lines.length >= minGrowth * Math.max(1, expected) ? { lines, countBefore: old.length, expected } : []
    })
    const lines = grown.flatMap((one) => one.lines).sort((a, b) => a.atMs - b.atMs)
    const total = (name: 'countBefore' | 'expected') => grown.reduce((sum, one) => sum + one[name], 0)
    const [sample] = lines
    return sample === undefined ? [] : { sample, lines, countBefore: total('countBefore'), expected: total('expected') }
  })
}

/** Almost every fault delays requests, so a line that only reports a small request says little about the fault. */
const isDelay = (line: LogEntry) => line.fields.operation !== undefined && rootErrorOf(line) === null && !isLarge(line)

/** One failure is often reported by several messages, and only the strongest is quoted. */
function repeats(line: LogEntry, stronger: LogEntry): boolean {
  const error = rootErrorOf(stronger)
  if (error !== null && patternOf(line).includes(error)) return true
  if (rootErrorOf(line) !== null) return false
  if (line.fields.operation !== undefined && stronger.fields.operation !== undefined)
    return isLarge(line) === isLarge(stronger)
  return line.kind === stronger.kind && line.kind !== 'other' && line.kind !== 'fatal'
}

function scoreOf({ sample, lines, expected }: Group, isRoutine: (line: LogEntry) => boolean): number {
  const count = lines.reduce((sum, line) => sum + (isRoutine(line) ? 0.1 : 1), 0)
  const doublings = Math.min(maxDoublings, Math.log2((count + 1) / (expected + 1)))
  const isSpecific = sample.level === 'fatal' || rootErrorOf(sample) !== null || isLarge(sample)
  return doublings * levelWeights[sample.level] * (isSpecific ? 2 : isDelay(sample) ? 0.5 : 1)
}

export function quoteOfMessage(sample: LogEntry): string {
  // The key, user and client differ from line to line, and a report could not recognize them to mask them.
  const { key, isKeyHidden, remote, user, peer, error, ...fields } = sample.fields
  const facts = rootErrorOf(sample) === null || isLarge(sample) ? logFacts({ message: sample.message, fields }) : ''
  return shortenError(facts === '' ? textOf(sample) : `${textOf(sample)} [${facts}]`, maxQuoteLength)
}

function describe(
  { sample, lines, countBefore, score }: Group & { score: number },
  during: Warnings,
  names: ReadonlyMap<string, string>,
): LogGroup {
  const named = (id: string) => (names.has(id) && names.get(id) !== id ? `${id} (${names.get(id)})` : id)
  const peers = [...new Set(lines.flatMap(({ fields }) => fields.peer ?? []))]
  return {
    text: quoteOfMessage(sample).replace(/\b[0-9a-f]{12,16}\b/g, named),
    level: sample.level,
    members: [...new Set(lines.map(({ member }) => member))].sort(),
    peers: peers
      .map((id) => names.get(id) ?? id)
      .sort()
      .slice(0, maxPeers),
    count: lines.length,
    isCountExact: during.lines.filter(({ kind }) => kind === sample.kind).length < minFloodLimit,
    countBefore,
    firstAt: timeOf(sample.atMs),
    score: Math.round(score * 10) / 10,
  }
}
