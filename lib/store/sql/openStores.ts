import type { Clock } from '@/lib/core/clock'
import type { AlertStore } from '../interfaces/alerts'
import type { AuditStore } from '../interfaces/audit'
import type { BlockStore } from '../interfaces/blocks'
import type { IncidentStore } from '../interfaces/incidents'
import type { NotifyWriter } from '../interfaces/notify'
import { type OperatorParts, operatorParts } from './access/operatorParts'
import { createAlertWriter } from './alerts/alertWriter'
import { createNotifyWriter } from './alerts/notifyWriter'
import { createAuditWriter } from './audit/auditWriter'
import { createBlockWriter } from './changes/blocks/blockWriter'
import { perCluster } from './citus/perCluster'
import type { Database } from './engine/database'
import { databasePath, openForWriting, storeError } from './engine/openDatabase'
import { createBackupCheckWriter } from './incidents/backupCheckWriter'
import { createIncidentWriter } from './incidents/incidentWriter'
import { createProblemWriter } from './incidents/problemWriter'
import { createLogWriter } from './logs/logWriter'

/** These stores open an existing, migrated database. Their transactions are short, so they do not delay the collector. */

type Options = { readonly databaseUrl: string; readonly clock: Clock }

async function open<Store extends object>(
  options: Options,
  create: (parts: OperatorParts) => Store,
  usesClusterTables = false,
) {
  const path = databasePath(options.databaseUrl)
  const db = openForWriting(path)
  const build = (own: Database) => create(operatorParts(own, path, options.clock))
  try {
    return Object.assign(usesClusterTables ? perCluster(db, build) : build(db), { close: async () => db.close() })
  } catch (error) {
    db.close()
    throw storeError(path, error)
  }
}

export const openAlertStore = (options: Options): Promise<AlertStore> => open(options, createAlertWriter)
export const openNotifyStore = (options: Options): Promise<NotifyWriter> => open(options, createNotifyWriter)
export const openAuditStore = (options: Options): Promise<AuditStore> =>
  open(
    options,
    (parts) => ({ ...createAuditWriter(parts), ...createLogWriter(parts), ...createBackupCheckWriter(parts) }),
    true,
  )
export const openBlockStore = (options: Options): Promise<BlockStore> => open(options, createBlockWriter, true)
export const openIncidentStore = (options: Options): Promise<IncidentStore> =>
  open(options, (parts) => ({ ...createIncidentWriter(parts), ...createProblemWriter(parts) }), true)
