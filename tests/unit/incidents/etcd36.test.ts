// @module-tag replay

import path from 'node:path'
import { expect, it } from 'vitest'
import { faultFixtures } from '../../support/history/faultRecording'
import { faultRecordings } from '../../support/history/recordedFaults'
import { scoreFaults } from '../../support/history/scoreFaults'

// CI has no etcd 3.6, so these recordings are its only test of that version's metrics and log.
it('names the causes of faults that were recorded on etcd 3.6', async () => {
  const recordings = faultRecordings('', path.join(faultFixtures, 'etcd-3.6'))
  expect([...new Set(recordings.map(({ truth }) => truth.version))]).toEqual(['3.6.6'])
  const { withLogs, withoutLogs } = await scoreFaults(recordings)
  const report = `${withoutLogs.report}\n\n${withLogs.report}`
  expect(withLogs, report).toMatchObject({ rightShare: 1, paged: 0 })
  // Known limit: without its log, a member that restarts with an untrusted certificate is reported as stopped.
  expect(withoutLogs.report).not.toMatch(/^(missed|wrong): (?!untrusted-peer-certificate)/m)
  expect(withoutLogs.paged, report).toBe(0)
})

it('blames the member whose hash differs, even if the CORRUPT alarm names another', async () => {
  const [recording] = faultRecordings('corrupted-value', path.join(faultFixtures, 'etcd-3.6'))
  const member = ['m0', 'm1'].find((name) => !recording.truth.members.includes(name))
  const { labels } = recording.samples
    .flatMap((one) => one.samples)
    .find((one) => one.metric === 'up' && one.labels.member === member)
  const alarm = {
    metric: 'etcdscope_alarm',
    labels: { ...labels, type: 'CORRUPT' },
    kind: 'gauge',
    value: 1,
    spanMs: 0,
  }
  const samples = recording.samples.map(({ atMs, samples }) => ({
    atMs,
    samples: [
      ...samples.filter(({ metric }) => metric !== alarm.metric),
      ...(atMs > recording.truth.faultFromMs ? [alarm] : []),
    ],
  }))
  const { withoutLogs } = await scoreFaults([{ ...recording, samples }])
  expect(withoutLogs.rightShare, withoutLogs.report).toBe(1)
})
