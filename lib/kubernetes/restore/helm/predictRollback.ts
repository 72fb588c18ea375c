import { isEqualJson } from '../../../core/json/isEqualJson'
import { isJsonObject, type JsonObject } from '../../decode/decodeObject'
import { dotted } from '../../describe/phrases'
import { isCustomResource } from '../undoPatch'
import type { AppliedRevision, Doubt } from './chartField'
import { contentOf, type Field, fieldSplitter, fieldsBelow, isHelmManager, isWithin } from './fieldTree'
import { fieldHistories, type Write } from './fieldWrites'
import { mergeRollback, type UnknownField } from './mergeRollback'

/** Predicts one object after `helm rollback`, and what becomes of each edit that others have made to it. */

export interface ObjectWrite extends Omit<Write, 'before' | 'after'> {
  readonly before: JsonObject | null
  readonly after: JsonObject | null
}

export interface RevisionState extends Omit<AppliedRevision, 'root' | 'histories' | 'mayAdopt'> {
  /** The object as the revision left it, which is its version at `atRevision`. */
  readonly object: JsonObject | null
  readonly atRevision: bigint
}

export interface ObjectInput {
  readonly target: RevisionState
  readonly newest: RevisionState
  readonly live: JsonObject | null
  /** Oldest first. */
  readonly writes: readonly ObjectWrite[]
  isPerson(manager: string): boolean
}

export interface FieldEdit {
  readonly field: string
  readonly outcome: 'overwritten' | 'kept' | 'unknown'
  /** The write, if it is recorded. */
  readonly revision: bigint | null
  readonly manager: string | null
}

export interface Prediction {
  /** The object without the fields that the server maintains. */
  readonly object: JsonObject | null
  readonly unknown: readonly { readonly field: string; readonly doubt: Doubt }[]
  readonly edits: readonly FieldEdit[]
}

/** `effect` is what the rollback does with the whole object. */
export function predictRollback(input: ObjectInput, effect: 'apply' | 'delete' | 'none' | 'unknown'): Prediction {
  const { target, newest, isPerson } = input
  const versions = [target.object, newest.object, input.live, ...input.writes.map(({ after }) => after)].filter(
    isJsonObject,
  )
  const isCustom = versions.some(isCustomResource)
  const split = fieldSplitter(versions, target.isServerSide ? 'apply' : isCustom ? 'json' : 'strategic')
  const treeOf = (object: JsonObject | null) => (object === null ? undefined : split(object))
  const writes = input.writes.map((write) => ({ ...write, before: treeOf(write.before), after: treeOf(write.after) }))
  const applied = (state: RevisionState, mayAdopt: AppliedRevision['mayAdopt']): AppliedRevision => ({
    ...state,
    root: treeOf(state.object),
    histories: fieldHistories(writes.filter(({ revision }) => revision <= state.atRevision)),
    mayAdopt,
  })
  const live = treeOf(input.live)
  // The target's chart can have an autoscaler's replicas by chance. A later chart is not written to match a controller.
  const { value, unknown } =
    effect === 'apply'
      ? mergeRollback({ target: applied(target, () => true), newest: applied(newest, isPerson), live, isCustom })
      : { value: effect === 'delete' ? null : live?.value, unknown: [] }
  const object = isJsonObject(value) ? value : null
  const doubtful = effect === 'unknown' && live ? [live] : unknown.map(({ field }) => field)
  return {
    object,
    unknown: unknown.map(describeUnknown),
    edits: live === undefined ? [] : editsOf(writes, { live, after: treeOf(object), doubtful }, isPerson),
  }
}

const describeUnknown = ({ field, doubt }: UnknownField) => ({ field: dotted(field.path), doubt })

interface Result {
  readonly live: Field
  readonly after: Field | undefined
  readonly doubtful: readonly Field[]
}

/** What a controller keeps is left out, because nobody expects a rollback to remove it. */
function editsOf(writes: readonly Write[], result: Result, isPerson: ObjectInput['isPerson']): FieldEdit[] {
  const [live, after] = [fieldsBelow(result.live), fieldsBelow(result.after)]
  const histories = fieldHistories(writes)
  const fields = new Map([...live, ...histories.values().map(({ field }) => [field.id, field] as const)])
  const found: (Omit<FieldEdit, 'field'> & { field: Field })[] = []
  for (const [id, field] of fields) {
    const [history, present] = [histories.get(id), live.get(id)]
    const edit = history?.edits.at(-1)
    const isLatest = history !== undefined && isEqualJson(edit ? edit.content : history.base, contentOf(present))
    const write = isLatest ? edit?.write : undefined
    const owners = (present?.isElement ? present.holders : present?.owners) ?? []
    const isHelms = write ? write.by !== 'other' : owners.length === 0 || (isLatest && history.isBaseByHelm)
    if (isHelms || owners.some(isHelmManager)) continue
    const isKept = isEqualJson(contentOf(present), contentOf(after.get(id)))
    const outcome = result.doubtful.some((part) => isWithin(field, part)) ? 'unknown' : isKept ? 'kept' : 'overwritten'
    if (outcome === 'kept' && present !== undefined && !owners.some(isPerson)) continue
    const own = { field, outcome, revision: write?.revision ?? null, manager: owners[0] ?? null } as const
    // An element that was added or removed is one edit.
    const isPart = found.some(
      (other) => isWithin(field, other.field) && other.revision === own.revision && other.outcome === outcome,
    )
    if (!isPart) found.push(own)
  }
  return found.map((edit) => ({ ...edit, field: dotted(edit.field.path) }))
}
