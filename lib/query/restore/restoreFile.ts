import { parseKey } from '../../kubernetes/decode/parseKey'
import { restorableObject } from '../../kubernetes/restore/restorableObject'
import { isShortLivedResource, restoreRank } from '../../kubernetes/restore/restoreOrder'
import type { KeyAtRow, ValueRow } from '../../store/store'
import { comment, restorePart, unknownPart } from '../changes/exportLines'
import { timeOf } from '../common/instant'
import { recordedIn, scopeSentence } from '../common/recordedScope'
import type { Scope } from '../common/scope'
import { thinnedAt } from '../common/thinned'
import { isMeant, membersOf } from './appMembers'
import { isOfApp, recordedObject } from './recordedObject'
import { liveOf, type Place, readRow, rowsIn, type Then } from './rowsThen'

/** The maximum number of objects listed as created after the target revision. */
const newcomersNamed = 500

interface Listed {
  readonly key: KeyAtRow
  readonly place: Place
}

/**
 * Generates a rollback manifest, with dependencies first. Objects that should not be re-created are listed in comments
 * only. The last line contains the totals, so its absence shows that a download was truncated.
 */
export async function* restoreFile(scope: Scope, then: Then, options: { owned: boolean }): AsyncGenerator<string> {
  yield await headOf(scope, then)
  const counts = { object: 0, withheld: 0, other: 0, leftOut: 0 }
  const parts = then.row === null ? partsOf(scope, then, options.owned) : [partOfOne(scope, then, then.row)]
  for await (const part of parts) {
    counts[part.kind] += 1
    yield part.text
  }
  if (then.row === null) yield* newcomers(scope, then)
  const { leftOut } = counts
  const others = `redacted values withheld ${counts.withheld}, other keys ${counts.other}`
  yield `# end: objects ${counts.object}, ${others}${leftOut === 0 ? '' : `, left out ${leftOut}`}\n`
}

type Part = ReturnType<typeof restorePart>

const partOfOne = async (scope: Scope, then: Then, row: ValueRow): Promise<Part> =>
  restorePart(row, await liveOf(scope, then, row), true)

async function* partsOf(scope: Scope, then: Then, owned: boolean): AsyncGenerator<Part> {
  const members = await membersOf(scope, then, owned)
  const listed: Listed[] = []
  for (const place of then.places) {
    for await (const key of rowsIn(scope, then, place)) {
      if (owned || !isShortLivedResource(key.key)) listed.push({ key, place })
      else yield { kind: 'leftOut', text: '' }
    }
  }
  const ranked = listed.map((one) => ({ ...one, rank: restoreRank(one.key.key) })).sort((a, b) => a.rank - b.rank)
  for (const { key, place } of ranked) {
    const row = await readRow(scope, then, key)
    if (row === null) yield unknownPart(key.key)
    else if (isMeant(row, place, members)) yield restorePart(row, await liveOf(scope, then, row), owned)
  }
}

/** Lists the objects created after the target revision, which must be deleted to complete the rollback. */
async function* newcomers(scope: Scope, then: Then): AsyncGenerator<string> {
  const present = presentOf(then.cluster)
  if (present === null) return
  const isSameEpoch = present.moment.epoch === then.moment.epoch
  if (isSameEpoch && present.moment.revision <= then.moment.revision) return
  const wasRecorded = recordedIn(scope, then.cluster, [then.moment.epoch])
  let named = 0
  for (const place of then.places) {
    for await (const key of rowsIn(scope, present, place)) {
      // `createRevision` is 0 if the API server did not expose it.
      const isOld = isSameEpoch && key.createRevision > 0n && key.createRevision <= then.moment.revision
      if (isShortLivedResource(key.key) || isOld || !wasRecorded(key.key)) continue
      const before = await scope.reader.valueAt(then.cluster, then.moment.epoch, key.key, then.moment.revision)
      if (before !== null && before.op !== 'delete') continue
      const row = await readRow(scope, present, key)
      const isOwn = row !== null && isMeant(row, place, null) && (then.app === null || isOfApp(row, then.app))
      const command = isOwn ? deletionOf(row) : null
      if (command === null) continue
      if (named === 0)
        yield '# these objects were created later and are not in this file; delete them to complete the rollback:\n'
      if (named === newcomersNamed) return yield '# … and more\n'
      named += 1
      yield comment(`  ${command}`)
    }
  }
}

