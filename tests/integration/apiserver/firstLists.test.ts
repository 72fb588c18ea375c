// @module-tag gate

import { expect, it, onTestFinished } from 'vitest'
import { createApiRecording } from '../../support/apiserver/apiRecording'
import { startApiserver } from '../../support/apiserver/fakeApiserver'
import { databases, paths, smallCluster } from '../../support/apiserver/smallCluster'
import { testClusterName } from '../../support/collector/collectorHarness'
import { allChanges, recordedCluster } from '../../support/history/readHistory'
import { until } from '../../support/until'

it('lists four resources at a time with workloads first, and none that is in another etcd', async () => {
  const model = smallCluster()
  const deployments = '/apis/apps/v1/deployments'
  model.serve({ path: deployments, kind: 'Deployment', namespaced: true })
  model.serve({ ...databases, ownRevision: 9_000n })
  model.write(paths.configmaps, 'ADDED', {
    kind: 'ConfigMap',
    apiVersion: 'v1',
    metadata: { name: 'map', namespace: 'shop' },
  })
  const server = await startApiserver(model)
  onTestFinished(server.stop)
  let release = () => {}
  const lists = () => server.requests.filter((url) => url.includes('limit=40')).map((url) => url.split('?')[0])
  server.intercept(deployments, ({ url }, response) => {
    if (url.searchParams.get('limit') !== '40') return false
    const metadata = { resourceVersion: url.searchParams.get('resourceVersion') }
    release = () => response.end(JSON.stringify({ metadata, items: [] }))
    return true
  })
  const recording = await createApiRecording(server.url, { limits: { patienceMs: 600_000 } })
  onTestFinished(recording.dispose)
  recording.start()

  await until('the lists that follow the held one', () => lists().length >= 4)
  expect(lists()).toHaveLength(4)
  expect(lists()).toContain(deployments)
  release()
  await recording.recorded(model.head)
  expect(lists().toSorted()).toEqual([...model.kinds.keys()].filter((path) => path !== databases.path).sort())
  const rows = await allChanges(recording.reader, await recordedCluster(recording.reader, testClusterName), 1)
  expect(rows).toHaveLength(3)
})

it('lists a resource again at its turn if the server failed while the list was ahead', async () => {
  const model = smallCluster()
  const deployments = '/apis/apps/v1/deployments'
  model.serve({ path: deployments, kind: 'Deployment', namespaced: true })
  const server = await startApiserver(model)
  onTestFinished(server.stop)
  let release = () => {}
  let isDown = true
  const refused = new Set<string>()
  const isList = (url: URL) => url.searchParams.get('limit') === '40'
  for (const path of model.kinds.keys())
    server.intercept(path, ({ url }, response) => {
      if (!isList(url) || !isDown) return false
      const metadata = { resourceVersion: url.searchParams.get('resourceVersion') }
      if (path === deployments) release = () => response.end(JSON.stringify({ metadata, items: [] }))
      else {
        refused.add(path)
        response.writeHead(502).end()
      }
      return true
    })
  const recording = await createApiRecording(server.url, { limits: { patienceMs: 600_000 } })
  onTestFinished(recording.dispose)
  recording.start()

  await until('the refused lists', () => refused.size === 3)
  // The collector has received the refusals once a later request has been answered.
  await fetch(`${server.url}/version`)
  const earlierCount = server.requests.length
  isDown = false
  release()
  await recording.recorded(model.head)
  // The watch session begins with another discovery.
  const later = server.requests.slice(earlierCount)
  const ofFirstRead = later.includes('/apis') ? later.slice(0, later.indexOf('/apis')) : later
  const listed = ofFirstRead.filter((url) => url.includes('limit=40')).map((url) => url.split('?')[0])
  expect(listed).toEqual(expect.arrayContaining([...refused]))
})
