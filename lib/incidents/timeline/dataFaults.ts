import { isStartError } from '../../logs/parse/startErrors'
import { linesIn, type TimelineLogLine, textOf } from './logLines'
import type { MemberOutage } from './outages'
import type { Timeline } from './timeline'

/** Finds out from a member's last lines whether its data directory is why it is down. */

export interface DataFault {
  /** `vanished` means that files disappeared under a running process, and `empty` that a known member started without any. */
  readonly kind: 'damaged' | 'vanished' | 'empty'
  readonly line: TimelineLogLine
  /** False if the member has since been started, and has kept running. */
  readonly isCurrent: boolean
  /** False if a changed setting or version could explain the error too. */
  readonly isCertain: boolean
}

/** The second message is a Raft panic. */
const emptyDirectory = /has already been bootstrapped|Was the raft log corrupted, truncated, or lost/
const missingFile = /(failed to purge|\bwal\b|\/member\/snap\b).*no such file or directory/i
/** What etcd and bbolt log when they cannot make sense of their own files. */
const damagedFile = new RegExp(
  [
    'corrupt|crc mismatch|checksum error',
    'invalid (database|page|freelist)|freepages|page \\d+ already freed|page expected to be|file size too small',
    'snap: |failed to recover v3 backend|database file .*missing|failed to unmarshal (mvccpb|lease)',
    'walpb|wal: (max entry|file not found|slice bounds)|failed to (read|repair) WAL',
  ].join('|'),
  'i',
)
/** A member that differs from a peer can be the one with the right data. */
const peerMismatch = /data (inconsistency|corruption)|corrupt cluster|mismatched hashes/i
/** These errors also mention data files, but the files may be intact. */
const otherFault =
  /permission denied|not permitted|no space left|read-only file system|too many open files|input\/output error|memory/
/** A process that fails on its data does so within this time after its start. */
const survivedMs = 20_000

function kindOf(line: TimelineLogLine): DataFault['kind'] | null {
  const text = textOf(line)
  if (isStartError(line.message) || otherFault.test(text) || peerMismatch.test(text)) return null
  if (emptyDirectory.test(text)) return 'empty'
  if (missingFile.test(text)) return 'vanished'
  return damagedFile.test(text) ? 'damaged' : null
}

/** bbolt has no fixed message for a bad page. One such panic can be a bug, but damage causes it at every start. */
function repeatedDatabasePanics(exits: readonly TimelineLogLine[]): TimelineLogLine[] {
  const panics = exits.filter((line) => line.fields.stack?.includes('bbolt') && !otherFault.test(textOf(line)))
  return panics.length > 1 ? panics : []
}

/** `own` is an error about the member's own files, and `mismatch` a hash that differs from that of a peer. */
export type ExitReason = 'own' | 'empty' | 'mismatch'

const isExit = ({ kind }: TimelineLogLine) => kind === 'panic' || kind === 'fatal'
const isMismatch = (line: TimelineLogLine) => /data inconsistency/.test(textOf(line))

/** Classifies the exits since a member last served. The lines are those of one member, oldest first. */
export function exitReasonOf(lines: readonly TimelineLogLine[]): ExitReason | null {
  const since = lines.slice(lines.findLastIndex(({ kind }) => kind === 'ready') + 1)
  const last = since.findLast((line) => isMismatch(line) || (isExit(line) && kindOf(line) !== null))
  if (last !== undefined && isMismatch(last)) return 'mismatch'
  const exit = last ?? repeatedDatabasePanics(since.filter(isExit)).at(-1)
  if (exit === undefined || looksElsewhere(changedSinceWorking(lines.slice(0, lines.indexOf(exit))))) return null
  return kindOf(exit) === 'empty' ? 'empty' : 'own'
}

/** Returns the line with which a member refused to start during an outage, because a peer had another hash. */
export const peerMismatchOf = (timeline: Timeline, outage: MemberOutage): TimelineLogLine | undefined =>
  linesIn(timeline, outage, 'fatal', 'panic', 'corruption').findLast(isMismatch)

export function dataFaultOf(timeline: Timeline, outage: MemberOutage): DataFault | null {
  const { members, fromMs, toMs } = outage
  // The exit can precede the outage by any time, as when etcdscope was restarted in between.
  const readyMs = linesIn(timeline, { fromMs: 0, toMs: fromMs, members }, 'ready').at(-1)?.atMs ?? fromMs
  const exits = linesIn(timeline, { fromMs: Math.min(readyMs, fromMs - 10_000), toMs, members }, 'panic', 'fatal')
  const known = exits.filter((one) => kindOf(one) !== null)
  const lines = known.length > 0 ? known : repeatedDatabasePanics(exits)
  // Go repeats the message of a panic without the field that holds its reason.
  const line = lines.find(({ atMs, fields }) => atMs === lines[0]?.atMs && fields.error !== undefined) ?? lines[0]
  if (line === undefined) return null
  const afterwards = { fromMs: Math.max(...exits.map(({ atMs }) => atMs), line.atMs) + 1, toMs: toMs - survivedMs }
  const isCurrent = linesIn(timeline, { ...afterwards, members }, 'starting').length === 0
  const kind = kindOf(line) ?? 'damaged'
  const starts = linesIn(timeline, { fromMs: 0, toMs: line.atMs, members }, 'starting', 'ready')
  const found = kind === 'vanished' && starts.at(-1)?.kind === 'starting' ? 'empty' : kind
  const changed = changedSinceWorking(starts)
  if (looksElsewhere(changed)) return null
  const isCertain = changed === null ? found !== 'empty' : !changed.includes('version')
  return { kind: found, line, isCurrent, isCertain }
}

/** If the member looks in another place, its error says nothing about its data. */
const looksElsewhere = (changed: readonly string[] | null) => changed?.some((name) => name.endsWith('-dir')) === true

/** Returns what differs between the last start that worked and the last one of all. Null if either is unknown. */
function changedSinceWorking(all: readonly TimelineLogLine[]): string[] | null {
  const lines = all.filter(({ kind }) => kind === 'starting' || kind === 'ready')
  const worked = lines.findLast(({ kind }, index) => kind === 'starting' && lines[index + 1]?.kind === 'ready')
  const [before, now] = [worked, lines.findLast(({ kind }) => kind === 'starting')].map((line) => ({
    version: line?.fields.version,
    'data-dir': line?.fields.details?.['data-dir'],
    'wal-dir': line?.fields.details?.['wal-dir'],
  }))
  if (before?.['data-dir'] === undefined || now?.['data-dir'] === undefined) return null
  return (['version', 'data-dir', 'wal-dir'] as const).filter((name) => before[name] !== now[name])
}
