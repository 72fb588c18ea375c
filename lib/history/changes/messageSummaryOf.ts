import { objectMessageSummary, plainMessageSummary } from '../../applications/messageSummary'
import { parseJson, plainCreateSummary } from '../../applications/plainSummary'
import { claimantOf, recognize } from '../../applications/recognize'
import { hasMark } from '../../contract/history/kinds'
import { leaseChangeBetween, leaseSummary } from '../../core/cluster/leaseChange'
import { isKubernetesObject } from '../../core/cluster/resourceLabel'
import { AppError } from '../../core/errors'
import { decodeStored } from '../../kubernetes/decode/decodedObjectCache'
import { rewrittenSummary } from '../../kubernetes/describe/described'
import { deleteSummary, truncateSummary } from '../../kubernetes/describe/objectSummary'
import { outsideWritePrefix } from '../../kubernetes/describe/outsideWrite'
import { readFingerprint } from '../../kubernetes/redact/fingerprint'
import { forMessage } from '../../kubernetes/redact/forMessage'
import type { ChangeRow, ClusterRow, StoreReader } from '../../store/store'
import { profilesOf } from '../applications/profilesOf'

/** Describes a stored change for a notification, from its old and its new value (ADR 0092). */
export async function messageSummaryOf(
  reader: Pick<StoreReader, 'valueAt'>,
  cluster: ClusterRow,
  row: ChangeRow,
): Promise<string> {
  const versionAt = (revision: bigint) =>
    reader.valueAt(cluster, row.epoch, row.key, revision).catch((error: unknown) => {
      if (error instanceof AppError && error.code === 'NOT_COVERED') return null
      throw error
    })
  const [before, after] = await Promise.all([
    row.op === 'create' ? null : versionAt(row.revision - 1n),
    row.op === 'delete' ? null : versionAt(row.revision),
  ])
  // The summary of a Secret is built from fingerprints, so it has only the names of entries.
  if (after?.fingerprint && after.value === null && after.summary !== null)
    return withoutEntryTokens(after.summary, [before?.fingerprint, after.fingerprint])
  const lease = isKubernetesObject(row) ? null : leaseChangeBetween(before, after)
  if (lease !== null && before?.value && after?.value && Buffer.compare(before.value, after.value) === 0)
    return leaseSummary(lease, null)
  const summary = describe(cluster, row, before?.value ?? null, after?.value ?? null) ?? 'value changed'
  if (lease !== null) return leaseSummary(lease, summary)
  return hasMark(row, 'outside-write') ? `${outsideWritePrefix}: ${summary}` : summary
}

/** A summary can end in the middle of a name, so its remaining words are checked too. */
function withoutEntryTokens(summary: string, fingerprints: readonly (Uint8Array | null | undefined)[]): string {
  const entries = fingerprints.flatMap((fingerprint) => (fingerprint && readFingerprint(fingerprint).entries) || [])
  const shown = entries.reduce(
    (text, { name }) => text.replaceAll(`"${name}"`, () => `"${forMessage('name', name)}"`),
    summary,
  )
  return forMessage('words', shown)
}

function describe(cluster: ClusterRow, row: ChangeRow, before: Uint8Array | null, after: Uint8Array | null) {
  const objectIn = (value: Uint8Array | null) => (value && isKubernetesObject(row) ? decodeStored(value).object : null)
  const [old, fresh] = [objectIn(before), objectIn(after)]
  if (row.op === 'delete') return deleteSummary(old, forMessage)
  if (row.significance === 'none') return rewrittenSummary
  if (after === null) return null
  if (fresh !== null) return old === null && row.op === 'update' ? null : objectMessageSummary(old, fresh)
  const key = Buffer.from(row.key).toString()
  // These summaries have only the names of an application's members, as its own alerts do.
  const found = recognize(profilesOf(cluster), { key, leaseId: row.leaseId, values: [after] })
  if (found?.rule.role === 'leader') return `${claimantOf(found, after, row.leaseId)} is the leader`
  const ofProfile = found?.rule.summaryOf?.(parseJson(after))
  if (ofProfile) return truncateSummary(forMessage('words', ofProfile))
  return row.op === 'create' ? plainCreateSummary(after) : before && plainMessageSummary(key, before, after)
}
