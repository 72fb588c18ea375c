import type { ClusterRef, StoreReader } from '../../store'
import type { RolloutRow, TrackedRow, WorkloadStepRow } from '../../store/interfaces/workloads'
import type { Masker } from './masker'

/** The reads of `maskedReader` whose insights and rollout failures quote status messages. */
export function maskedWorkloads(
  reader: StoreReader,
  maskerOf: (cluster: ClusterRef) => Promise<Masker>,
): Partial<StoreReader> {
  async function maskAll<Row>(cluster: ClusterRef, rows: Row[], mask: (row: Row, masker: Masker) => Row) {
    if (rows.length === 0) return rows
    const masker = await maskerOf(cluster)
    return rows.map((row) => mask(row, masker))
  }

  /** Searches again if only hidden text matched. Otherwise, a user could guess that text and confirm it with a search. */
  const trackedPage: StoreReader['trackedPage'] = async (cluster, epoch, revision, role, query) => {
    const { matchedDetails = [], ...page } = await reader.trackedPage(cluster, epoch, revision, role, query)
    const details = [...matchedDetails]
    const shown = await maskAll(cluster, details, (detail, { maskMessage }) => maskMessage(detail).toLowerCase())
    const hidden = details.filter((_, at) => !shown[at]?.includes(query.text ?? ''))
    if (hidden.length === 0) return { ...page, rows: await maskAll(cluster, page.rows, maskTracked) }
    const ignoredDetails = new Set([...(query.ignoredDetails ?? []), ...hidden])
    return trackedPage(cluster, epoch, revision, role, { ...query, ignoredDetails })
  }

  return {
    trackedAt: async (cluster, ...rest) => maskAll(cluster, await reader.trackedAt(cluster, ...rest), maskTracked),
    trackedPage,
    async trackedStep(cluster, ...rest) {
      const step = await reader.trackedStep(cluster, ...rest)
      return step && maskStep(step, await maskerOf(cluster))
    },
    workloadSteps: async (cluster, ...rest) => maskAll(cluster, await reader.workloadSteps(cluster, ...rest), maskStep),
    rollouts: async (cluster, ...rest) => maskAll(cluster, await reader.rollouts(cluster, ...rest), maskRollout),
    latestRollouts: async (cluster, ...rest) =>
      maskAll(cluster, await reader.latestRollouts(cluster, ...rest), maskRollout),
    rolloutsWithin: async (cluster, ...rest) =>
      maskAll(cluster, await reader.rolloutsWithin(cluster, ...rest), maskRollout),
  }
}

function maskStep(step: WorkloadStepRow, { maskMessage }: Masker): WorkloadStepRow {
  if (step.insights.length === 0) return step
  return { ...step, insights: step.insights.map((insight) => ({ ...insight, detail: maskMessage(insight.detail) })) }
}

function maskTracked(row: TrackedRow, masker: Masker): TrackedRow {
  const step = maskStep(row.step, masker)
  return step === row.step ? row : { ...row, step }
}

function maskRollout<Row extends RolloutRow>(row: Row, { maskMessage }: Masker): Row {
  if (row.failures.length === 0) return row
  const failures = row.failures.map((failure) => ({
    ...failure,
    message: failure.message && maskMessage(failure.message),
  }))
  return { ...row, failures }
}
