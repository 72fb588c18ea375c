import type { Clock } from '../../core/clock'
import type { AccessStore } from '../access'
import type { AuditStore } from '../audit'
import type { OperatorWriter } from '../operator'
import { openAccessStore } from '../sql/access/accessStore'
import { openOperatorWriter } from '../sql/access/operatorWriter'
import { openAuditStore } from '../sql/audit/auditStore'
import { isPostgres } from '../sql/engine/postgresql/openPostgres'
import { openReader } from '../sql/reader'
import type { RecordReader } from '../store'
import { monitorDatabase } from './databaseMonitor'
import type { StoreName } from './messages'
import { StoreThread } from './storeThread'
import { ThreadPool, unavailable } from './threadPool'

/** The stores of the main process. On PostgreSQL they run in threads (ADR 0025). */
export interface ServerStores {
  readonly reader: RecordReader
  /** Only a process that serves the API opens these. */
  openForWeb(): Promise<{ operator: OperatorWriter; audit: AuditStore; access: AccessStore }>
  close(): Promise<void>
}

const maxThreads: Readonly<Record<StoreName, number>> = { reader: 8, access: 2, operator: 1, audit: 1 }

export async function openServerStores(options: { databaseUrl: string; clock: Clock }): Promise<ServerStores> {
  const opened: { close(): Promise<void> }[] = []
  const kept = <Store extends (typeof opened)[number]>(store: Store) => {
    opened.push(store)
    return store
  }
  const close = async () => void (await Promise.all(opened.splice(0).map((store) => store.close())))
  try {
    if (isPostgres(options.databaseUrl)) return { ...(await inThreads(options.databaseUrl, kept)), close }
    const openForWeb = async () => ({
      operator: kept(await openOperatorWriter(options)),
      audit: kept(await openAuditStore(options)),
      access: kept(await openAccessStore(options)),
    })
    return { reader: kept(await openReader(options)), openForWeb, close }
  } catch (error) {
    await close()
    throw error
  }
}

async function inThreads(
  databaseUrl: string,
  kept: <Store extends { close(): Promise<void> }>(store: Store) => Store,
): Promise<Omit<ServerStores, 'close'>> {
  const pools: ThreadPool[] = []
  const hung = () => unavailable('The database is not responding.')
  const monitor = kept(
    monitorDatabase(new StoreThread({ name: 'reader', databaseUrl }), () => {
      for (const pool of pools) pool.rejectAll(hung())
    }),
  )

  /** Returns a function that builds the store's proxy, for an actor if the store has one. */
  async function open<Store>(name: StoreName) {
    const pool = kept(new ThreadPool(() => new StoreThread({ name, databaseUrl }), maxThreads[name]))
    pools.push(pool)
    const methods = (await pool.call(null)) as string[]
    const proxy =
      (method: string, actor?: string | null) =>
      async (...args: unknown[]) => {
        if (monitor.isHung()) throw hung()
        return pool.call(method, args, actor)
      }
    return (actor?: string | null) =>
      ({
        ...Object.fromEntries(methods.map((method) => [method, proxy(method, actor)])),
        close: () => pool.close(),
      }) as Store
  }

  const { version, nextCommit } = monitor
  return {
    reader: { ...(await open<RecordReader>('reader'))(), engine: 'postgresql', version, nextCommit },
    async openForWeb() {
      const [operator, audit, access] = await Promise.all([
        open<OperatorWriter>('operator'),
        open<AuditStore>('audit'),
        open<AccessStore>('access'),
      ])
      const operatorAs = (actor?: string | null): OperatorWriter => ({ ...operator(actor), as: operatorAs })
      return { operator: operatorAs(), audit: audit(), access: access() }
    },
  }
}
