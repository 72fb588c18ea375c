import type { FreshnessInput, RollbackResponse } from '../../contract'
import type { JsonObject } from '../../kubernetes/decode/decodeObject'
import type { UncheckedPlan } from './checkedCommands'
import type { Rewrite } from './undoAdvice'

/** A rollback before its commands get their preconditions. */

export type Preview = Omit<RollbackResponse['objects'][number], 'unified'> & { readonly input: FreshnessInput }
export type Plan = Omit<RollbackResponse, 'warnings' | 'objects'> &
  UncheckedPlan & {
    /** True if the file has an object that the user must complete or apply by hand. */
    readonly needsCompletion?: boolean
    readonly objects: Preview[]
    /** What the undo of an update makes of its object, if that is not the version before the update. */
    readonly undone?: JsonObject | undefined
    readonly rewrites?: readonly Rewrite[]
  }

export const nothingToApply = { file: null, commands: [], objects: [], unchanged: 0, truncated: false }
