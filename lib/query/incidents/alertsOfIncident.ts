import type { Incident } from '../../contract'
import { minuteMs } from '../../core/time/lengths'
import { contains, type TimeSpan, widened } from '../../core/time/timeSpan'
import { episodeOfAlert } from '../../history/problems/read/problemOutline'
import type { AcknowledgeableAlert } from '../../store'
import type { ProblemRecord } from '../../store/interfaces/problems'

type Timed = Pick<Incident, 'id' | 'from' | 'to'>

export const spanOfIncident = ({ from, to }: Timed, nowMs: number): TimeSpan => ({
  fromMs: Date.parse(from),
  toMs: to === null ? nowMs : Date.parse(to),
})

/** Whether an alert names the incident, or is about etcd and began during it. That only groups them, and claims no cause. */
export function isAboutIncident(alert: AcknowledgeableAlert, incident: Timed, nowMs: number): boolean {
  const { incident: named, namespace, name, resource } = alert.labels
  if (named !== undefined) return named === incident.id
  const isAboutKeys = (namespace ?? name ?? resource ?? alert.changeId) !== undefined
  const outlastsIt = alert.endsMs === null && incident.to !== null
  return !isAboutKeys && !outlastsIt && contains(widened(spanOfIncident(incident, nowMs), minuteMs), alert.activeMs)
}

/** Whether an alert fired about an object of a Kubernetes incident while that object had its symptom. */
export function isAboutProblem(alert: AcknowledgeableAlert, record: ProblemRecord): boolean {
  const { startsMs, activeMs, endsMs } = alert
  // An alert ends some seconds after its symptom, and must not join the next incident through those.
  const toMs = endsMs === null ? Number.POSITIVE_INFINITY : Math.max(startsMs ?? activeMs, endsMs - minuteMs)
  return episodeOfAlert(record, alert, { fromMs: (startsMs ?? activeMs) - minuteMs / 2, toMs }) !== undefined
}
