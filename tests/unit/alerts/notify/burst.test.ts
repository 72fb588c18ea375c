// @module-tag slow

import { expect, it, onTestFinished } from 'vitest'
import { contextAt } from '@/lib/alerts/notify/message/withContext'
import { Planner } from '@/lib/alerts/notify/planner'
import { openNotifyStore } from '@/lib/store'
import { startHttpReceiver } from '@/tests/support/alerts/httpReceiver'
import { asSent } from '@/tests/support/alerts/sentTexts'
import { change } from '../../workloads/testObjects'
import { changeOf, deliver, externalUrl } from './messageFixture'
import { fakeChannel, notifyFixture } from './notifyFixture'

it('turns 1,000 recorded changes into one request with their context', async () => {
  const { url, requests } = await startHttpReceiver()
  const channel = fakeChannel('hook', { target: { kind: 'webhook', url }, groupIntervalMs: undefined })
  const { reader, databaseUrl, clock, startMs, alert, append, ownership } = await notifyFixture()
  const ids = Array.from({ length: 1_000 }, (_, at) => `e1-${at + 1}`)
  const fields = { op: 'create', manager: 'kubectl-client-side-apply', atMs: startMs } as const
  await append(
    ids.map((name, at) =>
      change(at + 1, 'configmaps', { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name } }, name, fields),
    ),
  )
  for (const id of ids) {
    const { rule, labels, summary, change: record } = changeOf(id, 'ada', 0)
    await alert(id, 'firing', { rule, labels, summary, state: { changes: { recent: [record] } }, groupKey: 'prod' })
  }
  const writer = await openNotifyStore({ databaseUrl, clock })
  onTestFinished(() => writer.close())
  const planner = new Planner({
    reader,
    writer,
    loadChannels: async () => [channel],
    newKey: () => crypto.randomUUID(),
    contextAt: (nowMs) => contextAt(reader, nowMs, { run: (_failure, read) => read() }),
  })
  for (const seconds of [0, 0, 0, 7, 7, 30]) {
    await planner.plan(startMs + seconds * 1_000, ownership)
  }
  expect(await reader.outboxCounts()).toMatchObject([{ waiting: 1 }])
  const [row] = await writer.waiting(channel.id, 1)
  await deliver(channel, { key: row.key, notification: await asSent(reader, row), externalUrl })
  const [{ alerts, text }] = requests.map(({ body }) => JSON.parse(body))
  expect(alerts).toHaveLength(1_000)
  expect(text.match(/Operation: /g)).toHaveLength(1)
})
