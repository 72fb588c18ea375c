import { readFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { gunzipSync } from 'node:zlib'
import { requestOf } from '../../../lib/audit/requestOf'
import type { AuditRequest } from '../../../lib/store'

/** Reads the audit log fixture from a real control plane. The fixture also says which request wrote each revision. */

const folder = new URL('../../fixtures/audit/', import.meta.url)

export const auditFile = (name: string): string => fileURLToPath(new URL(name, folder))
export const readAuditText = (name: string): string => gunzipSync(readFileSync(auditFile(name))).toString('utf8')
const linesOf = (name: string) => readAuditText(name).trimEnd().split('\n')

export function readAuditRequests(): AuditRequest[] {
  return linesOf('audit.log.gz').flatMap((line) => requestOf(JSON.parse(line)) ?? [])
}

export interface RecordedRevision {
  readonly revision: bigint
  readonly atMs: number
  readonly op: 'put' | 'delete'
  readonly key: string
  readonly isMark: boolean
}

export function readAuditRevisions(): RecordedRevision[] {
  return linesOf('revisions.jsonl.gz').map((line) => {
    const { rev, t, op, key, deleting } = JSON.parse(line)
    return { revision: BigInt(rev), atMs: Date.parse(t), op, key, isMark: deleting === 'new' }
  })
}

/** Returns the revisions that each write request produced, by audit ID. */
export function readAuditTruth(): Map<string, ReadonlySet<bigint>> {
  return new Map(
    linesOf('requests.jsonl.gz').map((line) => {
      const { auditID, revisions = [], alsoWrote = [] } = JSON.parse(line)
      return [auditID, new Set([...revisions, ...alsoWrote].map(BigInt))]
    }),
  )
}
