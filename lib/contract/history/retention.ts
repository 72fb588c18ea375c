import { z } from 'zod'
import { dayMs, hourMs } from '../../core/time/lengths'
import { int64, time } from '../api/common'
import { routineClasses } from '../api/constants'

/** The classes of changes that retention distinguishes, least important first. The size limit prunes in this order. */
export const retentionClass = z
  .enum(['heartbeats', 'events', 'status', 'configuration'])
  .describe(
    'heartbeats: leases and no-op writes. events: Kubernetes Events. status: state reported or ' +
      'derived by controllers, including endpoints. configuration: everything else.',
  )
export type RetentionClass = z.infer<typeof retentionClass>

/** A shorter period would remove changes that users are still viewing. */
export const minRetentionMs = hourMs
export const maxRetentionMs = 100 * 366 * dayMs
/** The lowest allowed size limit. With a lower one, a real cluster would keep only the newest version of each key. */
export const minDatabaseBytes = 16 * 1024 * 1024

const retentionPeriod = z
  .number()
  .int()
  .min(minRetentionMs, 'must be at least an hour')
  .max(maxRetentionMs, 'must be at most 100 years')
  .nullable()
  .describe('Retention period in milliseconds. Null means forever, even above the size limit.')

/** The retention period of each class. The newest version of an existing key is never removed. */
export const retentionPolicy = z.strictObject({
  heartbeatsMs: retentionPeriod,
  eventsMs: retentionPeriod,
  statusMs: retentionPeriod,
  configurationMs: retentionPeriod,
  maxDatabaseBytes: z
    .number()
    .int()
    .min(minDatabaseBytes, 'must be at least 16 MiB')
    .max(Number.MAX_SAFE_INTEGER)
    .nullable()
    .describe(
      'Limit on used database space. Above it, routine changes are removed first, then derived data, then configuration. A class that is kept forever stays.',
    ),
})
export type RetentionPolicy = z.infer<typeof retentionPolicy>

export const keepAll: RetentionPolicy = {
  heartbeatsMs: null,
  eventsMs: null,
  statusMs: null,
  configurationMs: null,
  maxDatabaseBytes: null,
}

const classUsage = z.object({
  class: retentionClass,
  changes: z.number().int(),
  bytes: z.number().describe('Estimated from a sample of changes. Includes indexes.'),
})

/**
 * Retention has pruned this class of changes up to `revision`. An earlier version is guaranteed to remain only if it
 * was still current at `revision`.
 */
export const retentionHorizon = z.object({ epoch: z.number().int(), class: retentionClass, revision: int64, at: time })
export type RetentionHorizon = z.infer<typeof retentionHorizon>

/** Tells clients which part of a result retention may have removed. Empty if nothing was pruned. */
export const thinned = z
  .array(retentionHorizon)
  .describe(
    'Retention classes that were pruned in the requested period. If any are listed, the result may be incomplete.',
  )

export const approximate = z
  .boolean()
  .optional()
  .describe('True if the last kept version is used, because retention removed the routine writes after it.')

/** A range of one key's changes that retention removed, between two retained changes. */
export const removedChanges = z.object({
  epoch: z.number().int(),
  fromRevision: int64,
  toRevision: int64,
  beforeRevision: int64.describe(
    'Revision of the next retained change. The state of the key is known again from this revision.',
  ),
  changes: z.number().int(),
})
export type RemovedChanges = z.infer<typeof removedChanges>

const sizeLimitState = z.object({
  bytes: z.number().describe('The limit that the run applied.'),
  state: z
    .enum(['met', 'waiting', 'announced', 'removed', 'unreachable'])
    .describe(
      'met: the database fits. waiting: another cluster removes its data first. announced: configuration will be ' +
        'removed. removed: this run removed configuration. unreachable: the limit cannot be met, and configuration is kept.',
    ),
  removesAt: time.optional().describe('When the announced removal of configuration begins.'),
})
export type SizeLimitState = z.infer<typeof sizeLimitState>

export const retentionRun = z.object({
  startedAt: time,
  endedAt: time.nullable().describe('Null while the run is in progress.'),
  removedChanges: z.number().int(),
  removedKeys: z.number().int().describe('Number of deleted keys whose entire history was removed.'),
  freedBytes: z.number().describe('Space freed for reuse inside the database file.'),
  problem: z.string().nullable().describe('Why the run stopped early or did not reach its target.'),
  sizeLimit: sizeLimitState.optional(),
})

const tellsFreed = z.boolean().optional().describe('False if the database cannot estimate its free space.')

const spaceUse = z.enum(['changes', 'chain', 'audit', 'counts', 'workloads', 'metrics', 'logs', 'alerts', 'other'])
export type SpaceUse = z.infer<typeof spaceUse>

export const undecidedClasses = z
  .array(z.enum(routineClasses))
  .describe('The classes that have no period, and are kept for longer than their default until an admin names one.')

export const retentionResponse = z.object({
  policy: retentionPolicy,
  undecided: undecidedClasses,
  source: z
    .enum(['file', 'screen', 'default'])
    .describe('Where the policy is set. A policy from the configuration file can only be changed there.'),
  setAt: time.nullable().describe('When the policy was set in the UI.'),
  archived: z
    .boolean()
    .describe('True for a cluster imported from snapshots. Only a policy set for it in the UI applies.'),
  classes: z.array(classUsage.extend({ oldest: time.nullable() })).describe('Least important class first.'),
  horizons: z.array(retentionHorizon),
  databaseBytes: z.number().describe('Size of the database, including all clusters.'),
  usedBytes: z.number().describe('Space in use. The remainder is reused for new data.'),
  tellsFreed,
  usedBy: z
    .array(z.object({ use: spaceUse, bytes: z.number() }))
    .describe('The parts of `usedBytes`. Empty if the database cannot measure its tables.'),
  lastRun: retentionRun.nullable(),
})
export type RetentionResponse = z.infer<typeof retentionResponse>

export const retentionPreview = z.object({
  classes: z.array(
    classUsage.extend({
      oldestKept: time.nullable().describe('All changes in this class are kept from this time on.'),
    }),
  ),
  changes: z.number().int(),
  bytes: z.number().describe('Estimated size.'),
  note: z.string().nullable(),
})
export type RetentionPreview = z.infer<typeof retentionPreview>

/** Describes the running server: its version, its database and its clusters. */
export const aboutResponse = z.object({
  version: z.string(),
  node: z.string(),
  startedAt: time,
  store: z.object({
    engine: z.enum(['sqlite', 'postgresql']),
    location: z.string().describe('Credentials are removed.'),
    databaseBytes: z.number().describe('0 for a caller who is limited to namespaces.'),
    usedBytes: z.number().describe('0 for a caller who is limited to namespaces.'),
    tellsFreed,
  }),
  clusters: z.array(
    z.object({
      name: z.string(),
      endpoints: z.array(z.string()).describe('Credentials are removed.'),
      tls: z.boolean(),
    }),
  ),
})
