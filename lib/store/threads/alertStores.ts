import type { MessagePort } from 'node:worker_threads'
import type { Clock } from '../../core/clock'
import { metadataReads } from '../metadata/metadataReader'
import { openAlertStore, openBlockStore, openIncidentStore, openNotifyStore } from '../sql/openStores'
import { openReader } from '../sql/reader'
import type { StoreReader } from '../store'
import { StoreThread } from './storeThread'

/**
 * Opens the stores of the alert thread. They run in that thread, so that alert rules never queue behind UI requests.
 * Prisma queries go through `port` to another thread, because a second Prisma client would take 50 MiB.
 */
export async function openAlertStores(options: { databaseUrl: string; clock: Clock }, port: MessagePort) {
  const prisma = new StoreThread(options.databaseUrl, port)
  const local = await openReader(options)
  const remote = metadataReads.map((method) => [
    method,
    (...args: unknown[]) => prisma.call({ store: 'reader', method }, args),
  ])
  const reader: StoreReader = Object.assign(local, Object.fromEntries(remote))
  const [alerts, outbox] = [await openAlertStore(options), await openNotifyStore(options)]
  const stores = {
    reader,
    alerts,
    outbox,
    incidents: await openIncidentStore(options),
    blocks: await openBlockStore(options),
  }
  return { ...stores, close: () => Promise.all(Object.values(stores).map((store) => store.close())) }
}
