// @module-tag replay

import { expect, it } from 'vitest'
import { openSituations } from '../../support/history/recordedSituations'
import { scoreExplanations } from '../../support/history/scoreExplanations'
import { readRecording } from '../../support/history/situationRecording'

// This seed was recorded after the rules were written. If a rule is changed to fit it, record another seed.
it('names the breaking changes of a seed that the rules were not written for', async () => {
  const recording = readRecording(new URL('../../fixtures/kubernetes/heldOut.br', import.meta.url))
  const history = await openSituations('etcd', recording)
  const score = await scoreExplanations(history).finally(() => history.close())
  expect(score.rightShare, score.report).toBeGreaterThanOrEqual(0.9)
  expect(score.provenShare, score.report).toBeGreaterThanOrEqual(0.65)
  expect(score.wrongShare, score.report).toBeLessThanOrEqual(0.02)
  expect(score.blamedHealthy).toEqual([])
})
