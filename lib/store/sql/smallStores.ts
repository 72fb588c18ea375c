import type { Clock } from '@/lib/core/clock'
import type { AlertStore } from '../interfaces/alerts'
import type { AuditStore } from '../interfaces/audit'
import type { NotifyWriter } from '../interfaces/notify'
import { type OperatorParts, operatorParts } from './access/operatorParts'
import { createAlertWriter } from './alerts/alertWriter'
import { createNotifyWriter } from './alerts/notifyWriter'
import { createAuditWriter } from './audit/auditWriter'
import { databasePath, openForWriting } from './engine/openDatabase'
import { recreateOnFailover } from './engine/recreateOnFailover'
import { createLogWriter } from './logs/logWriter'

/** These stores open an existing, migrated database. Their transactions are short, so they do not delay the collector. */

type Options = { readonly databaseUrl: string; readonly clock: Clock }

async function open<Store extends object>(
  options: Options,
  create: (parts: OperatorParts) => Store,
  hasCaches = false,
) {
  const path = databasePath(options.databaseUrl)
  const db = openForWriting(path)
  const build = () => create(operatorParts(db, path, options.clock))
  return Object.assign(hasCaches ? recreateOnFailover(db, build) : build(), { close: async () => db.close() })
}

export const openAlertStore = (options: Options): Promise<AlertStore> => open(options, createAlertWriter)
export const openNotifyStore = (options: Options): Promise<NotifyWriter> => open(options, createNotifyWriter)
export const openAuditStore = (options: Options): Promise<AuditStore> =>
  open(options, (parts) => ({ ...createAuditWriter(parts), ...createLogWriter(parts) }), true)
