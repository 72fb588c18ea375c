import { expect, it, onTestFinished } from 'vitest'
import { hashOfSecret } from '@/lib/access/secret'
import { systemClock } from '@/lib/core/clock'
import { openOperatorWriter } from '@/lib/store'
import { unpackDatabase } from '../../support/history/releasedDatabase'
import { runCli } from '../../support/product/runCli'
import { temporaryFolder } from '../store/testDatabase'

it('admin-link prints a single-use link that creates an admin', async () => {
  const { databaseUrl } = unpackDatabase('1', temporaryFolder())
  const env = { DATABASE_URL: databaseUrl, ETCDSCOPE_EXTERNAL_URL: 'https://etcdscope.example' }
  const { code, out } = await runCli(['admin-link'], { env })
  const secret = /^https:\/\/etcdscope\.example\/sign-in#link=([\w-]{43})\n$/.exec(out)?.[1] ?? ''
  expect([code, secret]).toEqual([0, expect.stringMatching(/./)])

  const operator = await openOperatorWriter({ databaseUrl, clock: systemClock })
  onTestFinished(() => operator.close())
  const all = { role: 'admin', clusters: null, namespaces: null } as const
  const ada = { id: 'user-1', name: 'ada', subject: null, password: null, createdMs: 0, seenMs: null, ...all }
  const use = () => operator.useLink(hashOfSecret(secret), systemClock.nowMs(), { password: 'hash', newUser: ada })
  expect(await use()).toMatchObject({ name: 'ada' })
  expect(await use()).toBeNull()
})
