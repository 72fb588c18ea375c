import { dirname } from 'node:path'
import { displayDatabaseUrl, resolveDatabaseUrl } from '../config/server/databaseUrl'
import { AppError, badRequest } from '../core/errors'
import { openReader, type StoreReader } from '../store'
import { copyInChildProcess, keyFilesIn } from './backup'
import type { Terminal } from './terminal/terminal'
import { verifyCopy } from './verifyCopy'

interface MigrationResult {
  readonly clusters: readonly { readonly name: string; readonly changes: number; readonly head: string }[]
  /** The clusters whose history fails verification in the source. They are copied as they are. */
  readonly broken: readonly string[]
  /** The key files that the user must copy too. */
  readonly keys: readonly string[]
}

/** Copies a database into an empty one, and verifies that every cluster has the same hash chain in both. */
export async function migrateDatabase(options: {
  readonly from: string | undefined
  readonly to: string | undefined
  readonly env: NodeJS.ProcessEnv
  readonly terminal: Terminal
  readonly signal: AbortSignal
}): Promise<MigrationResult> {
  const { env, terminal, signal } = options
  const { readSettings } = await import('../runtime/readSettings')
  const { requireExistingDatabase } = await import('./source/requireExistingDatabase')
  const { settings } = readSettings(env)
  const directories = { cwd: process.cwd(), dataDir: settings.dataDir }
  if (options.to === undefined) throw badRequest('to', '--to is required. Set it to the target database.')
  const from = options.from === undefined ? settings : resolveDatabaseUrl('--from', options.from, directories)
  const to = resolveDatabaseUrl('--to', options.to, directories)
  requireExistingDatabase(from.databaseUrl)
  if (from.databaseUrl === to.databaseUrl) {
    throw badRequest('to', `${displayDatabaseUrl(to.databaseUrl)} is both the source and the target database.`)
  }
  try {
    terminal.progress(`Copying to ${displayDatabaseUrl(to.databaseUrl)} …`)
    await copyInChildProcess(from.databaseUrl, to.databaseUrl, { terminal, signal })
    terminal.progress('Verifying both databases …')
    const compared = await compareDatabases(from.databaseUrl, to.databaseUrl, signal)
    const keys = dirname(to.databaseUrl) === dirname(from.databaseUrl) ? [] : keyFilesIn(from.dataDir)
    return { ...compared, keys }
  } finally {
    terminal.progress(null)
  }
}

async function compareDatabases(from: string, to: string, signal: AbortSignal): Promise<Omit<MigrationResult, 'keys'>> {
  const [source, target] = [await openReader({ databaseUrl: from }), await openReader({ databaseUrl: to })]
  try {
    const clusters: MigrationResult['clusters'][number][] = []
    const broken: string[] = []
    for (const { name } of await target.clusters()) {
      const { checkedChanges, chain, fault } = await verifyCluster(target, name, signal)
      // The source may have grown since the copy, so its hash chain only has to contain the copy's newest hash.
      const sourceResult = await verifyCluster(source, name, signal, chain.head)
      if (sourceResult.fault !== null) broken.push(name)
      else if (fault !== null || sourceResult.chain.holdsKnownHead !== true) {
        throw new AppError(
          'INTERNAL',
          `${name} is not the same in both databases: ${fault ?? 'the hash chains differ'}.`,
        )
      }
      clusters.push({ name, changes: checkedChanges, head: chain.head })
    }
    return { clusters, broken }
  } finally {
    await source.close()
    await target.close()
  }
}

async function verifyCluster(reader: StoreReader, name: string, signal: AbortSignal, head?: string) {
  const cluster = await reader.cluster(name)
  if (cluster === null) throw new AppError('NOT_FOUND', `${name} exists in only one of the databases.`)
  return verifyCopy(reader, cluster, signal, head)
}
