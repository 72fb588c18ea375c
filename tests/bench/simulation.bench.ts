import { fork } from 'node:child_process'
import { availableParallelism } from 'node:os'
import { fileURLToPath } from 'node:url'
import { checkSeed } from '../simulation/support/checkSeed'
import { openSharedDatabase } from '../simulation/support/runWorld'

/**
 * Runs 10,000 seeded fault schedules against the complete recorder on all cores, and prints each seed whose stored
 * history is wrong. `SIMULATION_SEED=<seed> npx vitest run --project simulation` runs a single seed.
 */

const seeds = Number(process.env.SIMULATION_SEEDS ?? 10_000)
/** The database grows with each seed, so it is replaced after this many. */
const seedsPerDatabase = 100

const shard = process.argv[2]
if (shard === undefined) await runOnEveryCore()
else await runShard(Number(shard), Number(process.argv[3]))

async function runOnEveryCore(): Promise<void> {
  const workers = availableParallelism()
  const startedMs = Date.now()
  const codes = await Promise.all(
    Array.from({ length: workers }, (_, worker) => {
      const child = fork(fileURLToPath(import.meta.url), [String(worker), String(workers)])
      return new Promise<number>((resolve) => child.once('exit', (code) => resolve(code ?? 1)))
    }),
  )
  const wrong = codes.reduce((sum, code) => sum + code, 0)
  const minutes = ((Date.now() - startedMs) / 60_000).toFixed(1)
  console.log(`${seeds} schedules in ${minutes} min on ${workers} cores: ${wrong === 0 ? 'all right' : 'see above'}`)
  if (wrong > 0) process.exitCode = 1
}

async function runShard(first: number, step: number): Promise<void> {
  let wrong = 0
  for (let seed = first; seed < seeds; ) {
    const shelf = await openSharedDatabase()
    for (let n = 0; n < seedsPerDatabase && seed < seeds; n++, seed += step) {
      const faults = await checkSeed(shelf, seed).then(
        (result) => result.violations,
        (error: unknown) => [String(error).split('\n')[0]],
      )
      if (faults.length === 0) continue
      wrong++
      console.log(`seed ${seed}: ${faults.join('; ')}`)
    }
    await shelf.close()
    if (seed < seeds) console.log(`  up to seed ${seed - step}: ${wrong === 0 ? 'all right' : `${wrong} wrong`}`)
  }
  process.exit(wrong > 0 ? 1 : 0)
}
