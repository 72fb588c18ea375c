import { QueryClient } from '@tanstack/react-query'
import { afterEach, expect, it, vi } from 'vitest'
import { startQueriesOfPage } from '@/app/_screens/startQueries'

const cluster = {
  name: 'prod',
  source: 'etcd',
  state: 'live',
  firstTime: '2020-01-01T00:00:00Z',
  quorum: { voters: 3 },
  contents: { kubernetes: true },
  coverage: [{}],
  epochs: [{ startedAt: '2020-01-01T00:00:00Z' }],
}
const viewer = { name: 'ada', role: 'viewer', clusters: null, namespaces: null }

afterEach(() => vi.unstubAllGlobals())

/** Returns the last part of the path of each request about a cluster. Without a user, the server answers 401. */
async function requestsOf(pathname: string, user: object | null) {
  const paths: string[] = []
  vi.stubGlobal('window', { location: { pathname, search: '' } })
  vi.stubGlobal('fetch', async (url: string) => {
    paths.push(...(/\/clusters\/\w+\/([\w-]+)/.exec(url)?.slice(1) ?? []))
    return Response.json({ items: [cluster], user }, { status: user === null ? 401 : 200 })
  })
  await startQueriesOfPage(new QueryClient())
  return paths.sort().join(' ')
}

it.each(['/', '/c/prod/overview'])('starts the queries of the overview at %s', async (pathname) => {
  expect(await requestsOf(pathname, viewer)).toBe(
    'activity leader-changes member-states members series triage workload-lanes workloads',
  )
})

it('sends only what a viewer of some namespaces may read', async () => {
  expect(await requestsOf('/c/prod/overview', { ...viewer, namespaces: ['shop'] })).toBe(
    'triage workload-lanes workloads',
  )
})

it('sends nothing without a session, or for a cluster that the user is not shown', async () => {
  expect([await requestsOf('/c/prod/overview', null), await requestsOf('/c/other/overview', viewer)]).toEqual(['', ''])
})
