import type { Clock } from '@/lib/core/clock'
import type { Log } from '@/lib/core/log'
import { hasClusterSchemas, schemaIds } from '../citus/schemas'
import type { Database } from '../engine/database'
import { usingReserve } from '../engine/diskReserve'
import { createStatements } from '../engine/statements'
import type { Conversion } from './conversion'

const progressIntervalMs = 3_000

export interface ConversionRun {
  readonly clock: Clock
  readonly log?: Log | undefined
  /** Whether another instance has completed the migration. Its SQL may then have changed the tables. */
  isApplied(): boolean
}

/** Runs a conversion to its end, on Citus in the schema of each cluster. Signals are handled between its steps. */
export async function runConversion(root: Database, conversion: Conversion, run: ConversionRun): Promise<void> {
  const { clock, log, isApplied } = run
  const isDivided = conversion.tables === 'cluster' && hasClusterSchemas(root)
  const parts = isDivided ? schemaIds(root).map((id) => root.ofCluster(id)) : [root]
  let reportedMs = clock.nowMs()
  for (const [at, db] of parts.entries()) {
    const steps = conversion.steps(createStatements(db), clock)
    for (;;) {
      const step = usingReserve(() => db.writeTransaction(() => (isApplied() ? undefined : steps.next())))
      if (step === undefined) return
      if (step.done) break
      if (clock.nowMs() - reportedMs >= progressIntervalMs) {
        log?.(`Upgrading ${conversion.subject}: ${Math.floor((100 * (at + step.value)) / parts.length)}%`)
        reportedMs = clock.nowMs()
      }
      await new Promise(setImmediate)
    }
  }
}
