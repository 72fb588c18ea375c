import { listText } from '../../core/text/listText'
import { lengthOf } from '../../core/time/timeSpan'
import { etcdctlAtMember, memberIdOr } from '../../format/clusterCommands'
import { formatCount } from '../../format/units'
import { compareWithBaseline, type Detector, logClue, metricClue, quoteOf } from '../finding'
import { type Episode, episodesWhere, severityOfLoad, sustainedMs } from '../timeline/episodes'
import { heaviest, linesIn, textOf } from '../timeline/logLines'
import { always, noSurgeAbove } from '../timeline/quietLimits'
import { stepMs } from '../timeline/sampleGrid'
import { sumOf, type Timeline } from '../timeline/timeline'

/** The gRPC codes with which a working etcd refuses a request. A row with a method takes precedence. */
const meanings: Readonly<Record<string, string>> = {
  PermissionDenied: 'the user lacks a permission',
  Unauthenticated: "the client's token is invalid or has expired",
  OutOfRange: 'the requested revision is compacted or does not exist yet',
  'LeaseGrant OutOfRange': 'the TTL is too large',
  'Range InvalidArgument': 'the request has no key, an invalid option, or wrong or no credentials',
  'Authenticate InvalidArgument': 'the user name or the password is wrong',
  'Authenticate FailedPrecondition': 'authentication is not enabled',
  'Put NotFound': 'the lease does not exist',
  'Txn NotFound': 'the lease does not exist',
  NotFound: 'the lease or member does not exist',
  InvalidArgument: 'the request is too large, has too many operations, or has wrong or no credentials',
  FailedPrecondition: 'the member is a learner, or the request conflicts with the state of the cluster',
  ResourceExhausted: 'the request is too large, the database is full, or etcd has too many requests to apply',
}
const unambiguous = ['PermissionDenied', 'Unauthenticated']
const minErrorsPerS = 0.5

/** The errors that etcdscope's own read probe can get. It repeats a read whose token was rejected. */
const probeErrors = /^Range (Unauthenticated|PermissionDenied|Unavailable|DeadlineExceeded|Canceled)$/

/** Returns the rate of an error, without the part that etcdscope's read probes can account for. */
function clientErrorsAt(timeline: Timeline, member: string, step: number, part: string): number {
  const rate = timeline.at('errors', member, step, part)
  if (!probeErrors.test(part)) return rate
  const own = timeline.at(part === 'Range Unauthenticated' ? 'readProbes' : 'readFailures', member, step)
  return Math.max(0, rate - (own || 0))
}

/** Returns the periods in which a method returned an error code much more often than usual. */
export function errorSurgesOf(timeline: Timeline) {
  if (!timeline.reaches('errors', minErrorsPerS)) return []
  return timeline.namesOf('errors', 'peer').flatMap((part) => {
    const isSurging = (member: string, step: number, sinceMs: number) => {
      const rate = clientErrorsAt(timeline, member, step, part)
      // The counter does not exist before the first error. That means 0 only if the cluster was being scraped. A new
      // member has no baseline of its own.
      const baselineMs = sinceMs - timeline.scrapeMs
      return (
        rate >= minErrorsPerS &&
        timeline.members.some((one) => timeline.usual('cpu', one, baselineMs) >= 0) &&
        !(rate < 5 * timeline.usual('errors', member, baselineMs, part))
      )
    }
    const [method = '', code = ''] = part.split(' ')
    return episodesWhere(timeline, isSurging).flatMap((one) =>
      one.activeMs >= sustainedMs ? { ...one, part, method, code } : [],
    )
  })
}

export function errorsText(timeline: Timeline, episode: Episode): string {
  const first = timeline.stepAt(episode.fromMs)
  const steps = Array.from({ length: Math.ceil(lengthOf(episode) / stepMs) }, (_, index) => first + index)
  const ratesOf = (part: string) =>
    episode.members.flatMap((member) => steps.map((step) => clientErrorsAt(timeline, member, step, part)))
  const counts = timeline
    .namesOf('errors', 'peer')
    .map((part) => ({ part, count: Math.round((sumOf(ratesOf(part)) * stepMs) / 1000) }))
    .filter(({ count }) => count > 0)
    .sort((a, b) => b.count - a.count)
  const names = listText(episode.members)
  if (counts.length === 0) return `Requests to ${names} failed, but they may all have been those of etcdscope.`
  const parts = counts.slice(0, 5).map(({ part, count }) => `${part.replace(' ', ' with ')} (${formatCount(count)})`)
  return `About ${formatCount(sumOf(counts.map(({ count }) => count)))} client requests to ${names} failed: ${listText(parts)}.`
}

const areLearners = (timeline: Timeline, { members, fromMs, toMs }: Episode) =>
  members.every((member) => timeline.stateAt(member, (fromMs + toMs) / 2) === 'learner')

/** Errors that begin within this time after a member's start point to that member. */
const afterStartMs = 60_000

