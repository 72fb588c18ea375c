import { z } from 'zod'
import { clusterName, durationParam, instantParam, pageOf } from '../api/common'
import { change, changesQuery, stoppedSearch } from '../history/change'
import { searchQuery, searchResponse } from '../history/search'
import { healthCounts, statusCounts, workloadItem } from '../kubernetes/workload'
import { incident } from './incident'
import { leaderChange } from './member'
import { point } from './series'

/** Schemas for queries that span several clusters. */

const names = z
  .string()
  .max(8000)
  .transform((text) => text.split(',').filter((part) => part !== ''))
  .optional()

/** Selects clusters by name or label. If both are omitted, all clusters are selected. */
export const clusterSelector = {
  cluster: names.describe('Comma-separated cluster names.'),
  label: names.describe(
    'Cluster labels as name=value. Every name must match. If a name is repeated, any of its values matches.',
  ),
}

export const overviewQuery = z.object({
  ...clusterSelector,
  from: instantParam.default('-6h'),
  to: instantParam.default('now'),
  step: durationParam.optional(),
})

/** Additional data about a cluster. A field is null if the caller has no access, and absent if it is not yet known. */
export const overviewItem = z.object({
  cluster: clusterName,
  incidents: z.array(incident).nullable().optional().describe('Open incidents, most severe first.'),
  problems: z
    .array(incident.pick({ id: true, severity: true, title: true }))
    .optional()
    .describe('Open incidents of Kubernetes objects. Absent if none is known, and the present is not analyzed.'),
  lastLeaderChange: leaderChange
    .omit({ causes: true })
    .optional()
    .describe('The newest leader change, whatever its age.'),
  leaderChanges: z
    .array(leaderChange.omit({ causes: true }))
    .nullable()
    .describe('Leader changes in the last 24 hours, newest first.'),
  workloads: statusCounts
    .nullable()
    .optional()
    .describe('Current counts by status. Null if the caller has no access, or if the counts are not known.'),
  workloadHealth: healthCounts.nullable().optional().describe('The same workloads, counted by health.'),
  written: z
    .object({
      stepMs: z.number().int(),
      points: z.array(point).describe('Changes per second.'),
      noise: z.number().int().describe('Number of heartbeats, status updates and no-op writes in the range.'),
    })
    .nullable()
    .optional(),
})
export type OverviewItem = z.infer<typeof overviewItem>

export const overviewResponse = pageOf(overviewItem)

export const storageCostsQuery = z.object({
  ...clusterSelector,
  from: instantParam.default('-24h').describe('Start of the range to measure.'),
  to: instantParam.default('now'),
  limit: z.coerce.number().int().min(1).max(1000).default(20).describe('Maximum number of resources per cluster.'),
})

const perDay = {
  changesPerDay: z.number().int(),
  bytesPerDay: z.number().int().describe('Database growth, estimated from a sample.'),
}

/** The database growth caused by one cluster's history. */
export const storageCost = z.object({
  cluster: clusterName,
  overMs: z.number().int().describe('Length of the recorded part of the range. Daily values are extrapolated from it.'),
  ...perDay,
  resources: z
    .array(z.object({ resource: z.string().describe('Empty for keys that belong to no resource.'), ...perDay }))
    .describe('Largest first.'),
  total: z.number().int().describe('Total number of resources.'),
})
export type StorageCost = z.infer<typeof storageCost>

export const allChangesQuery = changesQuery
  .omit({ epoch: true, fromRevision: true, toRevision: true, order: true })
  .extend({
    ...clusterSelector,
    cursor: z
      .string()
      .max(12_000)
      .optional()
      .describe('Pagination cursor. It contains a position for each cluster, so it can be long.'),
  })

export const clusterChange = change.extend({ cluster: clusterName })
export type ClusterChange = z.infer<typeof clusterChange>

export const allChangesResponse = pageOf(clusterChange).extend({
  search: stoppedSearch,
})

export const searchClustersQuery = searchQuery.extend(clusterSelector)
export const searchClustersResponse = z.object({
  items: z
    .array(searchResponse.extend({ cluster: clusterName, workloads: z.array(workloadItem) }))
    .describe('Clusters with matches. Clusters that are still watched come first.'),
})
export type ClusterSearchResult = z.infer<typeof searchClustersResponse>['items'][number]
