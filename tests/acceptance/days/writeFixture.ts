/**
 * Records a day on a real control plane, and replaces its fixture:
 *
 *   node --import @oxc-node/core/register tests/acceptance/days/writeFixture.ts faults|calm SEED [PACE FILE]
 *
 * A PACE below 1 shortens the waits, to try a script.
 */
import { dayFile } from '../../support/days/dayRecording'
import { writeRecording } from '../../support/history/situationRecording'
import { recordDay } from './recordDay'

const [kind = 'faults', seed = '1', pace = '1', file = dayFile(`${kind}-${seed}`)] = process.argv.slice(2)
const recording = await recordDay(Number(seed), { hasFaults: kind === 'faults', pace: Number(pace) })
writeRecording(recording, file)
console.log([`Recorded ${recording.faults.length} faults.`, ...recording.failures].join('\n'))
process.exitCode = recording.failures.length > 0 ? 1 : 0
