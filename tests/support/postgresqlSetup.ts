import { systemClock } from '../../lib/core/clock'
import { openWriter } from '../../lib/store'
import { createDatabase, startPostgres } from './postgresServer'

/** For the tests of the store that run on both engines: `freshDatabase` then gives databases of this server. */
export default async function setup(): Promise<() => Promise<void>> {
  const given = process.env.POSTGRESQL_UNDER_TEST
  // No test here cuts the power, and each makes a database of hundreds of files.
  const server = given
    ? { url: given, dispose: async () => undefined }
    : await startPostgres('fsync=off', 'full_page_writes=off')
  // Copied for each test, which is quicker than to make its tables each time.
  const empty = await createDatabase(server.url)
  await (await openWriter({ databaseUrl: empty, clock: systemClock })).close()
  process.env.ETCDSCOPE_TEST_POSTGRESQL = server.url
  process.env.ETCDSCOPE_TEST_TEMPLATE = new URL(empty).pathname.slice(1)
  return server.dispose
}
