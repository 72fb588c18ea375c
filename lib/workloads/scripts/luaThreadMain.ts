import { parentPort } from 'node:worker_threads'
import { systemClock } from '../../core/clock'
import { createLuaSandbox, type ScriptRun } from './luaSandbox'

/** The thread that runs Argo CD's health checks: Lua scripts that compute the health of a Kubernetes object. */

const run = createLuaSandbox(systemClock)
parentPort?.on('message', async (runs: ScriptRun[]) => parentPort?.postMessage(await run(runs)))
