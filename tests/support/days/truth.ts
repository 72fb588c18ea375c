import type { AffectedObject, DayRecording, Fault, Span } from './dayRecording'

/** What follows from the ground truth of a day. It imports nothing from the product. */

/** How far a stated time may be from the true one, and how long a page may lag. */
export const toleranceMs = 15_000
/** Ordinary Pods take up to 45 seconds to start here. A symptom need not be reported before it has outlasted them. */
export const patienceMs = 60_000 + toleranceMs

export const endOf = ({ toMs }: Span) => toMs ?? Number.POSITIVE_INFINITY
export const spansOf = ({ objects }: Fault) => objects.flatMap(({ spans }) => spans)

/** From the first symptom to the end of the last. */
export function hullOf(spans: readonly Span[]): Span {
  const toMs = Math.max(...spans.map(endOf))
  return { fromMs: Math.min(...spans.map(({ fromMs }) => fromMs)), toMs: Number.isFinite(toMs) ? toMs : null }
}
export const timeOf = (fault: Fault) => hullOf(spansOf(fault))

export const mustShow = (span: Span, nowMs: number) =>
  nowMs >= span.fromMs + patienceMs && nowMs < endOf(span) - toleranceMs
export const mayShow = (span: Span, nowMs: number, lagMs = toleranceMs) =>
  nowMs >= span.fromMs - toleranceMs && nowMs <= endOf(span) + lagMs

/** A program that has crashed is not known to work until it has run for a while. Its stated end must still be right. */
export const lagOf = ({ name }: Fault) => (name === 'ConfigMap edit' ? 60_000 : 0) + toleranceMs
/** Kubernetes reports no failure for these Pods, so the manual calls their workload Progressing for some minutes. */
export const mayProgress = ({ name }: Fault) => ['deleted ConfigMap', 'readiness port'].includes(name)

/** Returns `namespace/name`, or the name of a cluster-scoped object. */
export const nameOf = ({ key }: { key: string }) => key.replace(/^\/registry\/(services\/specs|[^/]+)\//, '')
export const namespaceOf = (object: { key: string }) => /^([^/]+)\//.exec(nameOf(object))?.[1] ?? null
export const isWorkload = ({ key }: AffectedObject) => /^\/registry\/(deployments|statefulsets)\//.test(key)

/** Finds the fault that affected one of the objects at about that time. Two faults can share an object. */
export function faultOf({ faults }: DayRecording, isAbout: (object: AffectedObject) => boolean, atMs: number) {
  const distance = (fault: Fault) => Math.max(0, timeOf(fault).fromMs - atMs, atMs - endOf(timeOf(fault)))
  return faults.filter(({ objects }) => objects.some(isAbout)).sort((a, b) => distance(a) - distance(b))[0]
}

/** Finds the shortest time that contains a whole fault, the start of another and the end of a third. */
export function downtimeOf({ faults }: DayRecording): { fromMs: number; toMs: number } {
  const times = faults.map(timeOf)
  const edges = times.flatMap(({ fromMs, toMs }) => [fromMs, toMs ?? []].flat())
  const windows = edges.flatMap((first) => edges.map((last) => ({ fromMs: first - 1_000, toMs: last + 1_000 })))
  const [shortest] = windows
    .filter(({ fromMs, toMs }) => {
      const inside = (atMs: number) => atMs > fromMs && atMs < toMs
      const kinds = new Set(times.map((time) => `${inside(time.fromMs)} ${inside(endOf(time))}`))
      return ['true true', 'true false', 'false true'].every((kind) => kinds.has(kind))
    })
    .sort((a, b) => a.toMs - a.fromMs - (b.toMs - b.fromMs))
  if (shortest === undefined) throw new Error('Too few faults of this day overlap.')
  return shortest
}
