// @module-tag postgresql

import { expect, it } from 'vitest'
import { hourMs, minuteMs, played, startMs } from '../support/history/playedRuns'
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

it('charts the overdue period of a Job whose completion is the next write', async () => {
  const play = (script) => {
    const key = startJob(script, 'train')
    script.atMs += 8 * hourMs
    finishJob(script, key, 'Complete')
  }
  const { request } = await played(play, { forMs: 2 * hourMs, stepMs: hourMs })
  const from = new Date(startMs).toISOString()
  const hoursOf = (time: string | number) => Math.round((new Date(time).getTime() - startMs) / hourMs)
  const [{ spans }] = (await request('workloadLanes', { from })).items
  expect(spans.map((span) => [span.health, hoursOf(span.from), hoursOf(span.to)])).toEqual([['Degraded', 6, 8]])
  const { unhealthy } = (await request('workloadSummary', { from })).cluster
  const countAt = (hour: number) => unhealthy.findLast(([atMs]) => hoursOf(atMs) <= hour)[1]
  expect([5, 7, 9].map(countAt)).toEqual([0, 1, 0])
})
