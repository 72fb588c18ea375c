import type { Clock } from '@/lib/core/clock'
import type { AuditStore } from '../../interfaces/audit'
import { operatorParts } from '../access/operatorParts'
import { databasePath, openForWriting } from '../engine/openDatabase'
import { recreateOnFailover } from '../engine/recreateOnFailover'
import { createAuditWriter } from './auditWriter'

/** Opens an existing, migrated database for audit events. Transactions stay short so as not to delay the collector. */
export async function openAuditStore(options: { databaseUrl: string; clock: Clock }): Promise<AuditStore> {
  const path = databasePath(options.databaseUrl)
  const db = openForWriting(path)
  const writer = recreateOnFailover(db, () => createAuditWriter(operatorParts(db, path, options.clock)))
  return Object.assign(writer, {
    async close() {
      if (db.open) db.close()
    },
  })
}
