import { z } from 'zod'
import { int64, time } from '../api/common'
import { change } from '../history/change'
import { driftSource, handEditOutcome } from './drift'
import { rollout, workloadItem } from './workload'

/** Schemas for changes deployed by Helm, Argo CD or Flux. */

export const releaseRevision = z.object({
  namespace: z.string(),
  name: z.string(),
  version: z.number().int().describe('The revision number that `helm history` shows.'),
  status: z
    .string()
    .nullable()
    .describe('The Helm status, such as deployed or failed. Null if the labels were not recorded.'),
  outcome: z
    .string()
    .nullable()
    .describe('The status with which the operation ended. A later upgrade does not change it.'),
  epoch: z.number().int(),
  fromRevision: int64,
  toRevision: int64.nullable().describe('Null while the operation is running.'),
  startedAt: time,
  endedAt: time.nullable(),
  complete: z
    .boolean()
    .describe('False if the start of the operation was not recorded, so that its changes are unknown.'),
  deleted: z.boolean().describe('True if Helm has deleted this revision, for example in an uninstall.'),
  manager: z.string().nullable(),
  by: change.shape.by,
})
export type ReleaseRevision = z.infer<typeof releaseRevision>

export const releasesResponse = z.object({
  items: z
    .array(
      releaseRevision.extend({
        rollout: z
          .enum(['failed', 'in-progress'])
          .optional()
          .describe(
            'Set if a rollout that the operation started has failed or is still running. Helm knows this only with --wait.',
          ),
      }),
    )
    .describe('Newest first.'),
  truncated: z.boolean().describe('True if only the newest 5,000 writes to release Secrets were examined.'),
})

export const releaseQuery = z.object({
  namespace: z.string().min(1).max(300),
  name: z.string().min(1).max(300),
  version: z.coerce.number().int().min(1).optional().describe('Defaults to the newest revision.'),
  revision: int64.optional().describe('The fromRevision of the operation, if a reinstall has reused its version.'),
})

export const releaseResponse = releaseRevision.extend({
  changes: z
    .array(change)
    .describe('Changes to the objects and hooks of the release during the operation, oldest first.'),
  truncated: z.boolean().describe('True if the operation is so large that it can have more changes.'),
  workloads: z.array(
    z.object({
      item: workloadItem.describe('The state before the next operation on the release, or the current state.'),
      rollout: rollout.nullable(),
    }),
  ),
  convergedMs: z
    .number()
    .int()
    .nullable()
    .describe('Time from the start until all rollouts had converged. Null if one did not, or if there was none.'),
})
export type ReleaseResponse = z.infer<typeof releaseResponse>

export const gitopsQuery = z.object({
  revision: int64,
  epoch: z.coerce.number().int().min(1).optional(),
  key: z.string().max(2000).optional().describe('Needed only if the revision changed several keys.'),
})

const syncedRevision = z.object({
  commit: z.string().describe('A Git commit, unless `kind` is set.'),
  url: z.string().nullable(),
  kind: z.enum(['chart', 'artifact']).optional().describe("Set for a chart's version or the digest of an artifact."),
})
export type SyncedRevision = z.infer<typeof syncedRevision>

export const gitopsResponse = z.object({
  source: z
    .object({
      tool: driftSource.shape.tool,
      kind: z.string(),
      name: z.string(),
      key: z.string().nullable().describe('Null for a Helm release, or if it is not in this cluster.'),
    })
    .nullable()
    .describe('What manages the changed object. Null if nothing does.'),
  sync: syncedRevision
    .extend({ others: z.array(syncedRevision).optional().describe('The other sources of a multi-source Application.') })
    .nullable()
    .describe('The commit that was being synced. It is the head of the branch, and need not have touched this object.'),
  manual: z
    .object({ outcome: handEditOutcome, revertedAt: time.nullable(), revertedRevision: int64.nullable() })
    .nullable()
    .describe('Set for a hand edit of a managed object.'),
})
