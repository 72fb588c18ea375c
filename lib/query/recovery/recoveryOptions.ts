import type { InputOf, RecoveryOption, RestorePreview } from '../../contract'
import { AppError } from '../../core/errors'
import { maxBigInt } from '../../core/int64'
import { compareValues } from '../../core/text/compareValues'
import { restorePreviewLines } from '../../format/restorePreview'
import { formatSpan, plural } from '../../format/units'
import type { Scope } from '../common/scope'
import { backups } from '../members/backupChecks'
import { restorePreview } from '../restore/restorePreview'
import { backupSteps, emptyClusterSteps, healthCheck, namesOf, rebuildSteps, startCommand } from './restoreSteps'
import type { Candidate, Situation } from './situation'

export const hasData = ({ state, name }: Candidate) => state !== 'damaged' && state !== 'gone' && name !== ''

/** A member that was added and never started has no data, but starting it restores the quorum too. */
export const canVote = ({ state, isLearner }: Candidate) => state !== 'damaged' && state !== 'gone' && !isLearner

export const majorityOf = ({ members }: Situation) =>
  Math.floor(members.filter(({ isLearner }) => !isLearner).length / 2) + 1

/** Lists the ways to get the cluster back. The least loss comes first, and an unknown loss last. */
export async function recoveryOptions(scope: Scope, situation: Situation, input: InputOf<'recovery'>) {
  const { cluster, members, distribution } = situation
  const previews = new Map<string, Promise<RestorePreview | null>>()
  /** Most members have the same revision. */
  function previewAt(revision: string, epoch = cluster.epoch) {
    const known = previews.get(`${epoch}:${revision}`) ?? previewOf(scope, situation, revision, epoch)
    previews.set(`${epoch}:${revision}`, known)
    return known
  }
  // After a wipe, the members have only the empty cluster.
  const isEmptied = situation.wasWiped && cluster.quorum.state === 'available'
  const survivors = (distribution.rebuild === null || isEmptied ? [] : members.filter(hasData)).sort(
    (a, b) =>
      compareValues(BigInt(a.lastKnown?.raftIndex ?? 0), BigInt(b.lastKnown?.raftIndex ?? 0), true) ||
      Number(b.state === 'responding') - Number(a.state === 'responding'),
  )
  const options = [
    ...(cluster.quorum.state === 'available' ? [] : startOption(situation)),
    ...(await Promise.all(survivors.map((one) => rebuildOption(scope, situation, one, previewAt)))),
    await backupOption(scope, situation, input, previewAt),
    ...(cluster.source === 'etcd' && distribution.source === undefined && !isEmptied ? [historyOption(situation)] : []),
  ]
  const lossOf = ({ lostRevisions }: RecoveryOption) => (lostRevisions === null ? null : BigInt(lostRevisions))
  return options.sort((a, b) => compareValues(lossOf(a), lossOf(b), false))
}

type PreviewAt = (revision: string, epoch?: number) => Promise<RestorePreview | null>

function startOption(situation: Situation): RecoveryOption[] {
  const voters = situation.members.filter(canVote)
  const needed = majorityOf(situation)
  if (voters.length < needed) return []
  const stopped = voters.filter(({ state }) => state !== 'responding')
  const missing = needed - (voters.length - stopped.length)
  const base = { id: 'start', lostRevisions: '0', loss: 'Nothing is lost.', preview: null }
  if (missing <= 0) {
    const steps = [
      {
        text: `Check that the members can connect to each other at ${voters.flatMap(({ peerUrls }) => peerUrls).join(', ') || 'their peer URLs'}.`,
      },
      { text: 'Look for rejected peer certificates and for disks that hang. The open incident can name the cause.' },
      healthCheck(voters),
    ]
    const details = [
      'A majority runs, so the members do not need new data. They elect a leader as soon as they reach each other.',
    ]
    return [{ ...base, title: `Reconnect ${namesOf(voters)}`, details, steps }]
  }
  const names = stopped.map(({ name, id }) => name || id)
  const which =
    missing === stopped.length
      ? namesOf(stopped)
      : missing === 1
        ? names.join(' or ')
        : `${missing} of ${namesOf(stopped)}`
  const steps = [
    {
      text: 'On each stopped member, check that the data directory still has member/wal and member/snap/db. Do not start a member that has lost them, because it can found another cluster.',
    },
    ...stopped.map((member) => {
      if (member.name === '')
        return {
          text: `Start the added member ${member.id} at ${member.peerUrls.join(', ')}, with an empty data directory and --initial-cluster-state=existing. If it was added by mistake, choose a rebuild instead.`,
        }
      const command = startCommand(situation, member)
      return { text: `Start etcd on ${member.name} with its data, if you can.`, ...(command && { command }) }
    }),
    healthCheck(
      voters,
      `Check that at least ${needed} ${needed === 1 ? 'is' : 'are'} healthy. A started member answers only when a majority runs.`,
    ),
    { text: 'Replace each member that did not start. The plan has those steps when the quorum is back.' },
  ]
  const details = [`This needs ${plural(needed, 'voting member')} with intact data, of any age.`]
  return [{ ...base, title: `Start ${which}`, details, steps }]
}

