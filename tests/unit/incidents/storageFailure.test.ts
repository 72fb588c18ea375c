// @module-tag slow

import { afterAll, expect, it } from 'vitest'
import { gauge } from '@/lib/collector/members/metrics/scrape'
import { storageFailureMetric } from '@/lib/contract'
import { findIncidents } from '@/lib/incidents/findIncidents'
import { IncidentRecorder } from '@/lib/incidents/record/recorder'
import { openIncidentStore } from '@/lib/store'
import { at, openIncidentDatabase } from './modelCluster'

const database = await openIncidentDatabase()
const store = await openIncidentStore(database.options)
afterAll(async () => {
  await store.close()
  await database.close()
})

/** Returns a function that records a cluster without members up to a time. An outage is reported 15 s after its start. */
async function recording(name: string, outages: readonly [from: number, to: number][], interval = 5) {
  const { writer, reader } = database
  const cluster = await writer.ensureCluster(name, 'apiserver', false)
  const recorder = new IncidentRecorder(reader, store, cluster)
  let now = 0
  return async (until: number) => {
    for (; now <= until; now += 5) {
      const outage = outages.find(([from, to]) => now >= from + 15 && now < to)
      const sample = outage ? gauge(storageFailureMetric, now - outage[0]) : gauge('etcdscope_recording_lag_seconds', 0)
      if (now % interval === 0 || outage?.[0] === now - 15) await writer.writeSamples(cluster, at(now), [sample])
      if (now % 10 === 0) await recorder.recordPresent(at(now))
    }
    return findIncidents({ reader, nowMs: at(until) }, cluster, { fromMs: at(0), toMs: at(until) }, 10)
  }
}

const time = (seconds: number) => new Date(at(seconds)).toISOString()

it('opens a critical incident at once, ends it after the recovery, and opens another for the next outage', async () => {
  const until = await recording('twice', [
    [100, 200],
    [400, 450],
  ])
  expect(await until(110)).toEqual([])
  expect(await until(120)).toMatchObject([
    {
      from: time(100),
      to: null,
      severity: 'critical',
      title: 'The API server cannot read from etcd',
      impact: { level: 'unavailable' },
      causes: [{ kind: 'storage-failure', confidence: 'confirmed' }],
    },
  ])
  expect(await until(230)).toMatchObject([{ to: time(195) }])
  expect(await until(420)).toMatchObject([{ from: time(400), to: null }, { to: time(195) }])
})

it.each([5, 60])('keeps one incident open through a long outage that is sampled every %i s', async (interval) => {
  const until = await recording(`long-${interval}`, [[100, 2_000]], interval)
  for (let seconds = 120; seconds < 2_000; seconds += 170)
    expect(await until(seconds), `${seconds} s`).toMatchObject([{ to: null, severity: 'critical' }])
  expect(await until(2_100)).toMatchObject([{ to: expect.any(String) }])
})