function deletionOf(row: ValueRow): string | null {
  const parsed = parseKey(row.key, [])
  if (parsed === null || ![parsed.resource, parsed.name, parsed.namespace ?? ''].every(isPlainWord)) return null
  const object = recordedObject(row)
  if (object !== null && restorableObject(object, null)?.leftOut !== null) return null
  const where = parsed.namespace === null ? '' : ` -n ${parsed.namespace}`
  if (holders.has(parsed.resource)) {
    return `${parsed.resource} ${parsed.name}${where}: review manually, deleting it also deletes everything it contains`
  }
  return `kubectl delete ${parsed.resource} ${parsed.name}${where}`
}

/** Deleting these also deletes data or other objects, so the file never contains a command for them. */
const holders = new Set(['customresourcedefinitions', 'namespaces', 'persistentvolumeclaims', 'persistentvolumes'])

/** Whether a shell accepts the word without quoting, and kubectl cannot mistake it for a flag. */
const isPlainWord = (word: string) => /^[A-Za-z0-9.:_-]*$/.test(word) && !word.startsWith('-')

async function headOf(scope: Scope, then: Then): Promise<string> {
  const { cluster, moment } = then
  const writtenMs = await scope.reader.timeOf(cluster, moment.epoch, moment.revision)
  const thinned = await thinnedAt(scope, cluster, [moment])
  const partial = scopeSentence(cluster, moment.epoch)
  const missing = thinned.map((each) => `${each.class} up to revision ${each.revision}`).join(', ')
  return [
    `# etcdscope ${scope.version} rollback manifest: review it before use`,
    `# cluster ${cluster.name}, epoch ${moment.epoch}, revision ${moment.revision}`,
    `# time ${writtenMs === null ? 'unknown' : timeOf(writtenMs)}`,
    ...(missing === '' ? [] : [`# keys may be missing because retention removed changes: ${missing}`]),
    ...(partial === null ? [] : [comment(partial).trimEnd()]),
    ...(then.app === null
      ? []
      : [comment(`includes only the app ${then.app} and the objects it references`).trimEnd()]),
    ...(await commandOf(scope, then)),
    '# left out: status, other server-managed fields, and the data of Secrets and other redacted values\n',
  ].join('\n')
}

/** Suggests `replace` or `create`, because `kubectl apply` would keep fields that were added later. */
async function commandOf(scope: Scope, then: Then): Promise<string[]> {
  if (then.row !== null) {
    const { isThere } = await liveOf(scope, then, then.row)
    return [
      isThere
        ? '# the object still exists: kubectl replace -f FILE   (apply would keep fields that were added later)'
        : '# the object no longer exists: kubectl create -f FILE',
    ]
  }
  if (await isAllGone(scope, then)) return ['# none of these objects exist any more: kubectl create -f FILE']
  return [
    '# kubectl replace -f FILE; kubectl create -f FILE',
    '#   replace reverts changes, including added fields (apply would keep them), and reports NotFound for deleted objects;',
    '#   create restores the deleted objects and reports AlreadyExists for the others (an existing Job is reported as invalid)',
  ]
}

/** Whether none of the exported keys exist now, as after a namespace deletion. Stops at the first key that does. */
async function isAllGone(scope: Scope, then: Then): Promise<boolean> {
  const now = presentOf(then.cluster)
  if (now === null) return false
  for (const place of then.places) {
    for await (const { key } of rowsIn(scope, now, place)) {
      const before = await scope.reader.valueAt(then.cluster, then.moment.epoch, key, then.moment.revision)
      if (before !== null && before.op !== 'delete') return false
    }
  }
  return true
}

function presentOf(cluster: Then['cluster']): Pick<Then, 'cluster' | 'moment'> | null {
  const now = cluster.epochs.at(-1)
  return now === undefined ? null : { cluster, moment: { epoch: now.epoch, revision: now.storedRevision } }
}
