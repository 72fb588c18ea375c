import { defineConfig } from 'prisma/config'

/**
 * Only the Prisma CLI reads this file, for `prisma generate` and `prisma migrate status`. etcdscope applies its own
 * migrations at startup. Generating the client needs no database.
 */
export default defineConfig({
  schema: 'prisma/sqlite/schema.prisma',
  migrations: { path: 'prisma/sqlite/migrations' },
  datasource: { url: process.env.DATABASE_URL ?? 'file:./data/etcdscope.db' },
})
