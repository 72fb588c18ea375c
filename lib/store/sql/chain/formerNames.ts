import { z } from 'zod'
import type { ClusterRef } from '../../store'
import { parseStored, text } from '../engine/columns'
import type { Statements } from '../engine/statements'

const logged = z.object({ id: z.number(), name: z.string() })

/**
 * Returns the cluster's current and former names, because a hash chain link of kind `epoch` keeps the name that it was
 * written with. Former names are taken only from renames in the operator log, which has its own hash chain.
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
