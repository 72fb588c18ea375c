import { nearestName } from '../config/file/nearestName'
import type { Cluster } from '../contract'
import { AppError, badRequest } from '../core/errors'
import type { CommandSpec } from './command'
import type { Source } from './source/source'

export const clusterOption = {
  cluster: { short: 'c', value: 'NAME', help: 'cluster name (optional if there is only one)', completes: 'cluster' },
} as const satisfies CommandSpec['options']

/** Returns the named cluster, or the only cluster if no name is given. */
export async function chosenCluster(source: Source, named: string | undefined): Promise<Cluster> {
  const clusters = (await source.request('clusters', {})).items
  const names = clusters.map(({ name }) => name)
  const [only, another] = clusters
  if (only === undefined) throw new AppError('NOT_FOUND', 'No cluster has been recorded yet.')
  if (named === undefined) {
    if (another === undefined) return only
    throw badRequest('--cluster', `There are several clusters. Add --cluster with one of ${names.join(', ')}.`)
  }
  const chosen = clusters.find(({ name }) => name === named)
  if (chosen !== undefined) return chosen
  const suggestion = nearestName(named, names)
  const hint = suggestion === null ? `Known clusters: ${names.join(', ')}.` : `Did you mean "${suggestion}"?`
  throw new AppError('NOT_FOUND', `Cluster ${JSON.stringify(named.slice(0, 80))} was not found. ${hint}`, {
    subject: '--cluster',
  })
}
