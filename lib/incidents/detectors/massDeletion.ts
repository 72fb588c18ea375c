import { lengthOf } from '../../core/time/timeSpan'
import { shortUser } from '../../format/author'
import { kubectl, txnScriptCommand } from '../../format/clusterCommands'
import { operands, option, sh } from '../../format/shellQuote'
import { exactNumber, formatDuration, formatUtc } from '../../format/units'
import { type MassDeletion, manyKeys } from '../deletions/deletionTracker'
import type { Detector, Suspicion } from '../finding'

const warningShare = 0.25
const criticalShare = 0.75
/** A deletion takes no time, but its incident must stay open for long enough to notify and to be seen. */
const holdMs = 5 * 60_000
/** The limit of one export in the txn formats. */
const maxUndoneKeys = 20_000

export const massDeletion: Detector = {
  kind: 'mass-deletion',
  rivals: null,
  slowsClients: 'indirectly',
  electionCause: null,
  explains: [],
  quietWhen: {},
  isSeparate: true,
  detect: (_, deletions) =>
    deletions.filter(({ count, lostShare }) => count >= manyKeys || lostShare >= warningShare).map(suspicionOf),
}

function suspicionOf(deletion: MassDeletion): Suspicion {
  const { fromMs, toMs, count, totalBefore, lostShare, prefix, author, isKubernetes, intactRevision } = deletion
  const who = author && shortUser(author)
  const opens = lostShare >= criticalShare ? 'critical' : lostShare >= warningShare ? 'warning' : 'info'
  const noun = isKubernetes ? 'objects' : 'keys'
  const what = `${deletion.isPartial ? 'at least ' : ''}${exactNumber(count)} ${subjectOf(deletion)}`
  const time = formatUtc(fromMs)
  const when = deletion.isTimeEstimated
    ? `while etcdscope was not watching, at about ${time}`
    : `at ${time}${lengthOf(deletion) >= 1_000 ? `, within ${formatDuration(lengthOf(deletion))}` : ''}`
  const summary = deletion.isWholeNamespace
    ? `${who ?? 'A client'} deleted the Namespace, which removed ${what} ${when}.`
    : `${who ?? (deletion.isOneRequest ? 'One request' : 'One or more clients')} deleted ${what} ${when}.`
  const extent = `Before that, ${exactNumber(totalBefore)} ${noun} of configuration were recorded${count > totalBefore ? ', and more were created meanwhile' : ''}.`
  return {
    fromMs,
    toMs,
    ...(opens !== 'info' && { holdMs }),
    members: [],
    opens,
    title: `Deletion of ${what}`,
    summary: `${summary} ${extent}`,
    nextStep: isKubernetes ? undoObjects(deletion) : `If this was not intended, ${undoKeys(deletion)}`,
    prefix: prefix || undefined,
    namespace: deletion.namespace ?? undefined,
    client: author ?? undefined,
    impact: { level: 'unknown', members: [], summary: `Clients no longer find the deleted ${noun}.` },
    clues: [
      {
        weight: 0.99,
        source: 'history',
        text: `The history has the deleted ${noun} as of revision ${intactRevision}. ${isKubernetes ? 'Pods, Jobs, Events and other objects that controllers maintain' : 'Keys with a lease'} are not counted.`,
      },
      author === null && {
        weight: 0,
        source: 'history',
        text: isKubernetes ? 'No audit event names the author.' : 'etcd does not record who deleted a key.',
      },
    ],
  }
}

function subjectOf({ isKubernetes, resource, namespace, prefix }: MassDeletion): string {
  if (namespace !== null) return `${resource ?? 'objects'} in namespace ${namespace}`
  return resource ?? `${isKubernetes ? 'objects' : 'keys'}${prefix === '' ? '' : ` under ${prefix}`}`
}

function exportCommand(
  { target, epoch, intactRevision, namespace, resource, prefix, isWholeNamespace }: MassDeletion,
  format = '',
) {
  const isByNamespace = namespace !== null && (isWholeNamespace || resource === null)
  const selection = isByNamespace ? ['-n', namespace] : prefix === '' ? [] : operands(prefix)
  // After a restore, the revision alone would refer to the new epoch.
  const point = ['--epoch', String(epoch), '--at', String(intactRevision)]
  return sh`etcdscope export ${option('--cluster', target.cluster)} ${point} ${format ? ['--format', format] : []} ${selection}`
}

function undoKeys(deletion: MassDeletion): string {
  const parts =
    deletion.count > maxUndoneKeys
      ? ` One export holds ${exactNumber(maxUndoneKeys)} keys, so run it with longer prefixes, or restore a snapshot.`
      : ''
  return `run \`${exportCommand(deletion, 'txn-script')} > undo.sh\` and read the file. Then run \`${txnScriptCommand(deletion.target, 'undo.sh')}\`. It also reverts later changes ${deletion.prefix === '' ? 'of all other keys' : 'under that prefix'}, and lists the keys that it cannot restore.${parts}`
}

function undoObjects(deletion: MassDeletion): [string, string] {
  const wait = deletion.isWholeNamespace ? 'wait until the Namespace is gone. Then ' : ''
  return [
    `If this was not intended, ${wait}run \`${exportCommand(deletion)} > undo.yaml\` and read the file's notes.`,
    `Run \`${kubectl(deletion.target)} create -f undo.yaml\` to re-create the objects. Those that still exist are not changed. The values of Secrets and the data in volumes are not recorded.`,
  ]
}
