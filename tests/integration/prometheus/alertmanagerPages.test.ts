// @module-tag alertmanager

import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { createDeliver } from '../../../lib/alerts/notify/deliver'
import { systemResolve } from '../../../lib/alerts/notify/network/checkedTarget'
import type { Notification } from '../../../lib/alerts/notify/notification'
import { startHttpReceiver } from '../../support/alerts/httpReceiver'
import { counting, watching } from '../../support/alerts/watchedChanges'
import { freePorts } from '../../support/network/freePorts'
import { startPrometheusProgram } from '../../support/prometheus/prometheusPrograms'
import { until } from '../../support/until'
import { fakeChannel, notifyFixture } from '../../unit/alerts/notify/notifyFixture'

/** The notifier runs on a fake clock. A real Alertmanager gets its messages in order, and decides what pages. */

async function alertmanager() {
  const receiver = await startHttpReceiver()
  const folder = await mkdtemp(path.join(tmpdir(), 'alertmanager-'))
  const [port = 0] = await freePorts(1)
  const { url, stop } = await startPrometheusProgram('prometheus-alertmanager', port, folder, {
    route: { receiver: 'hook', group_by: ['alertname'], group_wait: '0s', group_interval: '1s' },
    receivers: [{ name: 'hook', webhook_configs: [{ url: receiver.url, send_resolved: true }] }],
  })
  onTestFinished(async () => {
    await stop()
    await rm(folder, { recursive: true })
  })
  const target = { kind: 'alertmanager', url }
  const network = { check: () => true, resolve: systemResolve, timeoutMs: 120_000, nowMs: Date.now, ca: null }
  const pages = () => receiver.requests.map(({ body }) => JSON.parse(body))
  return {
    target,
    pages,
    active: async () => (await fetch(`${url}/api/v2/alerts`)).json(),
    async post(notifications: readonly Notification[]) {
      for (const notification of notifications) {
        const delivery = { key: 'k', externalUrl: 'https://scope.example', notification }
        expect(await createDeliver(network)(fakeChannel('am', { target }), delivery)).toMatchObject({ ok: true })
      }
    },
  }
}

it.each(['one', 'two'])('pages for a relapse in the group %s', async (groupKey) => {
  const { target, post, pages, active } = await alertmanager()
  const { alert, clock, received, start } = await notifyFixture([fakeChannel('am', { target })])
  const notifier = start()
  async function step(id: string, phase: 'firing' | 'resolved', forMs: number, group = 'one') {
    await alert(id, phase, { fingerprint: 'f', labels: { member: 'm1' }, groupKey: group })
    notifier.wake()
    await clock.advance(forMs)
    await post(received.splice(0).map(({ notification }) => notification))
  }
  await step('a', 'firing', 20_000)
  await until('the page', () => pages().length === 1)
  await step('a', 'resolved', 20_000)
  await until('the resolution', () => pages().length === 2)
  await step('b', 'firing', 110_000, groupKey)
  expect(await active()).toHaveLength(1)
  await until('the second page', () => pages().length === 3)
  expect(pages().map(({ status }) => status)).toEqual(['firing', 'resolved', 'firing'])
})

it('announces each change of a rule that counts, and ends them all', async () => {
  const { target, post, pages, active } = await alertmanager()
  const annotations = { summary: '{{ labels.author }} edited {{ labels.name }}', team: 'shop' }
  const rule = { ...counting, annotations }
  const { edit, wait, messages, operator } = await watching(rule, { target })
  await operator.saveAlertRule({ id: rule.name, name: rule.name, source: 'database', document: rule })
  await edit('user1', 10)
  await post(messages.splice(0))
  await until('the page', () => pages().length === 1)
  await edit('user2', 0)
  await edit('user3', 10)
  await post(messages.splice(0))
  expect(await active()).toHaveLength(3)
  await until('the further changes', () => pages().at(-1).alerts.length === 3)
  const { alerts, commonLabels, commonAnnotations } = pages().at(-1)
  expect(alerts.map(({ annotations }) => annotations.summary).sort()).toEqual(
    ['user1', 'user2', 'user3'].map((user) => `${user} edited prices`),
  )
  expect([commonLabels.name, commonAnnotations.team]).toEqual(['prices', 'shop'])
  await wait(320)
  await post(messages.splice(0))
  expect(await active()).toEqual([])
})
