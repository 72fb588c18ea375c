import { maxRetentionMs, type RetentionPolicy, type RoutineClass, routineClasses } from '../../contract'

/** Decides which retention policy applies to a cluster. A default never shortens a period that it has had (ADR 0005). */

/** The classes that the file omits have their default periods. */
export type FilePolicy = RetentionPolicy & { readonly omitted?: readonly RoutineClass[] }

interface Sources {
  readonly file: FilePolicy | undefined
  /** The policy that was last saved in Settings. */
  readonly saved: RetentionPolicy | undefined
  /** The classes that may have been kept forever under an earlier release, and have been given no period since. */
  readonly undecided: readonly RoutineClass[] | undefined
}

export interface EffectivePolicy {
  readonly policy: RetentionPolicy
  /** The classes that are kept for longer than the policy says, until an admin names their period. */
  readonly undecided: RoutineClass[]
}

/** Returns undefined if the cluster has no policy. */
export function effectivePolicy({ file, saved, undecided = [] }: Sources): EffectivePolicy | undefined {
  const written: FilePolicy | undefined = file ?? saved
  if (written === undefined) return undefined
  const { omitted = file === undefined ? routineClasses : [], ...given } = written
  // As before the upgrade, a size limit in the file can remove an omitted class.
  const longestMs = file === undefined || file.maxDatabaseBytes === null ? null : maxRetentionMs
  const policy = { ...given }
  for (const name of omitted) {
    const field = `${name}Ms` as const
    const keptMs = undecided.includes(name) ? longestMs : (saved ?? given)[field]
    if ((keptMs ?? Infinity) > (given[field] ?? Infinity)) policy[field] = keptMs
  }
  return { policy, undecided: omitted.filter((name) => policy[`${name}Ms`] !== given[`${name}Ms`]) }
}
