import type { AlertStore } from '../interfaces/alerts'
import type { NotifyWriter } from '../interfaces/notify'
import { monitorDatabase } from './databaseMonitor'
import { remoteReader, remoteStore, withThreads } from './remoteStore'
import { StoreThread } from './storeThread'

/** The stores of the alert process. They share one thread, so a slow database does not interrupt a notification. */
export function openAlertStores(databaseUrl: string) {
  const thread = new StoreThread(databaseUrl)
  const monitor = monitorDatabase(thread)
  return withThreads([monitor], async () => ({
    reader: await remoteReader(databaseUrl, thread, monitor),
    alerts: (await remoteStore<AlertStore>(databaseUrl, 'alerts', thread))(),
    outbox: (await remoteStore<NotifyWriter>(databaseUrl, 'notify', thread))(),
  }))
}
