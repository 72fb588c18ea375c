import { afterAll, beforeAll, expect, it } from 'vitest'
import { seededRandom } from '../generators/seededRandom'
import { report } from '../longRun'
import { Databases } from './databases'
import { expectHistory } from './expectHistory'
import { eventsOf, scriptedTransactions } from './scriptedCluster'
import { openScriptedRecorder } from './scriptedRecorder'
import { type Stage, stages } from './stages'
import { type Fault, faultModes, injectFaults, trackConnections } from './statementFaults'

const events = eventsOf(scriptedTransactions(620))
/** A lasting fault is repaired after this many attempts. */
const lastingWaits = 2

/**
 * Defines a test for each stage. It fails the stage's statements one at a time, in every mode, or a seeded sample of
 * these cases. Afterwards the same writer records some more, and the history must equal the script.
 */
export function failEachStatement(casesPerStage = Number.POSITIVE_INFINITY): void {
  const databases = new Databases()
  const finished = new Map<string | undefined, { url: string; statements: readonly string[] }>()
  beforeAll(trackConnections)
  afterAll(() => databases.removeAll())

  async function withoutFault(name: string | undefined) {
    if (!finished.has(name)) {
      const url = name === undefined ? await databases.empty() : await startOf(stages[name])
      finished.set(name, { url, statements: name === undefined ? [] : await runStage(url, stages[name], null) })
    }
    return finished.get(name)
  }
  const startOf = async ({ after }: Stage) => databases.copy((await withoutFault(after)).url)

  it.each(Object.keys(stages))('loses nothing if a statement of the %s fails', { timeout: 3_600_000 }, async (name) => {
    const { statements } = await withoutFault(name)
    if (stages[name].failsFrom) expect(statements.join()).toContain('INSERT INTO summary_page')
    const random = seededRandom(Number(process.env.SIMULATION_SEED ?? 1))
    const first = statements.findIndex((sql) => stages[name].failsFrom?.test(sql) ?? true)
    const all = statements.flatMap((_, at) => (at < first ? [] : faultModes.map((mode) => ({ at, ...mode }))))
    const cases = all
      .map((fault) => ({ fault, order: random() }))
      .sort((a, b) => a.order - b.order)
      .slice(0, casesPerStage)
    const start = await databases.save(await startOf(stages[name]))
    const failed: string[] = []
    let reached = 0
    for (const { fault } of cases) {
      const url = await databases.reset(start)
      const ran = await runStage(url, stages[name], fault).catch((error) => {
        failed.push(`${JSON.stringify(fault)} ${statements[fault.at].slice(0, 60)}: ${error.message.slice(0, 300)}`)
      })
      if (ran && ran.length > fault.at) reached++
    }
    report(`${name}: ${failed.length} of ${cases.length} cases failed`)
    expect(failed).toEqual([])
    // A case whose run ends before its statement has tested nothing.
    expect(reached).toBeGreaterThanOrEqual(Math.floor(0.75 * cases.length))
  })
}

/** Returns the statements that could fail. */
async function runStage(databaseUrl: string, stage: Stage, fault: Fault | null): Promise<readonly string[]> {
  const recorder = await openScriptedRecorder(databaseUrl, events)
  let statements: readonly string[] = []
  try {
    await stage.run(recorder, async (work) => {
      const faults = injectFaults(fault)
      let waits = 0
      recorder.onWait = () => void (faults.failures > 0 && ++waits >= lastingWaits && faults.repair())
      await work().finally(faults.stop)
      statements = faults.statements
    })
    const head = stage.head + (fault === null ? 0n : 12n)
    await recorder.record({ head, compacted: 0n, revisionsPerBatch: 12 })
    await expectHistory(recorder, { ...stage, head })
    return statements
  } finally {
    await recorder.close()
  }
}
