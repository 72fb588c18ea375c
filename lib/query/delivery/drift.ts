import type { AnswerOf, Caveat, DriftEdit, InputOf } from '../../contract'
import { badRequest } from '../../core/errors'
import { foldCase } from '../../core/text/foldCase'
import { textOfBytes } from '../../core/text/keyBytes'
import { timeOrNull } from '../../core/time/instant'
import { formatUtc, plural } from '../../format/units'
import { authorsOf } from '../../history/audit/auditItem'
import { addCaveat } from '../../history/common/caveats'
import { clusterOf, type Scope } from '../../history/common/scope'
import { type ClusterDrift, findDrift } from '../../history/drift/driftIndex'
import type { EditInEffect } from '../../history/drift/editsInEffect'
import type { Verdict } from '../../history/drift/judgeObject'
import type { ClusterRow } from '../../store/store'
import { readsRange, readsState } from '../caveats/reads'
import { kindNames } from '../common/kinds'

/** Lists the hand edits that are still in effect, and says what the list can lack. */

export async function drift(scope: Scope, input: InputOf<'drift'>): Promise<AnswerOf<'drift'>> {
  const cluster = await clusterOf(scope, input.cluster)
  if (input.cursor !== undefined && !/^\d{1,9}$/.test(input.cursor))
    throw badRequest('cursor', 'The cursor is invalid.')
  const found = await findDrift(scope, cluster, input.namespace)
  const isComplete = await declareCaveats(scope, cluster, found, input.namespace)
  const { verdicts } = found
  const text = foldCase(input.q?.trim() ?? '')
  const all = verdicts
    .flatMap(({ edits }) => edits)
    .filter((edit) => foldCase(searchedText(edit)).includes(text))
    .sort(newestFirst)
  const offset = Number(input.cursor ?? input.offset ?? 0)
  const page = all.slice(offset, offset + input.limit)
  const rows = page.flatMap(({ row }) => row ?? [])
  const [byOf, kinds] = await Promise.all([authorsOf(scope, cluster, rows), kindNames(scope, cluster)])
  const itemOf = (edit: EditInEffect): DriftEdit => {
    const { object, row, source, op, fields, fieldCount, manager, notes } = edit
    const [kind, by] = [kinds.get(object.resource ?? ''), row && byOf(row)]
    return {
      key: textOfBytes(object.key) ?? '',
      resource: object.resource ?? '',
      ...(kind !== undefined && { kind }),
      namespace: object.namespace,
      name: object.name ?? '',
      source,
      op,
      fields: [...fields],
      fieldCount,
      at: timeOrNull(edit.atMs),
      manager,
      ...(by && { by }),
      epoch: found.scope.epoch,
      revision: row && String(row.revision),
      canUndo: edit.canUndo,
      notes: [...notes],
    }
  }
  return {
    items: page.map(itemOf),
    nextCursor: offset + page.length < all.length ? String(offset + page.length) : null,
    total: all.length,
    objects: new Set(all.map(({ object }) => object)).size,
    managedObjects: verdicts.filter(({ state }) => state === 'managed').length,
    isComplete,
    otherManagers: [...new Set(verdicts.flatMap(({ otherManagers }) => otherManagers))].sort(),
  }
}

const searchedText = ({ object, source, fields }: EditInEffect) =>
  [`${object.resource}/${object.namespace}/${object.name}`, source.name, ...fields.map(({ path }) => path)].join('\n')

const newestFirst = (a: EditInEffect, b: EditInEffect) =>
  (b.atMs ?? 0) - (a.atMs ?? 0) ||
  Number((b.row?.revision ?? 0n) - (a.row?.revision ?? 0n)) ||
  Buffer.compare(a.object.key, b.object.key)

/**
 * Returns whether the present state is fully known. A time that is not recorded hides only what was removed in it,
 * and stays a caveat forever, so it does not count.
 */
async function declareCaveats(scope: Scope, cluster: ClusterRow, found: ClusterDrift, namespace: string | undefined) {
  const { epoch, revision } = found.scope
  const keys = namespace === undefined ? {} : { namespaces: [namespace] }
  const [present, past]: [Caveat[], Caveat[]] = [[], []]
  const now = { ...scope, caveats: present }
  await Promise.all([
    readsState(now, cluster, keys, { point: { at: 'now', epoch, revision } }),
    readsRange({ ...scope, caveats: past }, cluster, { ...keys, significances: ['spec', 'metadata'] }),
  ])
  if (revision === 0n) addCaveat(now, 'gap', 'No change has been recorded yet.')
  const count = (matches: (verdict: Verdict) => boolean | undefined) => found.verdicts.filter(matches).length
  const unreadable = count(({ state }) => state === 'unreadable')
  if (unreadable > 0)
    addCaveat(
      now,
      'scope',
      `${plural(unreadable, 'object is', 'objects are')} encrypted or redacted as a whole, and cannot be checked.`,
    )
  const undecided = count(({ state }) => state === 'undecided')
  if (undecided > 0)
    addCaveat(
      now,
      'scope',
      `${plural(undecided, 'deletion is', 'deletions are')} not listed, because neither an audit log nor the tool's records show whether the tool made them.`,
    )

  const partial = count(({ isPartial }) => isPartial)
  if (partial > 0)
    addCaveat(now, 'limit', `Only the latest edits of ${plural(partial, 'object')} were searched for removed fields.`)
  if (found.searchedFromMs !== null) {
    const text = `Removed fields and deleted objects were searched only as far as ${formatUtc(found.searchedFromMs)}.`
    addCaveat(now, 'limit', text, null, found.searchedFromMs)
  }
  if (count(({ state }) => state === 'managed') > 0 && (await scope.reader.lastAuditMs(cluster)) === null) {
    const text = "Without an audit log, a removal by hand during a run of Helm cannot be told from Helm's."
    addCaveat({ caveats: past }, 'scope', text)
  }
  scope.caveats?.push(...present, ...past)
  return present.length === 0
}
