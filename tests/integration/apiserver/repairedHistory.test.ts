import { expect, it, onTestFinished } from 'vitest'
import { systemClock as clock } from '@/lib/core/clock'
import { maxInt64 } from '@/lib/core/int64'
import { upgradeDatabase } from '@/lib/store'
import { createApiRecording } from '../../support/apiserver/apiRecording'
import { startApiserver } from '../../support/apiserver/fakeApiserver'
import { paths, pod, smallCluster } from '../../support/apiserver/smallCluster'
import { testClusterName } from '../../support/collector/collectorHarness'
import { damage } from '../../support/failingStore/damagedDatabase'
import { recordedCluster } from '../../support/history/readHistory'
import { until } from '../../support/until'

/** tests/systems/repairedHistory.test.ts has a real API server, which cannot be made to fail one list. */

it('does not take a failed list for a read of the keys, and records meanwhile', async () => {
  const model = smallCluster()
  const server = await startApiserver(model)
  onTestFinished(() => server.stop())
  const recording = await createApiRecording(server.url)
  onTestFinished(() => recording.dispose())
  async function write(type, object) {
    model.write(paths.pods, type, object)
    server.publishThrough(model.head)
    await recording.recorded(model.head)
    return model.head
  }
  const staleThrough = async () => (await recordedCluster(recording.reader, testClusterName)).gaps.at(-1).staleThrough
  recording.start()
  await until('the watches to be open', () => server.openWatches.includes(paths.pods))
  const lost = await write('MODIFIED', pod('old', { nodeName: 'a' }))
  await write('ADDED', pod('later'))
  await recording.stop()
  damage(recording.databaseUrl, `DELETE FROM change WHERE revision = ${lost}`)
  await upgradeDatabase({ databaseUrl: recording.databaseUrl, clock })

  server.intercept(paths.pods, ({ watch, url }, response) => {
    return !watch && url.searchParams.get('limit') !== '1' && response.writeHead(500).end() !== null
  })
  recording.start()
  await until('the failure', () => recording.log.length > 0)
  await write('ADDED', pod('meanwhile'))
  expect(await staleThrough()).toBe(maxInt64)

  await recording.stop()
  server.intercept(paths.pods, null)
  recording.start()
  await expect.poll(staleThrough).toBe(model.head)
  const version = await recording.reader.valueAt(
    recording.cluster,
    1,
    Buffer.from('/registry/pods/shop/old'),
    model.head,
  )
  expect(version.revision).toBe(lost)
})