/** If only some members refuse, what distinguishes them is more likely the cause than the clients are. */
function peculiarity(timeline: Timeline, episode: Episode, facts: string) {
  const { members, fromMs } = episode
  const names = listText(members)
  if (timeline.othersThan(...members).length === 0) return null
  const id = memberIdOr(members.length === 1 ? timeline.historyOf(names)?.memberId : null)
  if (areLearners(timeline, episode))
    return {
      suspectedTitle: `Clients send requests to the learner ${names}, which refuses them`,
      summary: `${names} is a learner, and a learner serves only serializable reads. ${facts}`,
      nextStep: `Promote ${names} with \`${etcdctlAtMember} member promote ${id}\`, or take it out of the clients' endpoints.`,
    }
  const hasJustStarted = (member: string) =>
    timeline
      .historyOf(member)
      ?.outages.some((one) => one.end === 'restarted' && Math.abs(fromMs - one.toMs) < afterStartMs)
  if (!members.every(hasJustStarted)) return null
  return {
    suspectedTitle: `${names} has refused requests since its restart`,
    summary: `The errors began when ${names} restarted, and the other members do not have them. ${facts}`,
    rivals: ['a client that keeps an old token', "The client's log has the full error."] as const,
    nextStep: `Compare the flags and the files of ${names}, such as its certificates and the key that signs tokens, with those of the other members.`,
  }
}

/** etcd logs the error of a write that fails while it is applied. An occasional line belongs to another client. */
function commonestFailure(timeline: Timeline, episode: Episode) {
  const lines = linesIn(timeline, episode, 'apply-failed')
  const commonest = heaviest(lines, textOf)
  const same = lines.filter((line) => textOf(line) === commonest)
  return same.length >= (minErrorsPerS * episode.activeMs) / 2_000 ? same[0] : undefined
}

/** A watch from a compacted revision is canceled without an error code, so only the end of its stream is counted. */
function oldRevision(timeline: Timeline, episode: Episode) {
  const names = listText(episode.members)
  const isCompacted = episode.members.some((member) => timeline.peak('compactedRevision', member, episode) > 0)
  if (!isCompacted) return null
  const watches = compareWithBaseline(timeline, 'endedWatches', episode)
  const hasWatches = watches.during >= minErrorsPerS / 5 && !(watches.during < 5 * watches.before)
  const count = sumOf(episode.members.map((member) => timeline.total('endedWatches', member, episode)))
  const ended = `About ${formatCount(Math.round(count))} watches ended meanwhile. etcd also cancels a watch that starts at a compacted revision.`
  return {
    suspectedTitle: `A client of ${names} probably asks for a compacted revision`,
    summary: `${names} rejected requests with OutOfRange, which etcd returns if the revision is compacted.${hasWatches ? ` ${ended}` : ''}`,
    rivals: ['a revision that does not exist yet, as after a restore', "The client's log has the full error."] as const,
    nextStep:
      'Find the client that logs "required revision has been compacted", and restart it. It must read the keys again instead of retrying the old revision.',
  }
}

/** An alarm outlives the member that raised it, so no member's size or alarm need explain it. */
const noSpace = {
  suspectedTitle: 'Writes fail, probably because of a NOSPACE alarm',
  nextStep: `Run \`${etcdctlAtMember} alarm list\`. If it lists only NOSPACE and the databases are below their quota, run \`${etcdctlAtMember} alarm disarm\`.`,
}

export const rejectedRequests: Detector = {
  kind: 'rejected-requests',
  rivals: ['other errors that share this code', "The client's log has the full error."],
  slowsClients: 'never',
  electionCause: null,
  explains: [{ inputs: /^grpc_server_handled/ }],
  quietWhen: { errors: noSurgeAbove(minErrorsPerS), endedWatches: always },
  isChronic: true,
  isClusterWide: true,
  effectOf: ['quota-exceeded', 'corruption', 'lease-expiry', 'quorum-lost', 'slow-disk', 'auth-load', 'auth-required'],
  detect: (timeline) =>
    errorSurgesOf(timeline).flatMap(({ part, method, code, ...episode }) => {
      // A learner of etcd 3.5 refuses with Unavailable. On a voter, that code is a symptom of another fault.
      const isRefusal = code === 'Unavailable' && areLearners(timeline, episode)
      const meaning = isRefusal ? 'the member is a learner' : (meanings[part] ?? meanings[code])
      // Clients routinely revoke leases that have already expired.
      if (meaning === undefined || part === 'LeaseRevoke NotFound') return []
      const line = method === 'Range' ? undefined : commonestFailure(timeline, episode)
      const title = `${method} requests fail with ${code}`
      const summary = `${listText(episode.members)} rejected ${method} requests with ${code}. etcd returns this code if ${meaning}.${line ? ` ${quoteOf(line)}` : ''}`
      return {
        ...episode,
        opens: severityOfLoad(episode, true),
        title,
        suspectedTitle: unambiguous.includes(code) ? undefined : `${title}, possibly because of the client`,
        summary,
        nextStep:
          'Find the client that logs this error. Check what changed in its requests, its credentials or the limits of etcd.',
        clues: [metricClue(0.7, 'errors', errorsText(timeline, episode)), logClue(0, line)],
        ...peculiarity(timeline, episode, summary),
        ...(line?.fields.error?.includes('no space') && noSpace),
        ...(code === 'OutOfRange' && method !== 'LeaseGrant' && oldRevision(timeline, episode)),
      }
    }),
}
