import type { ChangeRow } from '../../store/store'

/** What a tool's own records say about an object. A run that changes nothing leaves no trace in the object itself. */

export type Moment = Pick<ChangeRow, 'revision' | 'atMs'>

/** A successful run that has applied the object's whole manifest. */
export interface ToolRun {
  readonly atMs: number
  /** Undefined if only the object's own `managedFields` can show it. */
  readonly isOnServer?: boolean | undefined
}

export interface ToolRecord {
  /** Whether the tool still wants the object. Undefined if its records do not say. */
  readonly isWanted: boolean | undefined
  /** Whether the tool was at work, so that a write without a field manager can be its own. */
  isRunningAt(moment: Moment): boolean
  /** The latest runs that began after `since` and had ended by a revision, oldest first. */
  runsAfter(since: Moment, through: bigint): Promise<ToolRun[]>
}

export const noRecord: ToolRecord = { isWanted: undefined, isRunningAt: () => false, runsAfter: async () => [] }
