import { beforeAll, expect, it } from 'vitest'
import { readClusterStatus } from '@/lib/cli/commands/status'
import { AppError } from '@/lib/core/errors'
import { provideServerContext } from '@/lib/query/service/serverContext'
import { fakeOperator, noChannels, openToAll } from '../../support/fakes/fakeOperator'
import { openTemporaryStore } from './recordedStore'
import { callRoute } from './routes'

/** While a Citus worker is down, its clusters are still listed, but every read of their history fails. */

const storageError = 'The worker is unavailable.'
const fail = () => Promise.reject(new AppError('UNREACHABLE', storageError))

beforeAll(async () => {
  const store = await openTemporaryStore()
  for (const name of ['kept', 'lost']) await store.writer.ensureCluster(name, 'etcd', false)
  const guarded = Object.entries(store.reader).map(([name, method]) => [
    name,
    (...args) => ((args[0]?.name ?? args[0]) === 'lost' ? fail() : method(...args)),
  ])
  const clusters = async () =>
    (await store.reader.clusters()).map((row) => (row.name === 'lost' ? { ...row, epochs: [], storageError } : row))
  const dispose = provideServerContext({
    access: openToAll,
    notify: noChannels,
    operator: fakeOperator(),
    reader: { ...Object.fromEntries(guarded), engine: store.reader.engine, clusters },
    version: '1',
    startedAtMs: 0,
    settings: { databaseUrl: 'file:x', clusters: [] },
  })
  return async () => {
    await dispose()
    await store.close()
  }
})

it.each(['clusters', 'overview', 'health', 'exposition'] as const)('includes both clusters in %s', async (route) => {
  const response = await callRoute(route)
  expect([response.status, await response.text()]).toEqual([200, expect.stringMatching(/"kept".*"lost"/s)])
})

it('reports the cause in the status command without further requests', async () => {
  const { items } = await (await callRoute('clusters')).json()
  const { cluster } = await readClusterStatus({ request: fail }, items[1])
  expect(cluster).toMatchObject({ name: 'lost', state: 'stopped', error: storageError })
})

it("reports the lost cluster's workloads as unknown in the overview, not as still loading", async () => {
  const { items } = await (await callRoute('overview')).json()
  expect(items[1]).toMatchObject({ cluster: 'lost', workloads: null, workloadHealth: null })
})
