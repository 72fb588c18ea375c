import { hullOf, overlaps, widened } from '../../core/time/timeSpan'
import { memberFailure } from '../explainedInputs'
import { type Detector, partsOf, type Step, type Suspicion } from '../finding'
import type { Restore } from '../timeline/restores'
import { forcedClustersOf } from './forcedCluster'

/** A restore takes no time, but its incident must stay open for long enough to notify and to be seen. */
const openMs = 60_000
/** The members stop and start again within this time before the collector has verified the restore. */
const verifiedWithinMs = 60_000

const texts = {
  restored: ['etcd no longer continues the recorded history', 'etcd no longer has the newest part of its history.'],
  replaced: ['etcd has a new cluster ID', 'etcd responds with a new cluster ID.'],
  replacedBehindApi: ['Another Kubernetes cluster responds', 'The API server responds as another Kubernetes cluster.'],
  diverged: ['A member served a history that the others do not have', 'The majority has another history.'],
} as const

const otherEtcd = (fromRevision: number, toRevision: number) => ({
  title: 'The API server uses another etcd',
  suspectedTitle: 'The API server possibly uses another etcd',
  summary: `The revision of the API server fell from ${fromRevision} to ${toRevision}, but the monitored members still have the old one. Their data is probably intact.`,
  rivals: [
    'a restore on other hosts, beside old members that still run',
    'Read `--etcd-servers` of each API server.',
  ] as const,
  nextStep:
    'If the API servers use the wrong etcd, point them back and restart them. Restore and apply nothing before that.',
})

/** A follower that drops its peers can lack their newest writes. That loses history without any backup. */
const forcedRollback = ({ title, summary, nextStep, rivals }: Suspicion, loss: string, next: Step) => ({
  ...(rivals && { rivals }),
  title: `${title}, and writes were lost`,
  suspectedTitle: `Writes were lost, possibly because ${title}`,
  summary: `${summary} ${loss}`,
  nextStep: [partsOf(nextStep)[0], [partsOf(nextStep)[1], ...partsOf(next)].join(' ')] as const,
})

/** The recorded history goes on, so the advice for a restore would restart clients in vain. */
const afterReturn = (title: string, summary: string) => ({
  title,
  suspectedTitle: title,
  summary,
  nextStep: [
    'If only the connection of etcdscope changed, nothing needs to be done.',
    'If clients used the other cluster too, restart those that watch or cache keys, and run `etcdscope export --lost` for what they wrote there.',
  ] as const,
})

function returnTexts({ returnsTo, undoneMs }: Restore) {
  if (returnsTo !== undefined)
    return afterReturn(
      `The cluster of epoch ${returnsTo.epoch} responds again`,
      `etcd has the history of epoch ${returnsTo.epoch} again, and recording continues from its end.`,
    )
  if (undoneMs === undefined) return undefined
  return afterReturn(
    'Another cluster or history was recorded for a while',
    'etcd did not continue the recorded history. The cluster with that history has since responded again.',
  )
}

/** A return while the incident of the switch is open only ends that incident. */
const opensIncident = ({ returnsTo }: Restore) => returnsTo === undefined || returnsTo.afterMs > openMs

export const restore: Detector = {
  kind: 'restore',
  rivals: null,
  slowsClients: 'indirectly',
  electionCause: null,
  explains: [memberFailure, { inputs: /^(quorum-lost|source-reachable)$/ }],
  quietWhen: {},
  isClusterWide: true,
  unprobedImpact: () => 'Recent writes can be missing.',
  detect: (timeline) =>
    timeline.restores.filter(opensIncident).map((found) => {
      const { atMs, how, fromRevision, toRevision, hasOldMembers, isThroughApi, undoneMs = Infinity } = found
      const [subject, fact] = texts[how === 'replaced' && isThroughApi ? 'replacedBehindApi' : how]
      const lost = fromRevision - toRevision
      const title = lost > 0 && how !== 'diverged' ? `The revision fell from ${fromRevision} to ${toRevision}` : subject
      const count = `${lost.toLocaleString('en-US')} ${lost === 1 ? 'revision' : 'revisions'}`
      const loss =
        lost > 0
          ? `The revision fell from ${fromRevision} to ${toRevision}. If this is the same cluster, acknowledged writes of at least ${count} are gone.`
          : `Any writes that the restored data lacks are gone. The revision was not seen to fall, so only a comparison with the history shows how many there are.`
      const moment = { fromMs: atMs, toMs: Math.min(timeline.span.toMs, atMs + openMs, undoneMs) }
      const outages = timeline.histories
        .flatMap((one) => one.outages)
        .filter((one) => overlaps(one, { fromMs: atMs - verifiedWithinMs, toMs: atMs }))
      const isDiverged = how === 'diverged'
      const restart =
        'Restart every client that watches or caches keys, such as the Kubernetes API servers and controllers.'
      const recover = `Then run \`etcdscope export --lost\`, and review and apply the file that it prints. That brings back the lost writes up to revision ${fromRevision}, which the incident's page lists.`
      const check = isDiverged
        ? 'Find the member with `etcdctl endpoint hashkv --cluster`, and keep clients away from it.'
        : how === 'replaced' &&
          'If the cluster was re-created empty on purpose, nothing needs to be done. If nobody restored or replaced etcd, check that its clients did not move to another one, and stop here.'
      const nextStep: Step = check ? [check, `${restart} ${recover}`] : [restart, recover]
      const forced = forcedClustersOf(timeline, true).find(
        (one) => how === 'restored' && overlaps(one, widened({ fromMs: atMs, toMs: atMs }, verifiedWithinMs)),
      )
      return {
        ...moment,
        fromMs: hullOf([moment, ...outages]).fromMs,
        members: [],
        opens: 'critical',
        title,
        suspectedTitle: isDiverged
          ? undefined
          : `${title}, possibly ${how === 'replaced' ? 'restored or replaced' : 'restored from a backup'}`,
        summary: `${fact} ${isDiverged ? 'Writes that only that member applied are not in the cluster.' : loss}`,
        nextStep,
        clues: [
          { weight: 0.99, source: 'history', text: `${fact} The recorded history ended at revision ${fromRevision}.` },
        ],
        ...(forced && forcedRollback(forced, loss, nextStep)),
        ...(hasOldMembers && otherEtcd(fromRevision, toRevision)),
        ...returnTexts(found),
      }
    }),
}
