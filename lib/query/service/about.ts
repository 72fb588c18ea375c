import { canAccessCluster } from '../../access'
import type { ResponseOf } from '../../contract'
import { AppError } from '../../core/errors'
import { timeOf } from '../../core/time/instant'
import type { WriteScope } from '../common/writeScope'
import { policyOf } from '../record/policyOf'
import type { ServerContextInput } from './serverContext'

export async function configurationStatus(
  scope: WriteScope,
  { configuration, startedAtMs, settings }: ServerContextInput,
): Promise<ResponseOf<'configuration'>> {
  // A failed reload must be reported even if the database is down. Settings > Storage shows that failure.
  const undecidedRetention = await undecidedAmong(scope, settings.clusters).catch((error: unknown) => {
    if (error instanceof AppError) return []
    throw error
  })
  const status = configuration?.() ?? { file: null, loadedAt: timeOf(startedAtMs), error: null, needsRestart: [] }
  return { ...status, undecidedRetention }
}

async function undecidedAmong(scope: WriteScope, configured: readonly { name: string }[]) {
  const clusters = (await scope.reader.clusters()).filter((row) => configured.some(({ name }) => name === row.name))
  const found = await Promise.all(
    clusters.map(async (row) => ({ cluster: row.name, classes: (await policyOf(scope, row)).undecided })),
  )
  return found.filter(({ classes }) => classes.length > 0)
}

/** Describes this instance. The composition root has already removed credentials from `settings`. */
export async function about(
  scope: Pick<WriteScope, 'reader' | 'version' | 'caller'>,
  { startedAtMs, settings }: Pick<ServerContextInput, 'startedAtMs' | 'settings'>,
): Promise<ResponseOf<'about'>> {
  return {
    version: scope.version,
    node: process.version,
    startedAt: timeOf(startedAtMs),
    store: { engine: scope.reader.engine, location: settings.databaseUrl, ...(await scope.reader.usage()) },
    clusters: settings.clusters
      .filter(({ name }) => canAccessCluster(scope.caller, name))
      .map(({ name, endpoints }) => ({
        name,
        endpoints: [...endpoints],
        tls: endpoints.some((endpoint) => endpoint.startsWith('https:')),
      })),
  }
}
