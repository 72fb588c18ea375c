// @module-tag etcd
// @module-tag kubernetes
// @module-tag helm

import { expect, it } from 'vitest'
import { openSituations } from '../support/history/recordedSituations'
import { scoreExplanations } from '../support/history/scoreExplanations'
import { writeRecording } from '../support/history/situationRecording'
import { keptRecording } from '../support/keptRecordings'
import { allSituations, recordSituations } from './situations/recordSituations'

const { ACCEPTANCE_SEED = '3' } = process.env

// Each group has its own control plane, because both have a fault that affects the whole cluster.
it.each([
  ['situations', /^(?!gym-)/, 0.6],
  ['benchmark', /^gym-/, 0.3],
])(
  `names the breaking changes in the %s (seed ${ACCEPTANCE_SEED})`,
  { timeout: 900_000 },
  async (title, group, provenShare) => {
    const chosen = Object.entries(allSituations).filter(([name]) => group.test(name))
    const recording = await recordSituations(Number(ACCEPTANCE_SEED), Object.fromEntries(chosen))
    writeRecording(recording, keptRecording(`${title}.br`))
    expect(recording.failures).toEqual([])
    for (const source of ['etcd', 'apiserver', 'backfill'] as const) {
      const history = await openSituations(source, recording)
      const score = await scoreExplanations(history).finally(() => history.close())
      process.stdout.write(`${source}: ${score.report}\n`)
      expect.soft(score.rightShare, source).toBeGreaterThanOrEqual(0.9)
      expect.soft(score.provenShare, source).toBeGreaterThanOrEqual(provenShare)
      expect.soft(score.wrongShare, source).toBeLessThanOrEqual(0.02)
      expect.soft(score.blamedHealthy, source).toEqual([])
    }
  },
)
