import { expect, it, onTestFinished } from 'vitest'
import { openWorkloadDatabase } from '../../support/history/workloadDatabase'
import { change, deployment } from './testObjects'

it('updates a kept list after a batch that does not advance the derivation', async () => {
  const record = await openWorkloadDatabase()
  onTestFinished(record.close)
  const { reader, writer, cluster, ownership } = record
  await record.append([change(1, 'deployments', deployment('web', { generation: 1, replicas: 2, ready: 2 }), 'web')])
  await record.derive()
  const withoutReady = () => reader.trackedAt(cluster, 1, 1n, 'workload', { that: 'haveNoneReady' })
  expect(await withoutReady()).toEqual([])

  const [{ keyId, step }] = await reader.trackedAt(cluster, 1, 1n, 'workload')
  const others = { tracked: [], insights: [], podSteps: [], rollouts: [], owned: [] }
  const cursor = { cluster, epoch: 1, ownership, through: 1n, chainSeq: 0, rules: 'test' }
  for (const ready of [0, 1, 0]) {
    await writer.writeDerived({ ...cursor, ...others, steps: [{ ...step, keyId, ready }] })
    for (const _ of [1, 2]) expect(await withoutReady()).toHaveLength(1 - ready)
  }
})
