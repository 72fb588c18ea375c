import { explain } from '../../../lib/query/explain/explain'
import type { RecordedSituations } from './recordedSituations'
import type { SituationRecording } from './situationRecording'

/**
 * Scores "blame the latest change in the namespace", from the requests of people in the audit log. Any write by the
 * culprit to a faulty object counts as right. `beforeFailure` ignores the requests after the failure began.
 */
export async function latestChangeBaseline(history: RecordedSituations, { audit }: SituationRecording) {
  const { reader, cluster, questions, quietUntilMs: nowMs } = history
  const writes = audit.filter(
    ({ verb, user }) => /create|update|patch|delete/.test(verb) && !user.username.startsWith('system:'),
  )
  const right = { whenAsked: 0, beforeFailure: 0 }
  for (const { situation, key, atMs, sinceMs, cause } of questions) {
    if (cause === null) continue
    const isRightAt = (ms: number) => {
      const { user, objectRef } = writes.findLast(
        (one) => one.objectRef?.namespace === situation && Date.parse(one.requestReceivedTimestamp) <= ms,
      )
      return user.username === cause.user && cause.changes.some((one) => one.key.endsWith(`/${objectRef.name}`))
    }
    const input = { cluster: cluster.name, key, at: new Date(atMs).toISOString() }
    const { symptom } = await explain({ reader, nowMs, version: '' }, input)
    right.whenAsked += Number(isRightAt(atMs))
    right.beforeFailure += Number(isRightAt(sinceMs ?? (symptom ? Date.parse(symptom.since) : atMs)))
  }
  return right
}
