import { listText } from '../../core/text/listText'
import { formatCount } from '../../format/units'
import { compareWithBaseline, type Detector, logClue, metricClue, quoteOf } from '../finding'
import { type Episode, episodesWhere, severityOfLoad, sustainedMs } from '../timeline/episodes'
import { heaviest, linesIn, textOf } from '../timeline/logLines'
import { always, noSurgeAbove } from '../timeline/quietLimits'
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

/** Returns the periods in which a method returned an error code much more often than usual. */
export function errorSurgesOf(timeline: Timeline) {
  if (!timeline.reaches('errors', minErrorsPerS)) return []
  return timeline.namesOf('errors', 'peer').flatMap((part) => {
    const isSurging = (member: string, step: number, sinceMs: number) => {
      const rate = timeline.at('errors', member, step, part)
      // The counter does not exist before the first error. That means 0 only if the member was being scraped.
      const baselineMs = sinceMs - timeline.scrapeMs
      return (
        rate >= minErrorsPerS &&
        timeline.usual('cpu', member, baselineMs) >= 0 &&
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
  const countOf = (part?: string) =>
    Math.round(sumOf(episode.members.map((member) => timeline.total('errors', member, episode, part))))
  const parts = timeline
    .namesOf('errors', 'peer')
    .filter(countOf)
    .sort((a, b) => countOf(b) - countOf(a))
    .slice(0, 5)
  const counts = parts.map((part) => `${part.replace(' ', ' with ')} (${formatCount(countOf(part))})`)
  return `About ${formatCount(countOf())} client requests to ${listText(episode.members)} failed${counts.length > 0 ? `: ${listText(counts)}` : ''}.`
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
      const meaning = meanings[part] ?? meanings[code]
      // Clients routinely revoke leases that have already expired.
      if (meaning === undefined || part === 'LeaseRevoke NotFound') return []
      const line = method === 'Range' ? undefined : commonestFailure(timeline, episode)
      const title = `${method} requests fail with ${code}`
      return {
        ...episode,
        opens: severityOfLoad(episode, true),
        isConfirmed: unambiguous.includes(code),
        title,
        suspectedTitle: `${title}, possibly because of the client`,
        summary: `${listText(episode.members)} rejected ${method} requests with ${code}. etcd returns this code if ${meaning}.${line ? ` ${quoteOf(line)}` : ''}`,
        nextStep:
          'Find the client that logs this error. Check what changed in its requests, its credentials or the limits of etcd.',
        clues: [metricClue(0.7, 'errors', errorsText(timeline, episode)), logClue(0, line)],
        ...(code === 'OutOfRange' && method !== 'LeaseGrant' && oldRevision(timeline, episode)),
      }
    }),
}
