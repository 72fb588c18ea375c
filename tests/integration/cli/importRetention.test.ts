import { execFile } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import path from 'node:path'
import { promisify } from 'node:util'
import { expect, it } from 'vitest'
import { keepAll } from '@/lib/contract'
import { systemClock as clock } from '@/lib/core/clock'
import { dayMs } from '@/lib/core/time/lengths'
import { openOperatorWriter } from '@/lib/store'
import { temporaryFolder, testDatabase } from '../../unit/store/testDatabase'

async function run(env: Record<string, string>, ...args: string[]): Promise<string> {
  const command = [path.resolve('dist/etcdscope.js'), ...args]
  const { stdout, stderr } = await promisify(execFile)(process.execPath, command, { env, cwd: temporaryFolder() })
  return stdout + stderr
}

it('says until when the imported lines of a configured cluster are kept', async () => {
  const { databaseUrl, writer } = await testDatabase()
  await writer.ensureCluster('default', 'etcd', false)
  const file = path.join(temporaryFolder(), 'etcd.log')
  const line = {
    level: 'warn',
    ts: '2020-01-01T00:00:00.000Z',
    caller: 'wal/wal.go:805',
    msg: 'slow fdatasync',
    took: '2s',
  }
  writeFileSync(file, `${JSON.stringify(line)}\n`)
  // The endpoint only makes the cluster a configured one. An import does not connect to it.
  const env = { DATABASE_URL: databaseUrl, ETCDCTL_ENDPOINTS: 'http://etcd.invalid:2379' }
  const output = await run(env, 'import-log', file, '--cluster', 'default', '--member', 'm1')
  const [, until] = /keepLogs .* kept until (\S+)\./.exec(output)
  expect(Math.round((Date.parse(until) - Date.now()) / dayMs)).toBe(30)
})

it('warns of the retention of an archive only if it has a policy', async () => {
  const { databaseUrl, reader } = await testDatabase()
  const file = path.resolve('tests/fixtures/audit/snapshot.db.gz')
  const importFile = () => run({ DATABASE_URL: databaseUrl }, 'import-snapshot', file, '--cluster', 'archive')
  expect(await importFile()).not.toContain('retention')
  const operator = await openOperatorWriter({ databaseUrl, clock })
  await operator.setRetentionPolicy(await reader.cluster('archive'), { ...keepAll, eventsMs: 30 * dayMs }, Date.now())
  await operator.close()
  expect(await importFile()).toContain('removes events older than 30')
})