async function rebuildOption(scope: Scope, situation: Situation, survivor: Candidate, previewAt: PreviewAt) {
  const { name, state, lastKnown } = survivor
  const base = { id: `rebuild:${name}`, title: `Rebuild from ${name}`, steps: rebuildSteps(situation, survivor) }
  const condition = state === 'responding' ? [] : [`This needs the data directory of ${name}, whose state is unknown.`]
  if (lastKnown?.revision == null)
    return { ...base, ...unknownLoss(`${name} has not reported its revision.`, condition) }
  const { revision, at } = lastKnown
  const reported =
    state === 'responding'
      ? `${name} has revision ${revision}.`
      : `The last report of ${name}, ${ago(scope, at)}, had revision ${revision}. It can have received more since.`
  const loss = await lossAt(situation, revision, state === 'responding' ? '' : 'At most ', previewAt)
  return { ...base, ...loss, details: [reported, ...condition, ...loss.details] }
}

async function backupOption(scope: Scope, situation: Situation, input: InputOf<'recovery'>, previewAt: PreviewAt) {
  const { cluster } = situation
  const { last, lastGood } = await backups(scope, { cluster: cluster.name })
  const given = input.backupRevision && { revision: input.backupRevision, epoch: input.backupEpoch ?? cluster.epoch }
  const { revision = null, epoch = null } = given || lastGood || {}
  const base = { id: 'backup', steps: backupSteps(situation, revision === null ? null : BigInt(revision)) }
  if (revision === null || epoch === null) {
    const served = cluster.backup?.lastSnapshotAt
    const details = [
      ...(served ? [`etcd last served a snapshot ${ago(scope, served)}.`] : []),
      'Run `etcdscope recover --backup FILE` to check a backup and count its loss.',
    ]
    return { ...base, title: 'Restore a backup', ...unknownLoss('No good backup has been reported.', details) }
  }
  const checks =
    given || lastGood === null
      ? []
      : [
          `It was checked ${ago(scope, lastGood.at)}.`,
          ...lastGood.notes,
          ...(last?.verdict === 'bad' ? [`The newer check of ${last.file} failed.`] : []),
        ]
  const title = `Restore ${given || lastGood === null ? 'the given backup' : `the backup ${lastGood.file}`}`
  const described = [`The backup has revision ${revision}.`, ...checks]
  if (epoch === cluster.epoch) {
    const loss = await lossAt(situation, revision, '', previewAt)
    return { ...base, title, ...loss, details: [...described, ...loss.details] }
  }
  const preview = await previewAt(revision, epoch)
  const details = [...described, ...(preview ? restorePreviewLines(preview) : [])]
  return {
    ...base,
    title,
    ...unknownLoss(`The backup is from epoch ${epoch}, whose revisions cannot be compared.`, details),
    preview,
  }
}

function historyOption(situation: Situation): RecoveryOption {
  return {
    id: 'history',
    title: "Start empty, and write back etcdscope's history",
    lostRevisions: null,
    loss: "Redacted values such as Secrets, leased keys, and etcd's users and roles are lost.",
    details: ['Use it only if no member and no backup has the data. The revision starts again at 1.'],
    preview: null,
    steps: emptyClusterSteps(situation),
  }
}

const unknownLoss = (why: string, details: string[]) => ({
  lostRevisions: null,
  loss: `The loss is unknown. ${why}`,
  details,
  preview: null,
})

async function lossAt({ newestRevision }: Situation, revision: string, bound: string, previewAt: PreviewAt) {
  const lost = maxBigInt(0n, newestRevision - BigInt(revision))
  if (lost === 0n) return { lostRevisions: '0', loss: 'No known revision is lost.', details: [], preview: null }
  const preview = await previewAt(revision)
  return {
    lostRevisions: String(lost),
    loss: `${bound}${plural(Number(lost), 'revision')} ${lost === 1n ? 'is' : 'are'} lost.`,
    details: preview ? restorePreviewLines(preview) : ['The history does not show which objects are lost.'],
    preview,
  }
}

/** The history of a cluster that is down is not current, but it is complete if it has the newest known revision. */
async function previewOf(scope: Scope, { cluster, newestRevision }: Situation, revision: string, epoch: number) {
  try {
    const isCaughtUp = BigInt(cluster.storedRevision ?? 0) >= newestRevision
    return await restorePreview(scope, { cluster: cluster.name, revision, epoch }, isCaughtUp)
  } catch (error) {
    if (error instanceof AppError && error.code === 'NOT_COVERED') return null
    throw error
  }
}

export const ago = ({ nowMs }: Scope, at: string) => `${formatSpan(Math.max(0, nowMs - Date.parse(at)))} ago`
