import type { InputOf, ResponseOf } from '../../contract'
import { AppError } from '../../core/errors'
import { parseRange, timeOrNull } from '../../core/time/instant'
import { clampAnalysisRange } from '../../incidents/analysisCache'
import { comparisonOf } from '../../incidents/comparison'
import { findIncidents } from '../../incidents/findIncidents'
import { timeOfId } from '../../incidents/incidentIds'
import { clusterOf, type Scope } from '../common/scope'

const maxIncidents = 500
/** An old incident is derived from aggregated samples, which can move its start time by this much. */
const toleranceMs = 2 * 60_000

/** Lists the incidents that overlap a time range, newest first. */
export async function incidents(scope: Scope, input: InputOf<'incidents'>): Promise<ResponseOf<'incidents'>> {
  const cluster = await clusterOf(scope, input.cluster)
  const { range, truncatedBeforeMs } = await clampAnalysisRange(scope, cluster, parseRange(input, scope.nowMs))
  const found = await findIncidents(scope, cluster, range, maxIncidents + 1)
  const items = found.slice(0, maxIncidents)
  const truncatedBefore = found.length > maxIncidents ? (items.at(-1)?.from ?? null) : timeOrNull(truncatedBeforeMs)
  return { items, nextCursor: null, truncatedBefore }
}

export async function incident(
  scope: Scope,
  input: { readonly cluster: string; readonly id: string },
): Promise<ResponseOf<'incident'>> {
  const cluster = await clusterOf(scope, input.cluster)
  const atMs = timeOfId(input.id)
  const range = { fromMs: atMs - toleranceMs, toMs: Math.min(scope.nowMs, atMs + toleranceMs) }
  const near = atMs > 0 && atMs <= scope.nowMs ? await findIncidents(scope, cluster, range, maxIncidents) : []
  const spanOf = ({ from, to }: (typeof near)[number]) => ({
    fromMs: Date.parse(from),
    toMs: to === null ? scope.nowMs : Date.parse(to),
  })
  const distanceOf = (one: (typeof near)[number]) => (one.id === input.id ? -1 : Math.abs(spanOf(one).fromMs - atMs))
  const [found] = near.sort((a, b) => distanceOf(a) - distanceOf(b))
  if (found === undefined) {
    throw new AppError(
      'NOT_FOUND',
      `Incident ${JSON.stringify(input.id)} was not found. Its metrics may have expired.`,
      { subject: 'id' },
    )
  }
  return { ...found, ...(await comparisonOf(scope, cluster, spanOf(found))) }
}
