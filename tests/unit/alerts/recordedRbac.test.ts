// @module-tag replay

import { readFileSync } from 'node:fs'
import { gunzipSync } from 'node:zlib'
import { expect, it } from 'vitest'
import { builtInNamed } from '@/lib/alerts/builtin'
import { backtest } from '@/lib/alerts/evaluation/backtest'
import { noRbacMistakes, rbacMistakes, rbacRecordingFile, replayRbac } from '@/tests/support/history/rbacRecording'

it('agrees with SubjectAccessReview on 300 random changes, and so does a backtest', async () => {
  const recording = JSON.parse(gunzipSync(readFileSync(rbacRecordingFile)).toString())
  const { reader, cluster, startMs, nowMs, fired } = await replayRbac(recording)
  const alerts = await fired()
  expect(recording.steps).toHaveLength(300)
  expect(rbacMistakes(recording, alerts)).toEqual(noRbacMistakes)

  const range = { fromMs: startMs + 1_000, toMs: nowMs(), intervalMs: 5_000 }
  const options = { reader, cluster, series: false, thresholds: [], elapsedMs: () => 0 }
  const { firings } = await backtest({ ...options, ...range, rule: builtInNamed('RBACWidened').rule })
  const revisionsOf = (found) => found.map(({ labels }) => labels.revision).sort()
  expect(revisionsOf(firings)).toEqual(revisionsOf(alerts))
})
