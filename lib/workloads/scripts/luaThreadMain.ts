import { parentPort } from 'node:worker_threads'
import { systemClock } from '../../core/clock'
import { createLuaSandbox, type ScriptRun } from './luaSandbox'

const run = createLuaSandbox(systemClock)
parentPort?.on('message', async (runs: ScriptRun[]) => parentPort?.postMessage(await run(runs)))
