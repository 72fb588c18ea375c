import type { DriftSource, HandEditOutcome } from '../../contract'
import type { ChangeRow, ClusterRow } from '../../store/store'
import type { Scope } from '../common/scope'
import { isChecked } from './candidates'
import { type DriftScope, driftScopeOf } from './driftScope'
import { editsInEffect } from './editsInEffect'
import { fieldAt, isSameField } from './fieldPaths'
import type { EditedField } from './managedState'
import { ObjectReplay } from './objectReplay'
import type { Moment } from './toolRecord'

/** Says what became of one hand edit, from the same replay as the list of drift. */

export interface EditOutcome {
  readonly source: DriftSource
  readonly outcome: HandEditOutcome
  /** When it was reverted. Null if it was not, or if that is not known. */
  readonly revert: Moment | null
}

/** The later writes that are read one by one, to find the one that has ended the edit. */
const maxLaterWrites = 50

/** Every write after a revision that can change the drift of a key. */
export function laterWrites(scope: DriftScope, key: Uint8Array, fromRevision: bigint, limit: number) {
  const { reader, cluster, epoch, revision: toRevision } = scope
  const filter = {
    key,
    epoch,
    fromRevision,
    toRevision,
    routine: 'all',
    significances: ['spec', 'metadata', 'none'],
  } as const
  return reader.changes(cluster, filter, { order: 'asc', limit, after: null, withoutSummaries: true })
}

/** Null if the change is no hand edit of a managed object. In an ended epoch, the outcome is that at its end. */
export async function outcomeOfEdit(given: Scope, cluster: ClusterRow, change: ChangeRow): Promise<EditOutcome | null> {
  const { epoch, key, revision } = change
  const through = cluster.epochs.find((one) => one.epoch === epoch)?.storedRevision
  if (through === undefined || !isChecked(change)) return null
  const scope = await driftScopeOf(given, cluster, { epoch, revision: through })
  const present = await new ObjectReplay(scope, key).run()
  const isListed = editsInEffect(present).some(({ row }) => row?.revision === revision)
  // The list names the first of several edits that have set the same value.
  if (present.source !== null && (isListed || fieldsOf(present, revision).some((field) => isKept(present, field))))
    return { source: present.source, outcome: 'in-effect', revert: null }
  if (!present.handWrites.has(revision) || (present.isUndecided && change.op === 'delete')) return null

  const later = await laterWrites(scope, key, revision + 1n, maxLaterWrites)
  const replay = new ObjectReplay(scope, key)
  const isDeleted = () => replay.deletion?.row?.revision === revision
  let start: { source: DriftSource; fields: EditedField[] } | null = null
  for await (const moment of replay.steps(later)) {
    const isOpen = isDeleted() || fieldsOf(replay, revision).length > 0
    if (start === null && replay.source !== null && replay.handWrites.has(revision)) {
      start = { source: replay.source, fields: fieldsOf(replay, revision) }
      if (!isOpen) return { source: start.source, outcome: 'restoring', revert: null }
    }
    if (start === null || isOpen) continue
    const { source, fields } = start
    if (replay.version === null) return { source, outcome: 'unmanaged', revert: null }
    if (fields.length > 0 && fields.every((field) => isKept(replay, field)))
      return { source, outcome: 'adopted', revert: null }
    const isExact = moment.revision <= (later[maxLaterWrites - 1]?.revision ?? through)
    return { source, outcome: 'reverted', revert: isExact ? moment : null }
  }
  return start && { source: start.source, outcome: 'replaced', revert: null }
}

const fieldsOf = ({ fields }: ObjectReplay, revision: bigint) =>
  fields.flatMap(({ edits }) => edits).filter(({ edit }) => edit.row?.revision === revision)

const isKept = ({ version, deletion }: ObjectReplay, { path, after }: EditedField) =>
  deletion === null && isSameField(path, after, fieldAt(version?.configuration, path))
