import { parentPort } from 'node:worker_threads'
import { systemClock } from '../../core/clock'
import { createLuaSandbox, type ScriptRun } from './luaSandbox'

/** The program of the thread that runs health scripts. */
const run = createLuaSandbox(systemClock)
parentPort?.on('message', async (runs: ScriptRun[]) => parentPort?.postMessage(await run(runs)))
