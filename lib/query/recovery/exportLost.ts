import { commandTargetOf, type InputOf } from '../../contract'
import { AppError, badRequest } from '../../core/errors'
import { type KeyBounds, prefixOf, prefixRange } from '../../core/text/keyBytes'
import { contextNote, kubectl } from '../../format/clusterCommands'
import { exactValueAt } from '../../history/common/keptValue'
import { kubernetesPrefixesOf } from '../../history/common/kubernetesPrefixes'
import { recordedObject } from '../../history/common/recordedObject'
import type { Scope } from '../../history/common/scope'
import { deletionOf } from '../../history/restore/deleteCommand'
import { immutableFieldsRemark } from '../../kubernetes/restore/immutableFields'
import { restoreRank } from '../../kubernetes/restore/restoreOrder'
import type { ChangeRow, ClusterRow, ValueRow } from '../../store/store'
import { streamedExport, transactionExport } from '../restore/exportFile'
import { comment, pinnedText, restorePart } from '../restore/exportLines'
import { latestStateOf } from '../restore/exportTarget'
import { type FilePart, objectHasCredentials } from '../restore/openedCredentials'
import { type RollbackPlan, type RollbackWrite, requireWithinLimits, writeOf } from '../restore/plainRollback'
import { prefixOfInstances } from '../restore/prerequisites'
import { waitCommandOf } from '../restore/restoreFile'
import { txnFile, txnScript } from '../restore/txnFile'
import { type LostChange, lostChanges, lostPlainKeys, requireCaughtUp } from './lostChanges'
import { isExported, limitsOf, nameOf, remarksOf } from './lostWrites'
import { type RestorePoint, restorePointOf } from './restorePoint'

/** Exports the writes that a restore or reset lost, in the formats of a rollback. */
export async function exportLost(scope: Scope, cluster: ClusterRow, input: InputOf<'export'>) {
  const { format, key, keyBase64, namespace, app, at } = input
  if ([key, keyBase64, namespace, app].some((one) => one !== undefined) || at !== 'now')
    throw badRequest('lost', 'lost can be combined only with prefix, epoch and format.')
  if (format === 'ndjson') throw badRequest('format', 'Lost writes are exported as yaml, txn or txn-script.')
  if (format !== 'yaml' && cluster.source !== 'etcd')
    throw badRequest('format', 'The txn formats are for plain keys. Use yaml for Kubernetes objects.')
  const point = await restorePointOf(scope, cluster, input.epoch)
  if (point === null)
    throw new AppError('NOT_FOUND', `No restore or reset of ${cluster.name} is recorded.`, { subject: 'lost' })
  requireCaughtUp(point, scope.nowMs)
  const range = prefixRange(prefixOf(input))
  const heading = [
    `etcdscope ${scope.version}: the writes that cluster ${cluster.name} lost at the end of epoch ${point.before.epoch}. Review them before use.`,
    ...(await limitsOf(scope, point, range)).map(({ text }) => text),
    ...remarksOf(scope, point),
  ]
  const stem = `${cluster.name}-lost-e${point.before.epoch}`
  if (format === 'yaml') return streamedExport(scope, stem, format, () => manifest(scope, point, range, heading))
  const { plan, automatic } = await transactionPlan(scope, point, range)
  const notes = [...heading, ...automatic]
  const text =
    format === 'txn' ? txnFile(cluster, plan, notes) : txnScript(cluster, plan, notes, 'Applied the lost writes to')
  return transactionExport(stem, format, plan, text)
}

const automaticLine = ({ change, reason }: LostChange) => `left to its owner: ${nameOf(change)}: ${reason}`

async function transactionPlan(scope: Scope, point: RestorePoint, range: KeyBounds) {
  let keys = 0
  for await (const _ of lostPlainKeys(scope, point, range)) requireWithinLimits(++keys, 0)
  const writes: RollbackWrite[] = []
  const leftOut: RollbackPlan['leftOut'][number][] = []
  const automatic: string[] = []
  let bytes = 0
  for await (const lost of lostChanges(scope, point, range)) {
    const { change, outcome, reason, isKubernetes, earlier, now } = lost
    const { key } = change
    if (outcome === 'automatic') automatic.push(automaticLine(lost))
    else if (!isExported(outcome))
      leftOut.push({ key, reason: `${outcome === 'conflict' ? 'conflict: ' : ''}${reason}` })
    else if (isKubernetes) leftOut.push({ key, reason: 'a Kubernetes object, use the YAML format' })
    else {
      writes.push(writeOf(scope, key, earlier, now))
      bytes += earlier?.valueBytes ?? 0
    }
    requireWithinLimits(writes.length + leftOut.length, bytes)
  }
  return { plan: { from: point.now, to: point.before, writes, leftOut }, automatic }
}

