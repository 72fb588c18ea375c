// @module-tag slow

import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { fileURLToPath } from 'node:url'
import { describe, expect, it, onTestFinished } from 'vitest'
import { systemClock } from '@/lib/core/clock'
import { type AlertInput, openAlertStore } from '@/lib/store'
import { startHttpReceiver } from '@/tests/support/alerts/httpReceiver'
import { seededRandom } from '@/tests/support/generators/seededRandom'
import { shortOrLong } from '@/tests/support/longRun'
import { until } from '@/tests/support/until'
import { testDatabase } from '../../store/testDatabase'

const kills = shortOrLong(1, 3)
const alertsPerKill = 25

interface Message {
  readonly key: string
  readonly reason: string
  readonly groupKey: string
}

describe('a notifier process', () => {
  it(`loses no message and resends only with the same key when killed while sending (kills: ${kills})`, async () => {
    const random = seededRandom(17)
    const record = await testDatabase()
    const { databaseUrl, cluster } = record
    const store = await openAlertStore({ databaseUrl, clock: systemClock })
    onTestFinished(() => store.close())
    const ownership = await store.acquireAlerts('test', 3_600_000)
    if (ownership === null) throw new Error('the fresh lease was refused')
    const receiver = await startHttpReceiver()
    const write = async (ids: readonly string[], phase: 'firing' | 'resolved') => {
      const nowMs = Date.now()
      const alerts = ids.map((id) => alertOf(id, cluster, phase, nowMs))
      const steps = ids.map((alertId) => ({ alertId, kind: phase, atMs: nowMs, value: 1, summary: '' }))
      await store.writeEvaluation(ownership, { alerts, steps, faults: null })
    }
    const start = (): ChildProcess => {
      const script = fileURLToPath(new URL('../../../support/alerts/notifierProcess.ts', import.meta.url))
      const args = [databaseUrl, receiver.url, ownership.owner, String(ownership.token)]
      const child = spawn(process.execPath, ['--import', '@oxc-node/core/register', script, ...args], {
        stdio: ['ignore', 'ignore', 'inherit'],
      })
      onTestFinished(() => void child.kill('SIGKILL'))
      return child
    }

    const all: string[] = []
    for (let kill = 0; kill < kills; kill++) {
      const ids = Array.from({ length: alertsPerKill }, (_, i) => `${kill}-${i}`)
      all.push(...ids)
      await write(ids, 'firing')
      const before = receiver.requests.length
      const child = start()
      const killAfter = 1 + Math.floor(random() * alertsPerKill)
      await until('messages to be sent', () => receiver.requests.length >= before + killAfter)
      child.kill('SIGKILL')
      await once(child, 'close')
    }
    start()
    await until('every alert to be delivered', () => notifiedGroups(receiver, 'firing').size === all.length)
    await write(all, 'resolved')
    await until('every resolution to be delivered', () => notifiedGroups(receiver, 'resolved').size === all.length)

    const messages = messagesOf(receiver)
    const keys = new Map<string, string>()
    for (const { key, reason, groupKey } of messages) {
      expect(keys.get(key) ?? `${reason} ${groupKey}`).toBe(`${reason} ${groupKey}`)
      keys.set(key, `${reason} ${groupKey}`)
    }
    // Each message was queued once, even if it was sent several times.
    expect(new Set(keys.values()).size).toBe(keys.size)
    expect([...keys.values()].sort()).toEqual(all.flatMap((id) => [`firing ${id}`, `resolved ${id}`]).sort())
  })
})

function messagesOf(receiver: { requests: readonly { body: string }[] }): Message[] {
  return receiver.requests.map(({ body }) => JSON.parse(body))
}

function notifiedGroups(receiver: { requests: readonly { body: string }[] }, reason: string): Set<string> {
  return new Set(messagesOf(receiver).flatMap((message) => (message.reason === reason ? [message.groupKey] : [])))
}

function alertOf(id: string, cluster: AlertInput['cluster'], phase: 'firing' | 'resolved', nowMs: number): AlertInput {
  return {
    id,
    fingerprint: id,
    ruleId: 'r',
    rule: 'etcdNoLeader',
    cluster,
    severity: 'warning',
    phase,
    activeMs: nowMs,
    startsMs: nowMs,
    endsMs: phase === 'resolved' ? nowMs : null,
    evaluatedMs: nowMs,
    value: 1,
    peak: 1,
    threshold: 0,
    comparison: '>',
    unit: '',
    labels: { member: id },
    summary: id,
    annotations: {},
    runbookUrl: null,
    groupKey: id,
    supersededBy: null,
    leaderChangeTerm: null,
    state: null,
  }
}
