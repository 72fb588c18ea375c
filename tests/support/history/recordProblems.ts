import { systemClock } from '../../../lib/core/clock'
import { ProblemRecorder } from '../../../lib/history/problems/record/problemRecorder'
import { openIncidentStore } from '../../../lib/store'

/** Stores the Kubernetes incidents of a cluster, as the alerts thread does. Only with `past` does it analyze earlier times. */
export async function recordProblems({ reader, databaseUrl }, nowMs: number, { name = 'prod', past = false } = {}) {
  const store = await openIncidentStore({ databaseUrl, clock: systemClock })
  try {
    const recorder = new ProblemRecorder(reader, store, await reader.cluster(name))
    if (past) await recorder.catchUp(nowMs)
    else for (let isUnfinished = true; isUnfinished;) isUnfinished = await recorder.recordPresent(nowMs)
  } finally {
    await store.close()
  }
}
