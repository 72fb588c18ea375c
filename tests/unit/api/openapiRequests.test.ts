// @module-tag slow

import { afterAll, beforeAll, expect, it, onTestFinished, vi } from 'vitest'
import { createAccess } from '@/lib/access/access'
import { builtInRules } from '@/lib/alerts/builtin'
import { type EndpointName, endpoints } from '@/lib/contract'
import { systemClock } from '@/lib/core/clock'
import { provideServerContext } from '@/lib/query/service/serverContext'
import { openAccessStore, openOperatorWriter } from '@/lib/store'
import { accessSettings, noChannels } from '../../support/fakes/fakeOperator'
import { createRequestMaker, type GeneratedRequest } from '../../support/generators/openapiRequests'
import { seededRandom } from '../../support/generators/seededRandom'
import { openWorkloadDatabase, recordedChanges, type WorkloadDatabase } from '../../support/history/workloadDatabase'
import { callRoute } from './routes'

/** To change the count and seed: `FUZZ_REQUESTS=10000 FUZZ_SEED=7 npx vitest run --project unit openapiRequests` */
const requests = Number(process.env.FUZZ_REQUESTS ?? 1_000)
const seed = Number(process.env.FUZZ_SEED ?? 1)
/** After those requests, this many more are generated. They are sent only to operations that have not yet succeeded. */
const extraDraws = 8_000
/** Only a runaway request uses this much CPU time. One that hangs fails the test by its timeout. */
const maxCpuMs = 20_000

let record: WorkloadDatabase
let known: Record<string, unknown[]>
const cleanups: (() => Promise<void> | void)[] = []

let createSpareCluster = async (): Promise<unknown> => null

beforeAll(async () => {
  record = await openWorkloadDatabase()
  const changes = recordedChanges().slice(0, 3_000)
  await record.append(changes)
  await record.derive()
  const { databaseUrl, reader } = record
  createSpareCluster = () => record.writer.ensureCluster('spare', 'etcd', false)
  const operator = await openOperatorWriter({ databaseUrl, clock: systemClock })
  const store = await openAccessStore({ databaseUrl })
  const access = createAccess({ store, operator, clock: systemClock, settings: accessSettings(), log: () => {} })
  const dispose = provideServerContext({
    access,
    notify: noChannels,
    operator,
    reader,
    version: '1',
    startedAtMs: 0,
    settings: { databaseUrl, clusters: [{ name: 'prod', endpoints: [] }] },
  })
  cleanups.push(dispose, store.close, operator.close, record.close)
  const some = changes.filter((_change, index) => index % 100 === 0)
  const times = some.map(({ atMs }) => new Date(atMs).toISOString())
  const deployments = changes.filter(({ resource }) => resource === 'deployments')
  known = {
    cluster: ['prod'],
    clusters: ['prod'],
    confirm: ['spare'],
    epoch: [1],
    key: some.map(({ key }) => Buffer.from(key).toString()),
    prefix: ['', '/registry/', '/registry/pods/', '/registry/deployments/shop/'],
    delimiter: ['/'],
    namespace: [deployments[0]?.namespace],
    namespaces: ['shop', 'data'],
    kind: ['Deployment'],
    name: [deployments[0]?.name],
    resource: ['pods', 'deployments', 'secrets'],
    from: [...times, '-24h'],
    to: [...times, 'now'],
    at: [...times, 'now'],
    step: ['1m', '5 min'],
    rule: builtInRules.slice(0, 3).map(({ name }) => name),
    measure: builtInRules.map(({ measure }) => measure),
    thresholds: builtInRules.map(({ thresholds }) => thresholds),
    metric: ['etcd_mvcc_db_total_size_in_bytes'],
    url: ['https://hooks.example/x'],
    endsAt: ['1h'],
    by: ['member', 'namespace'],
    'alert-rules.id': builtInRules.slice(0, 3).map(({ name }) => name),
    cursor: [],
  }
})
afterAll(async () => {
  for (const step of cleanups) await step()
})

/** Remembers the IDs and cursors in a response, so that later requests can refer to existing items. */
function learn({ collection }: GeneratedRequest, text: string): void {
  const result: unknown = JSON.parse(text)
  if (typeof result !== 'object' || result === null) return
  if ('nextCursor' in result && result.nextCursor !== null) known.cursor?.push(result.nextCursor)
  const created = 'user' in result && typeof result.user === 'object' && result.user !== null ? result.user : result
  if ('id' in created) known[`${collection}.id`] = [created.id, ...(known[`${collection}.id`] ?? [])].slice(0, 3)
}

async function send(request: GeneratedRequest) {
  const { operation, method, params, query, body } = request
  // The configured cluster cannot be archived or deleted, so those requests go to a spare cluster.
  const usesSpare = ['archiveCluster', 'deleteCluster'].includes(operation) && params.cluster === 'prod'
  if (usesSpare) await createSpareCluster()
  const response = await callRoute(operation as EndpointName, query, {
    method: method as 'GET',
    ...(params.cluster !== undefined && { cluster: params.cluster }),
    // `testChannel` gets an unknown ID, because it would send a real notification to an existing channel.
    params: operation === 'testChannel' ? { id: 'none' } : { ...params, ...(usesSpare && { cluster: 'spare' }) },
    ...(body !== undefined && { body }),
  })
  const type = response.headers.get('content-type')
  if (operation === 'stream') await response.body?.cancel()
  const text = operation === 'stream' ? '' : await response.text()
  if (response.status === 200 && type === 'application/json') learn(request, text)
  // Later requests need the cluster under its known name.
  if (response.status === 200 && operation === 'renameCluster')
    await callRoute('renameCluster', {}, { cluster: JSON.parse(text).name, body: { name: 'prod' } })
  return { status: response.status, type, text: text.slice(0, 300) }
}

it(`responds to ${requests} generated requests in time and without an internal error (seed ${seed})`, async () => {
  const logged = vi.spyOn(console, 'error').mockImplementation(() => {})
  onTestFinished(() => logged.mockRestore())
  const maker = createRequestMaker(seededRandom(seed), known)
  const failures: unknown[] = []
  const succeeded = new Set<string>()
  let passwords = 0
  for (let i = 0; i < requests + extraDraws; i++) {
    const request = i < requests ? maker.next() : maker.next(0.1)
    if (i >= requests && succeeded.has(request.operation)) continue
    // Password hashing deliberately takes about 100 ms, so limit the sign-ins.
    if (request.operation === 'signIn' && ++passwords > 3) continue
    const start = process.cpuUsage()
    const result = await send(request).catch((error: unknown) => ({ status: 500, type: null, text: String(error) }))
    const cpuMs = process.cpuUsage(start).user / 1_000
    if (result.status === 200) succeeded.add(request.operation)
    const isWellFormed = result.status < 400 || result.type === 'application/problem+json'
    if (result.status === 500 || !isWellFormed || cpuMs > maxCpuMs) {
      failures.push({ ...request, ...result, cpuMs, logged: String(logged.mock.calls.at(-1)).slice(0, 600) })
    }
  }
  expect(failures).toEqual([])
  // Confirms that the requests get past validation and reach the handlers.
  expect(succeeded.size).toBeGreaterThan(Object.keys(endpoints).length * 0.8)
}, 600_000)
