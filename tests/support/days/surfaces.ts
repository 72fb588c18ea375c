import { limitedReader } from '@/lib/access/limitedReader'
import { downloads, handlers } from '@/lib/api/handlers'
import { endpoints } from '@/lib/contract'
import type { ReplayedDay } from './replayedDay'

export type Surfaces = Awaited<ReturnType<typeof readSurfaces>>

/**
 * Asks the API's handlers what a viewer sees now. `namespaces` limits the viewer. An incident's page is costly, so
 * `opensPage` can skip it.
 */
export async function readSurfaces(
  { reader, cluster, options }: ReplayedDay,
  { namespaces = null, opensPage = (_incident) => true } = {},
) {
  const nowMs = options.clock.nowMs()
  const caller = { role: 'viewer', clusters: null, namespaces } as const
  const scope = { reader: limitedReader(reader, caller), caller, nowMs, version: '' }
  const ask = async (name: string, query: object, params: object = { cluster: cluster.name }) => {
    const input = { ...endpoints[name].query.parse(query), ...params }
    return endpoints[name].response.parse(await (await handlers[name]())(scope, input))
  }
  const { items: incidents } = await ask('incidents', { about: 'kubernetes', from: '-24h' })
  const report = await downloads.reportOfAll(scope, endpoints.reportOfAll.query.parse({}))
  return {
    nowMs,
    incidents,
    pages: await Promise.all(
      incidents.filter(opensPage).map(({ id }) => ask('incident', {}, { cluster: cluster.name, id })),
    ),
    etcdIncidents: namespaces === null ? (await ask('incidents', { from: '-24h' })).items : [],
    workloads: (await ask('workloads', { limit: '500' })).items,
    overview: (await ask('triage', {})).items.filter(({ type }) => type === 'problem'),
    summary: (await ask('summary', { limit: '200' }, {})).items,
    markdown: (await Array.fromAsync(report.pieces)).join(''),
  }
}
