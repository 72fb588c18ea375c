import { listText } from '../../core/text/listText'
import { chained, hullOf, lengthOf, overlaps, type TimeSpan, widened } from '../../core/time/timeSpan'
import { etcdctlAtMember } from '../../format/clusterCommands'
import { type Detector, logClue, metricClue } from '../finding'
import { episodesOfLines, episodesWhere, sustainedMs } from '../timeline/episodes'
import { linesIn, textOf } from '../timeline/logLines'
import { sumOf, type Timeline } from '../timeline/timeline'
import { errorSurgesOf } from './rejectedRequests'
import { trafficDropsOf } from './trafficDrop'

/** Finds clients that etcd rejects because they have no user. etcd answers them with InvalidArgument, like many others. */

/** Clients that lack a user fail within this time after authentication was enabled. */
const followsMs = 60_000
/** A locked-out etcdscope fails up to this many reads per second on each member by itself. */
const ownReadsPerS = 2

function wasEnabled(timeline: Timeline, { fromMs }: TimeSpan) {
  const before = widened({ fromMs, toMs: fromMs }, followsMs, sustainedMs)
  const [line] = linesIn(timeline, before, 'auth-enabled')
  const isCounted = timeline.members.some((member) => timeline.total('authEnabled', member, before) > 0)
  return line === undefined && !isCounted ? null : { line }
}

export const authRequired: Detector = {
  kind: 'auth-required',
  rivals: ['other invalid requests', 'A client without a user logs "user name is empty".'],
  slowsClients: 'never',
  electionCause: null,
  explains: [{ inputs: /^(grpc_server_handled|source-reachable$)/ }],
  quietWhen: {},
  isChronic: true,
  isClusterWide: true,
  detect(timeline) {
    const lockouts = episodesWhere(timeline, (member, step) => timeline.at('connectError', member, step, 'auth') > 0)
    const anonymous = linesIn(timeline, timeline.span, 'apply-failed').filter((line) =>
      textOf(line).includes('user name is empty'),
    )
    const logged = episodesOfLines(anonymous, 30_000).filter((one) => lengthOf(one) >= sustainedMs)
    const surges = errorSurgesOf(timeline).filter(
      (one) =>
        // A failed login has a user, and may be etcdscope's own.
        one.code === 'InvalidArgument' &&
        one.method !== 'Authenticate' &&
        (one.method !== 'Range' ||
          sumOf(one.members.map((member) => timeline.mean('errors', member, one, one.part))) >
            ownReadsPerS * one.members.length) &&
        (wasEnabled(timeline, one) !== null || lockouts.some((lockout) => overlaps(lockout, one))),
    )
    return chained<TimeSpan>([...lockouts, ...logged, ...surges], sustainedMs)
      .map(hullOf)
      .flatMap((span) => {
        const during = <T extends TimeSpan>(all: readonly T[]) => all.find((one) => overlaps(one, span))
        const [lockout, line, enabled] = [during(lockouts), during(logged)?.lines[0], wasEnabled(timeline, span)]
        const harmsClients = line !== undefined || during(surges) !== undefined
        // Credentials of etcdscope that have stopped working are not a fault of the cluster.
        if (!harmsClients && (enabled === null || lengthOf(span) < sustainedMs)) return []
        const drop = trafficDropsOf(timeline).find((one) => one.hasStopped && overlaps(one, span))
        const facts = [
          enabled === null ? 'etcd requires authentication.' : 'Authentication was enabled.',
          harmsClients ? 'The members are running, but reject clients that have no user.' : 'The members are running.',
          ...(lockout ? [`etcdscope is locked out${harmsClients ? ' too' : ''}.`] : []),
        ]
        return {
          ...span,
          members: [],
          opens: !harmsClients ? 'info' : drop ? 'critical' : 'warning',
          title: `${enabled === null ? 'Authentication is required' : 'Authentication was enabled'}, and ${harmsClients ? 'clients have' : 'etcdscope has'} no valid user`,
          summary: facts.join(' '),
          ...(harmsClients && {
            impact: { level: 'degraded', members: [], summary: 'Requests without a user failed.' },
          }),
          nextStep: `Give ${harmsClients ? 'each client' : 'etcdscope'} a user with \`${etcdctlAtMember} user add NAME\` and \`${etcdctlAtMember} user grant-role NAME ROLE\`.${enabled !== null && harmsClients ? ` Until then, \`${etcdctlAtMember} --user=root auth disable\` lets all clients in again.` : ''}`,
          clues: [
            enabled !== null &&
              (logClue(0.7, enabled.line) || metricClue(0.7, 'authEnabled', 'An AuthEnable call succeeded.')),
            logClue(enabled === null ? 0.7 : 0.1, line),
            during(surges) !== undefined && metricClue(0.3, 'errors', 'Requests began to fail with InvalidArgument.'),
            lockout !== undefined &&
              metricClue(0.3, 'connectError', `${listText(lockout.members)} rejected etcdscope for the same reason.`),
          ],
        }
      })
  },
}
