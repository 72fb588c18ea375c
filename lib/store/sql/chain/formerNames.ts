import { z } from 'zod'
import type { ClusterRef } from '../../store'
import { parseStored, text } from '../engine/columns'
import type { Statements } from '../engine/statements'

const logged = z.object({ id: z.number(), name: z.string() })

/**
 * Returns the cluster's current and former names, because an `epoch` link has the name from when it was written.
 * Former names come only from the operator log, which has its own hash chain, by following the renames backwards.
 */
export function namesOf(statements: Statements, cluster: ClusterRef): string[] {
  const entries = statements
    .select({ before: text.orNull, after: text.orNull })
    .from(`operator_log WHERE kind = 'cluster' ORDER BY seq DESC`)
    .all()
  const names = [cluster.name]
  for (const entry of entries) {
    const [before, after] = [parseStored(logged, entry.before), parseStored(logged, entry.after)]
    if (before?.id === cluster.id && after?.name === names.at(-1)) names.push(before.name)
  }
  return names
}
