/**
 * Records the situations on a real control plane, and replaces the fixture or writes to FILE:
 *
 *   node --import @oxc-node/core/register tests/acceptance/situations/writeFixture.ts [SEED] [FILE] [NAME_PATTERN]
 */
import { writeRecording } from '../../support/history/situationRecording'
import { allSituations, recordSituations } from './recordSituations'

const [seed = '1', file, pattern = '^(?!gym-)'] = process.argv.slice(2)
const chosen = Object.entries(allSituations).filter(([name]) => new RegExp(pattern).test(name))
const recording = await recordSituations(Number(seed), Object.fromEntries(chosen))
writeRecording(recording, file)
console.log([`Recorded ${recording.questions.length} questions.`, ...recording.failures].join('\n'))
process.exitCode = recording.failures.length > 0 ? 1 : 0
