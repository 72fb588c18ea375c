// @module-tag postgresql

import { expect, it } from 'vitest'
import { minuteMs, played } from '../support/history/playedRuns'
import { finishJob, startJob } from '../support/history/scheduledRuns'
import { usePostgresql } from './usePostgresql'

usePostgresql()

it('finds an overdue Job, and the failure of a deleted one', async () => {
  const play = (script) => {
    startJob(script, 'train', { activeDeadlineSeconds: 60 })
    const key = startJob(script, 'backup-1041')
    finishJob(script, key, 'Failed')
    script.remove(key)
  }
  const { shape, request } = await played(play, { stepMs: 5 * minuteMs })
  expect(shape.sort()).toEqual(['firing backup', 'firing train'])
  expect((await request('workloads', { runs: 'grouped' })).healthCounts.Degraded).toBe(2)
})
