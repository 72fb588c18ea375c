import type { Clock } from '@/lib/core/clock'
import type { NotifyWriter } from '../../interfaces/notify'
import { operatorParts } from '../access/operatorParts'
import { databasePath, openForWriting } from '../engine/openDatabase'
import { createNotifyWriter } from './notifyWriter'

/** Opens an existing, migrated database for sending notifications. */
export async function openNotifyStore(options: { databaseUrl: string; clock: Clock }): Promise<NotifyWriter> {
  const path = databasePath(options.databaseUrl)
  const db = openForWriting(path)
  return {
    ...createNotifyWriter(operatorParts(db, path, options.clock)),
    async close() {
      if (db.open) db.close()
    },
  }
}
