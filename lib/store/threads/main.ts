import { openReader } from '../sql/reader'
import { openAuditStore } from '../sql/smallStores'
import { serveStores } from './serveStores'

/** The program of the main process's store threads. Only one of them loads the stores that need Prisma and zod. */
serveStores({
  reader: openReader,
  audit: openAuditStore,
  operator: async (options) => (await import('../metadata/operatorWriter')).openOperatorWriter(options),
  access: async (options) => (await import('../metadata/accessStore')).openAccessStore(options),
})
