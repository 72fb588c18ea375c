import { shortenError } from '../../core/text/shortenError'
import { lengthOf, widened } from '../../core/time/timeSpan'
import { option, sh } from '../../format/shellQuote'
import { formatDuration } from '../../format/units'
import { isStartError } from '../../logs/parse/startErrors'
import { isOwnMismatch } from '../../members/readLine'
import { memberFailure } from '../explainedInputs'
import { type Detector, logClue, quoteOf, type SharedFault, type Step, type Suspicion, stateClue } from '../finding'
import { linesIn, type TimelineLogLine, textOf } from '../timeline/logLines'
import { severityOfOutage } from '../timeline/maintenance'
import { lacksQuorum, type MemberOutage, outagesOf } from '../timeline/outages'
import type { Timeline } from '../timeline/timeline'
import { peerUrlStep } from './peerUrlMismatch'

/** Returns the errors with which a member exited while it tried to start. */
export function failedStartsOf(timeline: Timeline, outage: MemberOutage) {
  const lines = linesIn(timeline, outage, 'starting', 'ready', 'panic', 'fatal', 'member-removed')
  // Keep only errors from attempts to start. An error at the beginning of the outage came from the old process.
  const errors = lines.filter(
    ({ kind, atMs }, index) =>
      kind !== 'starting' &&
      kind !== 'ready' &&
      (lines[index - 1]?.kind === 'starting' || outage.isClean || atMs > outage.fromMs + 2_000),
  )
  if (errors.length > 0) return errors
  // In a plain file, a flag error has the time of the line before it, which can precede the outage.
  const before = linesIn(timeline, { ...outage, fromMs: 0 }, 'ready', 'fatal')
  const readyMs = before.findLast(({ kind, atMs }) => kind === 'ready' && atMs < outage.fromMs)?.atMs ?? 0
  const rejected = before.filter(({ atMs, message }) => atMs >= readyMs && isStartError(message))
  // If etcd printed nothing, as when its binary is missing, only systemd reports the attempts.
  const exits = linesIn(timeline, outage, 'process-exited')
  return rejected.length > 0 ? rejected : exits.length >= 3 && lines.length === 0 ? exits : []
}

function stepFor(names: string, error: string): Step {
  if (isStartError(error))
    return [
      `Correct the flags or the configuration file of ${names}, and start etcd again. The data needs no repair.`,
      `After an upgrade, make the same correction on the other members before you restart them.`,
    ]
  if (/unmatched member while checking PeerURLs|PeerURLs: no match found/.test(error))
    return [
      `Compare \`--initial-cluster\` of ${names} with the peer URLs that \`etcdctl member list\` shows. Correct the one that is wrong, and start etcd again.`,
      "If the list is wrong, update that member's peer URLs in it.",
    ]
  if (/member count is unequal/.test(error))
    return `Set \`--initial-cluster\` of ${names} to exactly the members and peer URLs that \`etcdctl member list\` shows, including its own, and start etcd again.`
  return `Fix the logged error, or undo the last change to the version, flags or files of ${names}. If the data turns out to be damaged, run \`etcdscope recover\`.`
}

/** Describes the last of the errors with which a member exited while it tried to start. */
export function describeFailedStart(timeline: Timeline, errors: readonly TimelineLogLine[]) {
  // Go repeats the message of a panic without the fields that hold its reason.
  const repeated = errors.at(-1)?.message.replace(/^panic: /, '')
  const line = errors.findLast(({ message }) => message === repeated) ?? errors.at(-1)
  if (line === undefined) return undefined
  const { member } = line
  return {
    line,
    rivals: null,
    title: `${member} fails to start`,
    summary: `${member} exits with an error while it starts: ${shortenError(textOf(line)).replace(/\.$/, '')}.`,
    nextStep: peerUrlStep(timeline, line) ?? stepFor(member, textOf(line)),
  }
}

/** The same error on another member has other names, addresses and IDs in it. */
function sharedError(line: TimelineLogLine): SharedFault {
  const [quote, error] = [quoteOf(line), textOf(line)]
  return {
    fault: textOf(line)
      .replaceAll(line.member, '')
      .replace(/\S*[\d/]\S*/g, ''),
    describe: (names) => ({
      title: `${names} fail to start`,
      summary: `${names} exit with the same error while they start. ${quote}`,
      nextStep: stepFor(names, error),
    }),
  }
}

export const failedStart: Detector = {
  kind: 'failed-start',
  rivals: ['a locked database file or a long recovery', 'The last lines of its log show what it waits for.'],
  slowsClients: 'indirectly',
  electionCause: null,
  explains: [memberFailure],
  quietWhen: {},
  effectOf: ['disk-full', 'peer-tls', 'corruption', 'data-loss'],
  detect: (timeline) =>
    outagesOf(timeline).flatMap((outage) => {
      const { member } = outage
      const failure = describeFailedStart(timeline, failedStartsOf(timeline, outage))
      if (failure === undefined) return hangingStart(timeline, outage)
      const { line, ...texts } = failure
      return {
        ...outage,
        ...texts,
        opens: 'warning' as const,
        shared: sharedError(line),
        clues: [
          stateClue(0.35, `${member} did not respond for ${formatDuration(lengthOf(outage))}.`),
          logClue(0.6, line),
        ],
      }
    }),
}

const readyWithinMs = 20_000

/** Finds a process that started but serves no clients. It waits until it has joined a quorum. */
function hangingStart(timeline: Timeline, outage: MemberOutage): Suspicion[] {
  const { member, members, toMs } = outage
  const start = linesIn(timeline, { ...widened(outage, 2_000, -readyWithinMs), members }, 'starting').at(-1)
  if (start === undefined) return []
  const waiting = { fromMs: start.atMs, toMs: start.atMs + readyWithinMs, members }
  // A quick restart can fail before the first poll that finds the member down.
  const hasEnded = linesIn(timeline, waiting, 'ready', 'signal', 'panic', 'fatal').length > 0
  if (hasEnded || lacksQuorum(timeline, waiting.toMs)) return []
  const [locked] = linesIn(timeline, waiting, 'database-locked')
  const ignored = linesIn(timeline, waiting, 'cluster-mismatch').find(isOwnMismatch)
  const error = locked ?? ignored ?? linesIn(timeline, waiting, 'peer-unhealthy', 'peer-inactive', 'other').at(-1)
  const text = `${member} started, but did not become ready for ${formatDuration(toMs - start.atMs)}.`
  return [
    {
      ...outage,
      opens: error === undefined ? severityOfOutage(timeline, outage) : 'warning',
      title: `${member} cannot join the cluster`,
      summary: `${text} It may be unable to reach its peers.`,
      nextStep: `Compare the peer URLs and the cluster of ${member} with \`etcdctl member list\`, and check DNS and the firewall.`,
      ...(ignored && {
        rivals: null,
        title: `${member} belongs to a different cluster`,
        summary: `${text} Its peers ignore it, because its cluster ID differs from theirs.`,
        nextStep: `Check whether ${member} started with the wrong data directory, or with an empty one and \`--initial-cluster-state=new\`. If its data is gone, run \`${sh`etcdscope recover ${option('--damaged', member)}`}\`.`,
      }),
      ...(locked && {
        rivals: ['a slow disk', '`fuser` shows whether another process has the file open.'] as const,
        title: `${member} cannot open its database`,
        summary: `${text} Another process may hold the lock on its database file.`,
        nextStep: `Run \`fuser -v member/snap/db\` in the data directory of ${member}, and stop the other process.`,
      }),
      clues: [{ weight: 0.8, source: 'log', text }, logClue(0.05, error)],
    },
  ]
}
