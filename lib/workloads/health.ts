import { countHealth } from '../kubernetes/kinds/health/conventions'
import { noStatus } from '../kubernetes/kinds/health/customHealth'
import { assessment, degradingInsights, type HealthAssessment, healthy } from '../kubernetes/kinds/health/verdict'
import type { PodCounts } from '../kubernetes/kinds/kind'
import type { StoredInsight } from '../store'
import { type Entry, podsUnder, type WorkloadModel } from './model'

/** Combines what an object reports with its Pods and its CustomResourceDefinition. */

/** Fills in the counts that the scale subresource of a custom resource points to. */
export function figuresOf(
  { resource, facts: { replicaCounts: figures, integers } }: Entry,
  model: WorkloadModel,
): PodCounts | null {
  const scale = integers && model.scaleOf(resource)
  if (!scale || figures === null) return figures
  return {
    ...figures,
    desired: integers[scale.desiredPath] ?? figures.desired,
    current: integers[scale.currentPath] ?? figures.current,
  }
}

export function healthOf(
  entry: Entry,
  figures: PodCounts | null,
  insights: readonly StoredInsight[],
): HealthAssessment {
  const { health: own, integers, cron, job } = entry.facts
  if (own.health === 'Suspended' || own.health === 'Degraded' || own.reason === 'Terminating') return own
  if (cron !== null)
    return insights.some(({ kind }) => kind === 'CronJobFailing') ? assessment('Degraded', ['CronJobFailing']) : own

  const isCustom = integers !== null
  const counts =
    isCustom && own.health !== 'Progressing' && figures !== null ? countHealth({ ...figures, updated: null }) : null
  const stated = counts?.health === 'Progressing' ? counts : own
  // A running Job, or an operator without replica counts, can report a healthy status while its Pods fail.
  const trustsStatus =
    stated.health === 'Healthy' &&
    job?.outcome !== 'running' &&
    (!isCustom || (figures?.available ?? figures?.ready) != null)
  const failure = trustsStatus ? undefined : degradingInsights.find((kind) => insights.some((one) => one.kind === kind))
  if (failure !== undefined) return assessment('Degraded', [failure])

  if (stated.health !== 'Unknown' || stated.reason !== noStatus) return stated
  const phases = [...podsUnder(entry)].map((pod) => pod.facts.pod?.state.phase).filter((phase) => phase !== 'succeeded')
  if (phases.length === 0) return stated
  const ready = phases.filter((phase) => phase === 'ready').length
  return ready >= (figures?.desired ?? phases.length) ? healthy : assessment('Progressing', ['PodsNotReady'])
}
