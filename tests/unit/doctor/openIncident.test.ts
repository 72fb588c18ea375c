// @module-tag slow

import { afterAll, expect, it } from 'vitest'
import { doctor } from '@/lib/query/doctor/doctor'
import { liveStatus } from '../../support/history/liveStatus'
import { checksOf } from '../../support/product/runDoctor'
import { at, openIncidentDatabase } from '../incidents/modelCluster'

const db = await openIncidentDatabase()
afterAll(db.close)

/** The disk of m1 is slow from second 100. A survey finds that every member responds and has a leader. */
async function healthAt(seconds: number, repairedAt: number) {
  const cluster = await db.addModel(
    (signal, member, now) => (signal === 'fsync' && member === 'm1' && now > 100 && now < repairedAt ? 0.4 : undefined),
    { to: seconds },
  )
  await db.writer.writeStatusDocument(cluster, liveStatus(at(seconds)))
  const members = ['m0', 'm1', 'm2'].map((name) => ({ id: name, name, clientUrls: [], peerUrls: [], isHealthy: true }))
  const facts = {
    nowMs: at(seconds),
    origin: 'etcd',
    members,
    problems: [],
    notes: [],
    isComplete: true,
    areAlarmsDenied: false,
  }
  const scope = { reader: db.reader, nowMs: at(seconds), version: 'test', etcd: { survey: async () => facts } }
  await db.analyze(scope, cluster.name)
  return checksOf(await doctor(scope, { cluster: cluster.name })).health
}

it('does not pass the health of the members during an open incident', async () => {
  expect(await healthAt(200, 999)).toMatchObject({
    status: 'warning',
    details: [expect.stringMatching(/is open\. .*slow disk on m1/i)],
    fix: [{ text: expect.stringContaining('m1') }],
  })
})

it('passes it once the incident has ended', async () => {
  expect(await healthAt(400, 200)).toMatchObject({ status: 'passed' })
})
