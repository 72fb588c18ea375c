import { exactNumber } from '../../format/units'
import { command } from '../command'
import { runInterruptible } from '../runInterruptible'
import { reportBroken } from '../verifyCopy'

export const migrateStore = command(
  {
    name: 'migrate-store',
    summary: 'copy all data to another database and verify the copy',
    about:
      'The source and target can each be SQLite or PostgreSQL, and the source can be in use. Run the command ' +
      'again to resume an interrupted copy. Afterwards, start etcdscope with the new DATABASE_URL and it ' +
      'catches up from etcd. Use PGPASSWORD to keep the password out of the process list. Also copy the key ' +
      'files, which are needed to decrypt channel secrets and to compare Secret fingerprints.',
    options: {
      from: { value: 'URL', help: 'source database (default: DATABASE_URL)' },
      to: { value: 'URL', help: 'target database, which must be empty (required)' },
    },
    examples: [
      {
        line: 'etcdscope migrate-store --to postgresql://scope@db/scope',
        description: 'migrate from SQLite to PostgreSQL',
      },
      {
        line: 'etcdscope migrate-store --from file:/backup/etcdscope.db --to postgresql://scope@db/new',
        description: 'restore a backup into PostgreSQL',
      },
    ],
    exitCodes: { 1: 'the copy failed or does not match the source, or the source failed verification' },
  },
  ({ from, to }, { terminal, env, abort }) =>
    runInterruptible(abort, async () => {
      const { migrateDatabase } = await import('../migrateDatabase')
      const result = await migrateDatabase({ from, to, env, terminal, signal: abort.signal })
      for (const { name, changes, head } of result.clusters) {
        await terminal.write(`${name}: ${exactNumber(changes)} changes copied, head hash ${head}\n`)
      }
      if (result.keys.length > 0)
        terminal.note(`Copy ${result.keys.join(' and ')} to the data directory of the new installation.`)
      return reportBroken(terminal, result.broken)
    }),
)
