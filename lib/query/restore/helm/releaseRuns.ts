import { minBigInt } from '../../../core/int64'
import type { ObjectHistory } from '../../../explain/objectHistory'
import type { Release } from '../../../explain/rules/release'
import type { Scope } from '../../../history/common/scope'
import { abandonedAfterMs } from '../../../history/drift/helmRecord'
import { releaseRevisions } from '../../delivery/releases'

/** The runs of Helm that a release has had in the present epoch, as ranges of revisions. */

export interface Run {
  readonly version: number
  /** False if its Secret was first seen after the run. */
  readonly isObserved: boolean
  /** A pending run counts as failed too. */
  readonly hasFailed: boolean
  readonly isPending: boolean
  /** Whether Helm still has the revision. */
  readonly isKept: boolean
  readonly manager: string | null
  readonly fromRevision: bigint
  /** A run whose end was not seen lasts until the next observed one. */
  readonly toRevision: bigint
}

/** Oldest first. */
export async function releaseRuns(scope: Scope, history: ObjectHistory, release: Release): Promise<Run[]> {
  const { cluster, now } = history
  const { items } = await releaseRevisions(scope, cluster, release)
  const own = items.filter(({ epoch, fromRevision }) => epoch === now.epoch && BigInt(fromRevision) <= now.revision)
  const ordered = own.toReversed()
  const runs = ordered.map(
    async ({ version, complete, outcome, deleted, manager, fromRevision, toRevision, startedAt }, at) => {
      const next = ordered.slice(at + 1).find((later) => later.complete)
      const limit = next === undefined ? now.revision : BigInt(next.fromRevision) - 1n
      const end = complete && toRevision !== null ? BigInt(toRevision) : limit
      // Otherwise, every removal by hand until someone cleans up would count as a write of an interrupted run.
      const abandoned =
        complete && outcome !== 'deployed'
          ? await history.revisionBefore({ atMs: Date.parse(startedAt) + abandonedAfterMs }, 0)
          : end
      return {
        version,
        isObserved: complete,
        hasFailed: toRevision === null || (outcome ?? 'deployed') !== 'deployed',
        isPending: toRevision === null,
        isKept: !deleted,
        manager,
        fromRevision: BigInt(fromRevision),
        toRevision: minBigInt(end, abandoned),
      }
    },
  )
  return Promise.all(runs)
}

export const isDuring = (run: Run, revision: bigint): boolean =>
  run.fromRevision <= revision && revision <= run.toRevision
