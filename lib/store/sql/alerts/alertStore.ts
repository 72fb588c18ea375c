import type { Clock } from '@/lib/core/clock'
import type { AlertStore } from '../../interfaces/alerts'
import { operatorParts } from '../access/operatorParts'
import { databasePath, openForWriting } from '../engine/openDatabase'
import { createAlertWriter } from './alertWriter'

/** Opens an existing, migrated database for evaluating rules. Short transactions avoid delaying the collector. */
export async function openAlertStore(options: { databaseUrl: string; clock: Clock }): Promise<AlertStore> {
  const path = databasePath(options.databaseUrl)
  const db = openForWriting(path)
  return {
    ...createAlertWriter(operatorParts(db, path, options.clock)),
    async close() {
      if (db.open) db.close()
    },
  }
}
