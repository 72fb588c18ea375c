import { isJsonObject } from '../../core/json/jsonObject'
import { snapshotOf } from '../../history/common/recordedSnapshot'
import type { ClusterRow } from '../../store/store'

/** The cluster as if no author were marked. A mark must not hide a write that a rollback reverts (ADR 0300). */
export function withoutMarks(cluster: ClusterRow, nowMs: number): ClusterRow {
  const { snapshot } = cluster
  const { automation = [], corrections } = snapshotOf(cluster, nowMs)?.document ?? {}
  if (corrections === undefined || snapshot === null || !isJsonObject(snapshot.document)) return cluster
  const configured = automation.slice(0, automation.length - corrections.automation.length)
  const document = { ...snapshot.document, automation: configured, corrections: undefined }
  return { ...cluster, snapshot: { ...snapshot, document } }
}
