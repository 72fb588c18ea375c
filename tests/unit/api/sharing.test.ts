import { expect, it, onTestFinished } from 'vitest'
import type { Caller } from '@/lib/access'
import { provideServerContext, serverContext, updateServerContext } from '@/lib/query/service/serverContext'
import { fakeOperator, noChannels, openToAll } from '../../support/fakes/fakeOperator'
import { change, testDatabase } from '../store/testDatabase'
import { callRoute } from './routes'

const viewer: Caller = { name: 'ada', via: 'session', role: 'viewer', clusters: null, namespaces: null }
const callers = {
  viewer,
  limited: { ...viewer, namespaces: ['shop'] },
  elsewhere: { ...viewer, clusters: ['other'] },
}

/** Holds each read until `release`, so that the requests before it are concurrent. */
async function serve() {
  const { reader, databaseUrl, append } = await testDatabase()
  const configMap = (revision: bigint, namespace: string) =>
    change({ revision, namespace, resource: 'configmaps', key: Buffer.from(`/registry/configmaps/${namespace}/web`) })
  await append([configMap(1n, 'shop'), configMap(2n, 'bank')])
  let release = () => {}
  const released = new Promise<void>((resolve) => {
    release = resolve
  })
  let announce = () => {}
  const counts = { reads: 0 }
  const onCommit = (listener) => {
    announce = listener
    return () => {}
  }
  onTestFinished(
    provideServerContext({
      access: { ...openToAll, callerOf: async (headers) => callers[headers.get('x-caller') ?? 'viewer'] },
      notify: noChannels,
      operator: fakeOperator(),
      reader: { ...reader, onCommit },
      cancellable(_signal, _deadlineMs, work) {
        counts.reads++
        return released.then(work)
      },
      version: '1',
      startedAtMs: 0,
      settings: { databaseUrl, clusters: [] },
    }),
  )
  // A handler is loaded on its first use, which would delay the first request.
  await import('@/lib/query/changes/groupedLists')
  const responses: Promise<Response>[] = []
  async function ask(caller = 'viewer') {
    responses.push(callRoute('changes', {}, { headers: { 'x-caller': caller } }))
    await expect.poll(() => joined()).toBe(responses.length)
  }
  let joins = 0
  const joined = () => joins
  const { answers } = serverContext()
  const answer = answers.answer.bind(answers)
  answers.answer = (...request) => {
    joins++
    return answer(...request)
  }
  async function namespaces() {
    release()
    const bodies = await Promise.all(responses.map(async (response) => (await response).json()))
    return bodies.map(({ items, status }) => items?.map(({ namespace }) => namespace).join() ?? status)
  }
  return { ask, namespaces, counts, announce: () => announce() }
}

it('shares an answer only between callers with equal permissions', async () => {
  const { ask, namespaces, counts } = await serve()
  for (const caller of ['viewer', 'limited', 'elsewhere', 'viewer', 'limited']) await ask(caller)
  expect(await namespaces()).toEqual(['bank,shop', 'shop', 404, 'bank,shop', 'shop'])
  expect(counts.reads).toBe(3)
})

it.each([
  ['a commit', ({ announce }) => announce()],
  ['a reload', () => updateServerContext(serverContext())],
  ['a request that writes', () => callRoute('createSilence', {}, { body: {} })],
])('ends the sharing at %s', async (_name, event) => {
  const server = await serve()
  await server.ask()
  await event(server)
  await server.ask()
  await server.namespaces()
  expect(server.counts.reads).toBe(2)
})
