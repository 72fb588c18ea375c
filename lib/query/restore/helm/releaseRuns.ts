import type { ObjectHistory } from '../../../explain/objectHistory'
import type { Release } from '../../../explain/rules/release'
import type { Scope } from '../../../history/common/scope'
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
export async function releaseRuns(scope: Scope, { cluster, now }: ObjectHistory, release: Release): Promise<Run[]> {
  const { items } = await releaseRevisions(scope, cluster, release)
  const own = items.filter(({ epoch, fromRevision }) => epoch === now.epoch && BigInt(fromRevision) <= now.revision)
  const ordered = own.toReversed()
  return ordered.map(({ version, complete, outcome, deleted, manager, fromRevision, toRevision }, at) => {
    const next = ordered.slice(at + 1).find((later) => later.complete)
    const limit = next === undefined ? now.revision : BigInt(next.fromRevision) - 1n
    return {
      version,
      isObserved: complete,
      hasFailed: toRevision === null || (outcome ?? 'deployed') !== 'deployed',
      isPending: toRevision === null,
      isKept: !deleted,
      manager,
      fromRevision: BigInt(fromRevision),
      toRevision: complete && toRevision !== null ? BigInt(toRevision) : limit,
    }
  })
}

export const isDuring = (run: Run, revision: bigint): boolean =>
  run.fromRevision <= revision && revision <= run.toRevision
