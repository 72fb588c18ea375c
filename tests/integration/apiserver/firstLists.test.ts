// @module-tag gate

import { expect, it, onTestFinished } from 'vitest'
import type { ApiLimits } from '../../../lib/apiserver'
import { createApiRecording } from '../../support/apiserver/apiRecording'
import { type Interceptor, startApiserver } from '../../support/apiserver/fakeApiserver'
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

/** Records a cluster with these ConfigMaps. `answer` replaces the server for the pages of their list. */
async function recordConfigMaps(names: readonly string[], answer: Interceptor, limits: Partial<ApiLimits> = {}) {
  const model = smallCluster()
  for (const name of names)
    model.write(paths.configmaps, 'ADDED', { kind: 'ConfigMap', apiVersion: 'v1', metadata: { name, namespace: 'a' } })
  const server = await startApiserver(model)
  onTestFinished(server.stop)
  const isPage = ({ searchParams }: URL) => searchParams.has('continue') || searchParams.has('resourceVersionMatch')
  server.intercept(paths.configmaps, (request, response) => isPage(request.url) && answer(request, response))
  const recording = await createApiRecording(server.url, { limits })
  onTestFinished(recording.dispose)
  recording.start()
  await recording.recorded(model.head)
  const cluster = await recordedCluster(recording.reader, testClusterName)
  const rows = await allChanges(recording.reader, cluster, 1)
  return {
    recorded: rows.filter(({ resource }) => resource === 'configmaps').map(({ op, name }) => [op === 'delete', name]),
    lateLists: cluster.gaps.filter(({ kind }) => kind === 'first-list'),
  }
}

it('continues a list after a page that has no items', async () => {
  const found = await recordConfigMaps(['one', 'two'], ({ url }, response) => {
    const resourceVersion = url.searchParams.get('resourceVersion')
    if (resourceVersion === null) return false
    response.end(JSON.stringify({ metadata: { resourceVersion, continue: `${resourceVersion}:0` }, items: [] }))
    return true
  })
  expect(found).toEqual({ recorded: ['one', 'two'].map((name) => [false, name]), lateLists: [] })
})

it('asks for fewer objects if a page is cut off while it is being sent', async () => {
  const names = ['a', 'b', 'c', 'd', 'e']
  const cutOff: Interceptor = ({ url }, response) => {
    if (Number(url.searchParams.get('limit')) <= 2) return false
    response.writeHead(200).write('{"items":[')
    setTimeout(() => response.destroy(), 300)
    return true
  }
  const found = await recordConfigMaps(names, cutOff, { slowListMs: 100 })
  expect(found).toEqual({ recorded: names.map((name) => [false, name]), lateLists: [] })
})

it.each([
  ['keeps the lists of a long first read', 0, ['/registry/secrets/']],
  ['repeats a short first read', 600_000, []],
])('%s if the server fails', async (_, repeatFirstReadMs, lateLists) => {
  const model = smallCluster()
  const server = await startApiserver(model)
  onTestFinished(server.stop)
  server.intercept(paths.secrets, ({ url }, response) => {
    if (url.searchParams.get('limit') !== '40') return false
    server.intercept(paths.secrets, null)
    // The collector tries this many resources to read the head revision.
    server.refuse({ status: 502, times: 3 })
    response.writeHead(502).end()
    return true
  })
  const recording = await createApiRecording(server.url, { limits: { repeatFirstReadMs, firstLists: 1 } })
  onTestFinished(recording.dispose)
  recording.start()
  await until('the watch of Secrets', () => server.openWatches.includes(paths.secrets))
  await until('the last list to be stored', () => !recording.view.view()?.unreadable?.length)
  const { gaps } = await recordedCluster(recording.reader, testClusterName)
  expect(gaps.flatMap(({ keyPrefixes = [] }) => keyPrefixes)).toEqual(lateLists)
})
