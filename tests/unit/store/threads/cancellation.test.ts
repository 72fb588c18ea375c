import { expect, it, onTestFinished } from 'vitest'
import { quotaForecast } from '@/lib/history/members/quota'
import { openServerStores } from '@/lib/store'
import { createRequestTurns } from '@/lib/store/threads/requestTurns'
import { change, testDatabase } from '../testDatabase'

it('completes a request even if another request that shares its cached read is cancelled', async () => {
  const { databaseUrl } = await testDatabase()
  const { reader, cancellable, close } = await openServerStores({ databaseUrl })
  onTestFinished(close)
  const row = await reader.cluster('prod')
  const forecast = () => quotaForecast(reader, row, 2 ** 31, 1_700_000_000_000)
  const [closed, open] = [new AbortController(), new AbortController()]
  const results = Promise.allSettled([closed, open].map(({ signal }) => cancellable(signal, null, forecast)))
  closed.abort()
  expect(await results).toMatchObject([
    { status: 'rejected', reason: { message: 'The client closed the request.' } },
    { status: 'fulfilled', value: { fullAt: null } },
  ])
})

it('completes a request even if another request that shares its cached read reaches its deadline', async () => {
  const { databaseUrl } = await testDatabase()
  const { reader, cancellable, close } = await openServerStores({ databaseUrl })
  onTestFinished(close)
  const { signal } = new AbortController()
  const readForever = async () => {
    while (true) await reader.cluster('prod')
  }
  const late = cancellable(signal, 1, readForever)
  const cached = [late]
  expect(
    await Promise.allSettled([late, cancellable(signal, null, () => cached.pop() ?? reader.cluster('prod'))]),
  ).toMatchObject([
    { status: 'rejected', reason: { message: expect.stringContaining('took more than') } },
    { status: 'fulfilled', value: { name: 'prod' } },
  ])
})

it('moves only a request that reads a large value, even if it ignores the cancelled read', async () => {
  const { databaseUrl, cluster, append } = await testDatabase()
  const [small, large] = [100_000, 200_000].map((bytes, at) =>
    change({ revision: BigInt(at + 1), value: Buffer.alloc(bytes) }),
  )
  await append([small, large])
  const { reader, cancellable, close } = await openServerStores({ databaseUrl })
  onTestFinished(close)
  const { signal } = new AbortController()
  const sizeOf = async ({ key }) => (await reader.valueAt(cluster, 1, key, 2n)).value.length
  const elsewhere = async () => 'elsewhere'
  expect(
    await Promise.all([
      cancellable(signal, null, () => sizeOf(small), elsewhere),
      cancellable(signal, null, () => sizeOf(large), elsewhere),
      cancellable(signal, null, () => sizeOf(large).catch(() => 'incomplete'), elsewhere),
      cancellable(signal, null, () => sizeOf(large)),
    ]),
  ).toEqual([100_000, 'elsewhere', 'elsewhere', 200_000])
})

it('lets the event loop run between the requests whose results arrive together', async () => {
  const turnOf = createRequestTurns()
  const order: string[] = []
  const [first, second] = [{}, {}]
  const step = async (request: object, name: string) => {
    await turnOf(request)
    order.push(name)
    if (name === 'first') setImmediate(() => order.push('probe'))
  }
  await Promise.all([step(first, 'first'), step(second, 'second'), step(first, 'first again'), step({}, 'third')])
  expect(order).toEqual(['first', 'first again', 'second', 'probe', 'third'])
})

it.each([
  [100, ['first', 'second', 'probe']],
  [100_000, ['first', 'probe', 'second']],
])(
  'lets the event loop run between the values of one request only if they are large (%i bytes)',
  async (bytes, expected) => {
    const turnOf = createRequestTurns()
    const order: string[] = []
    const request = {}
    const steps = ['first', 'second'].map((name) => turnOf(request, bytes).then(() => order.push(name)))
    await new Promise(setImmediate)
    order.push('probe')
    await Promise.all(steps)
    expect(order).toEqual(expected)
  },
)

it('continues a request in the first iteration that is not postponed', async () => {
  let isPostponed = true
  let hasContinued = false
  const turn = createRequestTurns(() => isPostponed)({}).then(() => {
    hasContinued = true
  })
  await new Promise(setImmediate)
  await new Promise(setImmediate)
  expect(hasContinued).toBe(false)
  isPostponed = false
  await turn
  expect(hasContinued).toBe(true)
})
