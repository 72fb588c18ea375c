import { expect, it, onTestFinished } from 'vitest'
import { splitTarget } from '@/lib/alerts/notify/channels/channelSecrets'
import { sealSecrets } from '@/lib/alerts/notify/channels/sealedSecrets'
import { channelInput } from '@/lib/contract'
import { loadSecretKeys } from '@/lib/runtime/dataFolder'
import { readSettings } from '@/lib/runtime/readSettings'
import { watchStorage } from '@/lib/runtime/watchStorage'
import { startHttpReceiver } from '../../support/alerts/httpReceiver'
import { FakeClock } from '../../support/fakes/fakeClock'
import { until } from '../../support/until'
import { temporaryFolder } from '../store/testDatabase'

it('notifies a stored channel while the database that holds the channel cannot be read', async () => {
  const receiver = await startHttpReceiver()
  const { settings } = readSettings({
    DATABASE_URL: `file:${temporaryFolder()}/etcdscope.db`,
    ETCDSCOPE_ALLOW_PRIVATE_TARGETS: '1',
  })
  const channel = channelInput.parse({ name: 'hook', target: { kind: 'webhook', url: receiver.url } })
  const { shown, secrets } = splitTarget(channel.target)
  const sealed = sealSecrets(loadSecretKeys(settings), 'id', secrets)
  let cause: string | null = null
  const reader = {
    engine: 'postgresql',
    writeError: async () => cause,
    async channels() {
      if (cause !== null) throw new Error(cause)
      return [{ id: 'id', name: 'hook', document: { ...channel, target: shown }, sealed }]
    },
  }
  const clock = new FakeClock()
  onTestFinished(watchStorage({ configuration: { settings }, reader, clock, log: () => {} }))
  await clock.advance(0)

  cause = 'The database is not responding.'
  await clock.advance(30_000)
  const { body } = await until('the notification', () => receiver.requests[0])
  expect(body).toMatch(/etcdscopeStorageFailing.*The database is not responding/)
})