function immutableRemarkOf({ earlier, now }: LostChange): string | null {
  const [recorded, live] = [earlier && recordedObject(earlier), now && recordedObject(now)]
  return recorded && live && immutableFieldsRemark(recorded, live)
}

/** Values are read again as they are written, so that a lost cluster is never in memory as a whole. */
async function* manifest(
  scope: Scope,
  point: RestorePoint,
  range: KeyBounds,
  heading: readonly string[],
): AsyncGenerator<FilePart> {
  const { cluster } = point
  const prefixes = kubernetesPrefixesOf(scope, cluster)
  const target = commandTargetOf(cluster)
  const written: ChangeRow[] = []
  const definitions: ValueRow[] = []
  const [deletions, exceptions, automatic]: [string[], string[], string[]] = [[], [], []]
  for await (const lost of lostChanges(scope, point, range)) {
    const { change, outcome, reason, isKubernetes, earlier, now } = lost
    const name = nameOf(change)
    const immutable = outcome === 'revert' && isKubernetes && immutableRemarkOf(lost)
    if (immutable) exceptions.push(`needs a step of yours: ${name}: ${immutable}`)
    if (outcome === 'automatic') automatic.push(automaticLine(lost))
    else if (outcome === 'conflict') exceptions.push(`conflict, left alone: ${name}: ${reason}`)
    else if (outcome === 'unavailable') exceptions.push(`cannot come back: ${name}: ${reason}`)
    else if (!isKubernetes) exceptions.push(`left out: ${name}: not a Kubernetes object, use the format txn-script`)
    else if (outcome === 'delete' && now !== null) deletions.push(`  ${deletionOf(now, prefixes, target)?.command}`)
    // The part of a withheld object is a commented-out template, which the user can complete.
    if (isKubernetes && earlier !== null && (isExported(outcome) || outcome === 'unavailable')) written.push(change)
    if (outcome === 'create' && earlier !== null && prefixOfInstances(change.key) !== null) definitions.push(earlier)
  }
  const wait = waitCommandOf(definitions, target)
  const header = [
    ...heading,
    contextNote(target),
    'replace reports a conflict for an object that was written after this export, even its status, so then export again:',
    `  ${kubectl(target)} replace -f FILE; ${kubectl(target)} create -f FILE`,
    ...(wait === null ? [] : [`  ${wait}; ${kubectl(target)} create -f FILE`]),
    'expect errors from replace for the deleted objects, and "already exists" errors from create for the others',
    ...(deletions.length === 0 ? [] : ['the restore brought back these deleted objects, so delete them again:']),
    ...deletions,
    ...exceptions,
  ]
  yield { text: header.map(comment).join('') }
  let objects = 0
  for (const { key, epoch, revision } of written.sort(
    (a, b) => restoreRank(a.key, prefixes) - restoreRank(b.key, prefixes),
  )) {
    const row = (await exactValueAt(scope.reader, cluster, epoch, key, revision)) ?? null
    if (row === null) {
      yield { text: comment(`cannot come back: ${Buffer.from(key)}: removed by retention`) }
      continue
    }
    const live = await latestStateOf(scope, { cluster }, row)
    const part = restorePart(row, live, false, target)
    objects += Number(part.kind === 'object')
    const hasCredentials = objectHasCredentials(scope, key, part.document ?? part.incomplete?.document)
    yield { text: pinnedText(part, live.revision ?? row.revision), hasCredentials }
    // Such an object looks intact in the cluster, so nothing else shows that a change was lost.
    if (part.kind !== 'object' && live.isExisting)
      yield {
        text: comment('the restore brought back its old content, which stays until you repeat the change yourself'),
      }
  }
  for (const line of automatic) yield { text: comment(line) }
  yield {
    text: `# end: objects ${objects}, to delete ${deletions.length}, exceptions ${exceptions.length}, left to their owners ${automatic.length}\n`,
  }
}
