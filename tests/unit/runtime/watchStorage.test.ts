import { expect, it, onTestFinished } from 'vitest'
import { splitTarget } from '@/lib/alerts/notify/channels/channelSecrets'
import { sealSecrets } from '@/lib/alerts/notify/channels/sealedSecrets'
import { channelInput } from '@/lib/contract'
import { loadSecretKeys } from '@/lib/runtime/dataFolder'
import { readSettings } from '@/lib/runtime/readSettings'
import { watchStorage } from '@/lib/runtime/watchStorage'
import { announceCommit } from '@/lib/store'
import { startHttpReceiver } from '../../support/alerts/httpReceiver'
import { FakeClock } from '../../support/fakes/fakeClock'
import { until } from '../../support/until'
import { temporaryFolder } from '../store/testDatabase'

it.each(['before', 'after'])(
  'notifies a channel that was saved %s the start, while it cannot be read',
  async (when) => {
    const receiver = await startHttpReceiver()
    const { settings } = readSettings({
      DATABASE_URL: `file:${temporaryFolder()}/etcdscope.db`,
      ETCDSCOPE_ALLOW_PRIVATE_TARGETS: '1',
    })
    const channel = channelInput.parse({ name: 'hook', target: { kind: 'webhook', url: receiver.url } })
    const { shown, secrets } = splitTarget(channel.target)
    const sealed = sealSecrets(loadSecretKeys(settings), 'id', secrets)
    let cause: string | null = null
    let isSaved = when === 'before'
    let reads = 0
    const reader = {
      engine: 'postgresql',
      clusters: async () => [],
      writeError: async () => cause,
      async channels() {
        if (cause !== null) throw new Error(cause)
        reads++
        return isSaved ? [{ id: 'id', name: 'hook', document: { ...channel, target: shown }, sealed }] : []
      },
    }
    const clock = new FakeClock()
    onTestFinished(watchStorage({ configuration: { settings }, reader, clock, log: () => {} }))
    await clock.advance(60_000)
    expect(reads).toBe(1)
    if (!isSaved) {
      isSaved = true
      announceCommit(['settings'])
      await until('the second read', () => clock.advance(10_000).then(() => reads === 2))
    }

    cause = 'The database is not responding.'
    await clock.advance(30_000)
    const { body } = await until('the notification', () => receiver.requests[0])
    expect(body).toMatch(/etcdscopeStorageFailing.*The database is not responding/)
  },
)
