import { parseKey } from '../../kubernetes/decode/parseKey'
import { restorableObject } from '../../kubernetes/restore/restorableObject'
import { isShortLivedResource, restoreRank } from '../../kubernetes/restore/restoreOrder'
import type { KeyAtRow, ValueRow } from '../../store/store'
import { comment, restorePart, unknownPart } from '../changes/exportLines'
import { timeOf } from '../common/instant'
import { prunedAt } from '../common/pruned'
import { recordedIn, scopeNotice } from '../common/recordedScope'
import type { Scope } from '../common/scope'
import { appMembersOf, isSelected } from './appMembers'
import { type ExportSelection, type ExportTarget, latestStateOf, listKeysIn, readRow } from './exportTarget'
import { isOfApp, recordedObject } from './recordedObject'

/** The maximum number of objects listed as created after the target revision. */
const maxLaterObjects = 500

interface Listed {
  readonly key: KeyAtRow
  readonly selection: ExportSelection
}

/**
 * Generates a rollback manifest, with dependencies first. Objects that should not be re-created are listed in comments
 * only. The last line contains the totals, so its absence shows that a download was truncated.
 */
export async function* restoreFile(
  scope: Scope,
  target: ExportTarget,
  options: { owned: boolean },
): AsyncGenerator<string> {
  yield await headerOf(scope, target)
  const counts = { object: 0, withheld: 0, other: 0, leftOut: 0 }
  const parts = target.row === null ? partsOf(scope, target, options.owned) : [partOfOne(scope, target, target.row)]
  for await (const part of parts) {
    counts[part.kind] += 1
    yield part.text
  }
  if (target.row === null) yield* laterObjects(scope, target)
  const { leftOut } = counts
  const others = `redacted values withheld ${counts.withheld}, other keys ${counts.other}`
  yield `# end: objects ${counts.object}, ${others}${leftOut === 0 ? '' : `, left out ${leftOut}`}\n`
}

type Part = ReturnType<typeof restorePart>

const partOfOne = async (scope: Scope, target: ExportTarget, row: ValueRow): Promise<Part> =>
  restorePart(row, await latestStateOf(scope, target, row), true)

async function* partsOf(scope: Scope, target: ExportTarget, owned: boolean): AsyncGenerator<Part> {
  const members = await appMembersOf(scope, target, owned)
  const listed: Listed[] = []
  for (const selection of target.selections) {
    for await (const key of listKeysIn(scope, target, selection)) {
      if (owned || !isShortLivedResource(key.key)) listed.push({ key, selection })
      else yield { kind: 'leftOut', text: '' }
    }
  }
  const ranked = listed.map((one) => ({ ...one, rank: restoreRank(one.key.key) })).sort((a, b) => a.rank - b.rank)
  for (const { key, selection } of ranked) {
    const row = await readRow(scope, target, key)
    if (row === null) yield unknownPart(key.key)
    else if (isSelected(row, selection, members)) yield restorePart(row, await latestStateOf(scope, target, row), owned)
  }
}

/** Lists the objects created after the target revision, which must be deleted to complete the rollback. */
async function* laterObjects(scope: Scope, target: ExportTarget): AsyncGenerator<string> {
  const present = latestPointOf(target.cluster)
  if (present === null) return
  const isSameEpoch = present.point.epoch === target.point.epoch
  if (isSameEpoch && present.point.revision <= target.point.revision) return
  const wasRecorded = recordedIn(scope, target.cluster, [target.point.epoch])
  let listedCount = 0
  for (const selection of target.selections) {
    for await (const key of listKeysIn(scope, present, selection)) {
      // `createRevision` is 0 if the API server did not expose it.
      const isOld = isSameEpoch && key.createRevision > 0n && key.createRevision <= target.point.revision
      if (isShortLivedResource(key.key) || isOld || !wasRecorded(key.key)) continue
      const before = await scope.reader.valueAt(target.cluster, target.point.epoch, key.key, target.point.revision)
      if (before !== null && before.op !== 'delete') continue
      const row = await readRow(scope, present, key)
      const isInExport =
        row !== null && isSelected(row, selection, null) && (target.app === null || isOfApp(row, target.app))
      const command = isInExport ? deleteCommandOf(row) : null
      if (command === null) continue
      if (listedCount === 0)
        yield '# these objects were created later and are not in this file; delete them to complete the rollback:\n'
      if (listedCount === maxLaterObjects) return yield '# … and more\n'
      listedCount += 1
      yield comment(`  ${command}`)
    }
  }
}

