import { setTimeout } from 'node:timers/promises'
import { describe, expect, it, onTestFinished } from 'vitest'
import { splitTarget } from '@/lib/alerts/notify/channels/channelSecrets'
import { sealSecrets } from '@/lib/alerts/notify/channels/sealedSecrets'
import { channelInput } from '@/lib/contract'
import { loadSecretKeys } from '@/lib/runtime/dataFolder'
import { readSettings } from '@/lib/runtime/readSettings'
import { watchStorage } from '@/lib/runtime/watchStorage'
import { announceCommit } from '@/lib/store'
import { startHttpReceiver } from '../../support/alerts/httpReceiver'
import { FakeClock } from '../../support/fakes/fakeClock'
import { liveStatus } from '../../support/history/liveStatus'
import { until } from '../../support/until'
import { change, temporaryFolder, testDatabase } from '../store/testDatabase'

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

describe('after the disk has room again', () => {
  async function firing() {
    const receiver = await startHttpReceiver()
    const clock = new FakeClock()
    const database = await testDatabase(clock, { name: 'default' })
    const { settings } = readSettings({
      DATABASE_URL: database.databaseUrl,
      ETCDCTL_ENDPOINTS: 'http://etcd.test:2379',
      ETCDSCOPE_ALLOW_PRIVATE_TARGETS: '1',
    })
    const channel = channelInput.parse({ name: 'hook', target: { kind: 'webhook', url: receiver.url } })
    const alerts = { ...settings.alerts, notify: { ...settings.alerts.notify, channels: [channel] } }
    let [cause, checks] = ['The disk is full.', 0]
    const reader = {
      ...database.reader,
      engine: 'postgresql',
      channels: async () => [],
      writeError: async () => ++checks && cause,
    }
    onTestFinished(watchStorage({ configuration: { settings: { ...settings, alerts } }, reader, clock, log: () => {} }))
    await database.append([change({ revision: 5n })])
    /** Runs whole checks. With `head`, the collector reports that revision of the cluster before each. */
    async function check(times: number, head?: bigint | null) {
      for (const last = checks + times + 1; checks < last; await setTimeout(1)) {
        if (head !== undefined)
          await database.writer.writeStatusDocument(
            database.cluster,
            liveStatus(clock.nowMs(), { revision: head?.toString() ?? null }),
          )
        await clock.advance(2_000)
      }
      return receiver.requests.map(({ body }) => JSON.parse(body).status)
    }
    expect(await check(3)).toEqual(['firing'])
    cause = null
    return { check, database }
  }

  it('keeps the alert while changes wait, and ends it once one is stored', async () => {
    const { check, database } = await firing()
    expect(await check(6, 90n)).toEqual(['firing'])
    await database.append([change({ revision: 6n })])
    expect(await check(1, 95n)).toEqual(['firing', 'resolved'])
  })

  it('keeps the alert while the collector is silent or the cluster is unreachable, and ends it if there is nothing to store', async () => {
    const { check } = await firing()
    expect(await check(6)).toEqual(['firing'])
    expect(await check(6, null)).toEqual(['firing'])
    expect(await check(1, 5n)).toEqual(['firing', 'resolved'])
  })
})
