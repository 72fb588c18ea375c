import { openAuditStore } from '../sql/openStores'
import { openReader } from '../sql/reader'
import { serveStores } from './serveStores'

/** The entry point of the main process's database threads. Prisma and zod load lazily, as only one thread uses them. */
serveStores({
  reader: openReader,
  audit: openAuditStore,
  operator: async (options) => (await import('../metadata/operatorWriter')).openOperatorWriter(options),
  access: async (options) => (await import('../metadata/accessStore')).openAccessStore(options),
})