function deleteCommandOf(row: ValueRow): string | null {
  const parsed = parseKey(row.key, [])
  if (parsed === null || ![parsed.resource, parsed.name, parsed.namespace ?? ''].every(isShellSafe)) return null
  const object = recordedObject(row)
  if (object !== null && restorableObject(object, null)?.leftOut !== null) return null
  const where = parsed.namespace === null ? '' : ` -n ${parsed.namespace}`
  if (containerResources.has(parsed.resource)) {
    return `${parsed.resource} ${parsed.name}${where}: review manually, deleting it also deletes everything it contains`
  }
  return `kubectl delete ${parsed.resource} ${parsed.name}${where}`
}

/** Deleting these also deletes data or other objects, so the file never contains a command for them. */
const containerResources = new Set([
  'customresourcedefinitions',
  'namespaces',
  'persistentvolumeclaims',
  'persistentvolumes',
])

/** Whether a shell accepts the word without quoting, and kubectl cannot mistake it for a flag. */
const isShellSafe = (word: string) => /^[A-Za-z0-9.:_-]*$/.test(word) && !word.startsWith('-')

async function headerOf(scope: Scope, target: ExportTarget): Promise<string> {
  const { cluster, point } = target
  const writtenMs = await scope.reader.timeOf(cluster, point.epoch, point.revision)
  const thinned = await prunedAt(scope, cluster, [point])
  const partial = scopeNotice(cluster, point.epoch)
  const missing = thinned.map((each) => `${each.class} up to revision ${each.revision}`).join(', ')
  return [
    `# etcdscope ${scope.version} rollback manifest: review it before use`,
    `# cluster ${cluster.name}, epoch ${point.epoch}, revision ${point.revision}`,
    `# time ${writtenMs === null ? 'unknown' : timeOf(writtenMs)}`,
    ...(missing === '' ? [] : [`# keys may be missing because retention removed changes: ${missing}`]),
    ...(partial === null ? [] : [comment(partial).trimEnd()]),
    ...(target.app === null
      ? []
      : [comment(`includes only the app ${target.app} and the objects it references`).trimEnd()]),
    ...(await commandOf(scope, target)),
    '# left out: status, other server-managed fields, and the data of Secrets and other redacted values\n',
  ].join('\n')
}

/** Suggests `replace` or `create`, because `kubectl apply` would keep fields that were added later. */
async function commandOf(scope: Scope, target: ExportTarget): Promise<string[]> {
  if (target.row !== null) {
    const { isThere } = await latestStateOf(scope, target, target.row)
    return [
      isThere
        ? '# the object still exists: kubectl replace -f FILE   (apply would keep fields that were added later)'
        : '# the object no longer exists: kubectl create -f FILE',
    ]
  }
  if (await isAllGone(scope, target)) return ['# none of these objects exist any more: kubectl create -f FILE']
  return [
    '# kubectl replace -f FILE; kubectl create -f FILE',
    '#   replace reverts changes, including added fields (apply would keep them), and reports NotFound for deleted objects;',
    '#   create restores the deleted objects and reports AlreadyExists for the others (an existing Job is reported as invalid)',
  ]
}

/** Whether none of the exported keys exist now, as after a namespace deletion. Stops at the first key that does. */
async function isAllGone(scope: Scope, target: ExportTarget): Promise<boolean> {
  const now = latestPointOf(target.cluster)
  if (now === null) return false
  for (const selection of target.selections) {
    for await (const { key } of listKeysIn(scope, now, selection)) {
      const before = await scope.reader.valueAt(target.cluster, target.point.epoch, key, target.point.revision)
      if (before !== null && before.op !== 'delete') return false
    }
  }
  return true
}

function latestPointOf(cluster: ExportTarget['cluster']): Pick<ExportTarget, 'cluster' | 'point'> | null {
  const now = cluster.epochs.at(-1)
  return now === undefined ? null : { cluster, point: { epoch: now.epoch, revision: now.storedRevision } }
}
