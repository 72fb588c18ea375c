import { Worker } from 'node:worker_threads'
import { errorOf, type failureOf } from '../../threads/messages'
import { bundleFile } from '../engine/bundleFile'
import type { PartResult, PartRun, VerifiedPart } from './verifyPart'

export type PartMessage = { work: number } | { result: PartResult } | { failure: ReturnType<typeof failureOf> }

/** Like `verifyPart`. The thread closes its database and ends by itself, also after an abort. */
export function verifyInThread(part: VerifiedPart, { signal, advance }: PartRun): Promise<PartResult> {
  // Nearly everything that a verification allocates is garbage within a page of changes.
  const resourceLimits = { maxYoungGenerationSizeMb: 48 }
  const worker = new Worker(bundleFile('verify.js'), { workerData: part, resourceLimits })
  const abort = () => worker.postMessage(null)
  signal.addEventListener('abort', abort)
  if (signal.aborted) abort()
  return new Promise<PartResult>((resolve, reject) => {
    worker.on('error', reject).on('exit', () => reject(new Error('A thread of the verification has stopped.')))
    worker.on('message', (message: PartMessage) => {
      if ('work' in message) advance(message.work)
      else if ('result' in message) resolve(message.result)
      else reject(errorOf(message.failure))
    })
  }).finally(() => signal.removeEventListener('abort', abort))
}
