import type { XScale } from '@/app/_charts/xScale'
import { formatClock, formatDuration, plural } from '@/app/_client/format'
import type { PodPhase, WorkloadPod } from '@/lib/contract'

/** Lays out one lane per pod on the page's time scale, with a bar for each phase. */

export const phaseLabels: Readonly<Record<PodPhase, string>> = {
  pending: 'pending',
  notReady: 'not ready',
  ready: 'ready',
  waiting: 'waiting after a failure',
  terminating: 'terminating',
  succeeded: 'succeeded',
  failed: 'failed',
  unknown: 'unknown',
}

/** The order of a pod's lifecycle, which the legend uses. */
export const phaseOrder: readonly PodPhase[] = [
  'pending',
  'notReady',
  'ready',
  'waiting',
  'failed',
  'terminating',
  'succeeded',
  'unknown',
]

/** If several phases fall on one pixel, the one with the lowest rank is shown, so that failures stay visible. */
const rank: Readonly<Record<PodPhase, number>> = {
  failed: 0,
  waiting: 1,
  unknown: 2,
  pending: 3,
  notReady: 4,
  terminating: 5,
  succeeded: 6,
  ready: 7,
}

export interface PodSegment {
  readonly from: number
  readonly to: number
  readonly phase: PodPhase
  /** The phase's reason, which is shown inside the bar if it fits. Empty if the pod is ready or there is no reason. */
  readonly caption: string
  readonly label: string
}

export interface PodLane {
  /** Unique per pod. The etcd key is not unique, because a StatefulSet re-creates its pods under the same key. */
  readonly id: string
  readonly key: string
  readonly name: string
  /** The name without the workload's name as a prefix, unless only an ordinal would remain. */
  readonly shortName: string
  readonly node: string | null
  readonly segments: readonly PodSegment[]
  readonly end: string
  readonly endTone: 'critical' | 'warn' | 'gone' | null
}

export interface PodLaneInput {
  readonly pods: readonly WorkloadPod[]
  /** The workload's name. */
  readonly of: string
  readonly scale: XScale
  readonly widthPx: number
  readonly endMs: number
}

/** Sorts existing pods first, oldest first. Deleted pods follow, most recently deleted first. */
export function sortPods(pods: readonly WorkloadPod[]): readonly WorkloadPod[] {
  const from = (pod: WorkloadPod) => Date.parse(pod.from)
  const to = (pod: WorkloadPod) => (pod.to === null ? Number.POSITIVE_INFINITY : Date.parse(pod.to))
  const existing = pods.filter((pod) => pod.to === null).sort((a, b) => from(a) - from(b))
  const deleted = pods.filter((pod) => pod.to !== null).sort((a, b) => to(b) - to(a) || from(a) - from(b))
  return [...existing, ...deleted]
}

export function phasesOf(pods: readonly WorkloadPod[]): readonly PodPhase[] {
  const seen = new Set(pods.flatMap(({ stretches }) => stretches.map(({ phase }) => phase)))
  return phaseOrder.filter((phase) => seen.has(phase))
}

export function preparePodLanes({ pods, of, scale, widthPx, endMs }: PodLaneInput): readonly PodLane[] {
  return pods.map((pod) => ({
    id: `${pod.key} ${pod.from}`,
    key: pod.key,
    name: pod.name,
    shortName:
      pod.name.startsWith(`${of}-`) && !/^-\d+$/.test(pod.name.slice(of.length))
        ? pod.name.slice(of.length + 1)
        : pod.name,
    node: pod.node,
    segments: segmentsOf(pod, scale, widthPx, endMs),
    ...endOf(pod),
  }))
}

function segmentsOf(pod: WorkloadPod, scale: XScale, widthPx: number, endMs: number): readonly PodSegment[] {
  const segments: PodSegment[] = []
  for (const { from: start, to: end, phase, reason } of pod.stretches) {
    const fromMs = Date.parse(start)
    const toMs = end === null ? endMs : Date.parse(end)
    const from = Math.max(0, scale.positionOf(fromMs))
    const to = Math.min(1, scale.positionOf(toMs))
    if (to < 0 || from > 1 || to < from) continue
    const caption = phase === 'ready' || reason === null ? '' : reason
    const why = reason === null ? '' : `, ${reason}`
    const label = `${phaseLabels[phase]}${why}: ${formatClock(fromMs)}, for ${formatDuration(Math.max(0, toMs - fromMs))}`
    const last = segments[segments.length - 1]
    if (last !== undefined && (to - last.from) * widthPx < 1) {
      const worse = rank[phase] < rank[last.phase]
      segments[segments.length - 1] = worse ? { from: last.from, to, phase, caption, label } : { ...last, to }
    } else segments.push({ from, to, phase, caption, label })
  }
  return segments
}

function endOf(pod: WorkloadPod): Pick<PodLane, 'end' | 'endTone'> {
  if (pod.to !== null) return { end: 'gone', endTone: 'gone' }
  const now = pod.stretches[pod.stretches.length - 1]?.phase ?? 'unknown'
  const bad = now === 'waiting' || now === 'failed'
  if (pod.restarts > 0) return { end: plural(pod.restarts, 'restart'), endTone: bad ? 'critical' : null }
  return {
    end: now === 'waiting' ? 'waiting' : phaseLabels[now],
    endTone: bad ? 'critical' : now === 'ready' || now === 'succeeded' ? null : 'warn',
  }
}
