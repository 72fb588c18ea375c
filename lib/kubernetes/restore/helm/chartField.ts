import { contentOf, type Field, fieldsBelow, isHelmManager } from './fieldTree'
import type { FieldHistory } from './fieldWrites'
import { mayBeDefault } from './serverDefaults'

/** Infers what a revision's manifest says about a field, from the object as that revision left it (ADR 0265). */

/** Why a field has several possible values. `lib/format/helmPreview.ts` has the text of each. */
export type Doubt = 'default' | 'edited' | 'failed' | 'unrecorded' | 'parent' | 'server'

/** Stands for a value that was never seen. It equals nothing. */
export const unseen = Symbol('unseen')

export interface AppliedRevision {
  readonly root: Field | undefined
  readonly isServerSide: boolean
  /** False if the object was first seen some time after the revision. */
  readonly isObserved: boolean
  /** True if the revision failed, or lacks the object, so the object may show nothing of its manifest. */
  readonly mayBeUnapplied: boolean
  /** The revision of etcd at which the run began. */
  readonly fromRevision: bigint
  readonly histories: ReadonlyMap<string, FieldHistory>
  /** Whether a chart can have been given the value that this manager wrote. */
  mayAdopt(manager: string): boolean
}

export interface ChartField {
  /** Each content that the manifest can have. Undefined means that it lacks the field. */
  readonly contents: readonly unknown[]
  readonly doubt: Doubt | null
}

const certainly = (content: unknown): ChartField => ({ contents: [content], doubt: null })
const oneOf = (doubt: Doubt, ...contents: unknown[]): ChartField => ({ contents, doubt })

/** `field` is the one with this ID in `revision.root`. Helm patches a custom resource without looking at it. */
export function chartField(
  revision: AppliedRevision,
  id: string,
  field: Field | undefined,
  isCustom: boolean,
): ChartField {
  const found = revision.isServerSide ? appliedField(revision, field) : patchedField(revision, id, field, isCustom)
  return revision.mayBeUnapplied ? oneOf('failed', ...found.contents, undefined, unseen) : found
}

/** Server-side apply owns exactly the fields of its manifest. */
function appliedField({ isObserved }: AppliedRevision, field: Field | undefined): ChartField {
  if (field?.owners.some(isHelmManager)) return certainly(contentOf(field))
  return isObserved || !field?.owners.length ? certainly(undefined) : oneOf('unrecorded', undefined, unseen)
}

/** A patch owns what it has changed, with the server's defaults, but no field that had its value already. */
function patchedField(revision: AppliedRevision, id: string, field: Field | undefined, isCustom: boolean): ChartField {
  const content = contentOf(field)
  const history = revision.histories.get(id)
  const write = history?.edits.at(-1)?.write
  if (write?.by === 'failed' && write.revision < revision.fromRevision)
    return oneOf('failed', content, isCustom ? history?.base : undefined)
  if (isCustom && write?.by === 'other')
    return history?.isBaseByHelm || history?.base === undefined
      ? oneOf('edited', history?.base, content)
      : oneOf('edited', undefined, unseen)
  if (field === undefined || field.owners.length === 0) return certainly(undefined)
  if (field.owners.some(isHelmManager) || (write === undefined && history?.isBaseByHelm))
    return !isCustom && mayBeDefault(field) ? oneOf('default', content, undefined) : certainly(content)
  if (!revision.isObserved) return oneOf('unrecorded', undefined, unseen)
  const isOfKubectl = field.path.at(-1)?.startsWith('kubectl.kubernetes.io/')
  if (isOfKubectl || !field.owners.some(revision.mayAdopt)) return certainly(undefined)
  return oneOf('edited', undefined, isCustom ? unseen : content)
}

/** Whether the manifest certainly has something inside a map or a list. */
export const hasChartContent = (revision: AppliedRevision, field: Field | undefined, isCustom: boolean): boolean =>
  fieldsBelow(field)
    .values()
    .some((inner) => !chartField(revision, inner.id, inner, isCustom).contents.includes(undefined))
