// @module-tag exhaustive
// @module-tag replay

import { afterAll, beforeAll, expect, it } from 'vitest'
import { explain } from '@/lib/query/explain/explain'
import { rollback } from '@/lib/query/restore/rollback'
import { latestChangeBaseline } from '../../support/history/latestChangeBaseline'
import { openSituations, type RecordedSituations } from '../../support/history/recordedSituations'
import { scoreExplanations } from '../../support/history/scoreExplanations'
import { readRecording } from '../../support/history/situationRecording'

/** Replays tests/acceptance/situations/benchmarkSituations.ts. The expected causes come from the log of its driver. */

const recording = readRecording(new URL('../../fixtures/kubernetes/benchmark.br', import.meta.url))
let history: RecordedSituations
beforeAll(async () => {
  history = await openSituations('etcd', recording)
})
afterAll(() => history.close())

it('gives each breaking change as the cause or the first suspect, and blames no other', async () => {
  const { rightShare, provenShare, wrong, blamedHealthy, report } = await scoreExplanations(history)
  expect([rightShare, wrong, blamedHealthy], report).toEqual([1, [], []])
  expect(provenShare, report).toBeGreaterThanOrEqual(10 / 30)
})

it('has the baseline that the manual reports', async () => {
  expect(await latestChangeBaseline(history, recording)).toEqual({ whenAsked: 0, beforeFailure: 8 })
})

it('says what differs in a re-created Deployment, and restores the old one instead of deleting it', async () => {
  const { key, atMs } = recording.questions.findLast(({ situation }) => situation.includes('service-port-conflict'))
  const scope = { reader: history.reader, nowMs: history.quietUntilMs, version: '' }
  const [root] = (await explain(scope, { cluster: 'prod', key, at: new Date(atMs).toISOString() })).causes
  expect(root.summary).toBe('deleted and created again, app ports[8080].hostPort unset → 9400')
  const { commands, file } = await rollback(scope, { cluster: 'prod', key, undo: root.revision })
  expect(commands).toEqual([expect.stringMatching(/ patch deployment.*"remove","path":"[^"]*\/hostPort"/)])
  expect(file.text).toContain('containerPort: 8080')
  expect(file.text).not.toContain('hostPort')
})
