// @module-tag etcd
// @module-tag kubernetes

import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest'
import { systemClock as clock } from '@/lib/core/clock'
import { upgradeDatabase } from '@/lib/store'
import { createApiRecording } from '../support/apiserver/apiRecording'
import { testClusterName } from '../support/collector/collectorHarness'
import { headRevision } from '../support/etcd/etcdOracle'
import { damage } from '../support/failingStore/damagedDatabase'
import { recordedCluster, recordedState } from '../support/history/readHistory'
import { type ControlPlane, startControlPlane } from '../support/kubernetes/controlPlane'
import { untilValue } from '../support/until'

let plane: ControlPlane
beforeAll(async () => {
  plane = await startControlPlane()
})
afterAll(() => plane.stop())

it.each(['kept', 'expired'])(
  'corrects the objects whose changes were lost, if the API server has %s the cursor',
  async (namespace) => {
    const recording = await createApiRecording('', { kubernetes: { kubeconfig: plane.kubeconfig, context: null } })
    onTestFinished(recording.dispose)
    const kubectl = (line: string) => plane.kubectl(['-n', namespace, ...line.split(' ')])
    const create = async (name: string) =>
      BigInt(await kubectl(`create configmap ${name} -o jsonpath={.metadata.resourceVersion}`))
    await kubectl(`create namespace ${namespace}`)
    await Promise.all(['edited', 'deleted', 'untouched'].map(create))
    recording.start()
    await untilValue(
      'the first read',
      () => recording.writer.cursor(recording.cluster),
      ({ revision }) => revision > 0n,
    )
    const before = await create('before')
    await kubectl('label configmap edited lost=yes')
    await kubectl('delete configmap deleted')
    await create('created')
    const after = await create('after')
    await recording.recorded(after)
    await recording.stop()

    damage(recording.databaseUrl, `DELETE FROM change WHERE revision > ${before} AND revision < ${after}`)
    await upgradeDatabase({ databaseUrl: recording.databaseUrl, clock })
    if (namespace === 'expired') {
      await Promise.all(['later1', 'later2', 'later3'].map(create))
      await plane.etcd.etcdctl('compact', String(await headRevision(plane.etcd)))
      await plane.restartApiserver()
    }
    recording.start()
    const isRead = ({ gaps }) => gaps.some(({ staleThrough }) => staleThrough < 2n ** 62n)
    await untilValue('the keys to be read', () => recordedCluster(recording.reader, testClusterName), isRead)
    const last = await create('last')
    await recording.recorded(last)

    const cluster = await recordedCluster(recording.reader, testClusterName)
    const recorded = [...(await recordedState(recording.reader, cluster, 1, last))].flatMap(([key, [, revision]]) => {
      const [, name] = Buffer.from(key, 'base64').toString().split(`/registry/configmaps/${namespace}/`)
      return name === undefined ? [] : `${name} ${revision}`
    })
    const { items } = JSON.parse(await kubectl('get configmaps -o json'))
    expect(recorded).toEqual(items.map(({ metadata }) => `${metadata.name} ${metadata.resourceVersion}`))
    expect([cluster.epochs.length, (await recording.reader.verify(cluster)).firstBad]).toEqual([1, null])
  },
)
