// @module-tag slow

import { expect, it } from 'vitest'
import { builtInRules } from '@/lib/alerts/builtin'
import { notifiedAlertOf } from '@/lib/alerts/notify/notification'
import { forMessage } from '@/lib/kubernetes/redact/forMessage'
import { busy, eagerRules } from '@/tests/support/alerts/plantedAlerts'
import { sentAt } from '@/tests/support/alerts/sentTexts'
import { faultsEndMs, plantedFaults } from '@/tests/support/generators/plantedFaults'
import { bytesOf, seededRandom } from '@/tests/support/generators/seededRandom'
import { eachChangeRule } from '@/tests/support/history/feedHistory'
import { replayedCluster } from '@/tests/support/history/replayedCluster'
import { plantDrift } from '../../../support/generators/plantedDrift'

const everyEdit = eachChangeRule('EveryEdit', { resources: ['secrets', 'daemonsets', 'widgets', 'events', 'nodes'] })

it.each(['hex', 'base64url'] as const)(
  'sends no planted %s token in the message of any built-in rule',
  async (form) => {
    const random = seededRandom(5)
    const tokens = new Map<string, string>()
    const tokenAt = (place: string) => {
      if (!tokens.has(place)) tokens.set(place, `t${bytesOf(random, 18).toString(form).replace(/[-_]/g, '0')}`)
      return tokens.get(place)
    }
    const faults = plantedFaults(tokenAt)
    plantDrift(faults, tokenAt)
    const cluster = await replayedCluster({ ...faults, rules: [...eagerRules, everyEdit] })
    await cluster.skipRevisions(5)
    const sent = new Map<string, string>()
    let quoted = ''
    let seen = 0
    while (cluster.nowMs() < faultsEndMs) {
      await cluster.writer.writeSamples(cluster.cluster, cluster.nowMs() + 1, [busy])
      await cluster.problems()
      await cluster.runUntil(cluster.nowMs() + (cluster.nowMs() < faults.startMs + 240_000 ? 20_000 : 60_000), 60_000)
      const fired = await cluster.fired({ asStored: true })
      const alerts = fired.slice(seen).map((alert) => notifiedAlertOf(alert))
      seen = fired.length
      const withContext = sentAt(cluster.reader, cluster.nowMs())
      const [message, quoting] = [{ alerts }, { alerts, quoteValues: true }]
      for (const alert of alerts) {
        // A sender has nothing but this to build its request from.
        const versions = [await withContext(alert, 'firing', message), await withContext({ ...alert, firing: false })]
        sent.set(alert.rule, `${sent.get(alert.rule) ?? ''}${JSON.stringify(versions)}`)
        quoted += JSON.stringify(await withContext(alert, 'firing', quoting))
      }
    }
    const placesIn = (text: string) =>
      [...tokens].flatMap(([place, token]) =>
        text.toLowerCase().includes(token.slice(0, 7).toLowerCase()) ? place : [],
      )

    expect
      .soft(
        builtInRules.map(({ name }) => name).filter((name) => !sent.has(name)),
        'rules that did not fire',
      )
      .toEqual([])
    expect.soft([...sent].flatMap(([rule, text]) => placesIn(text).map((place) => `${rule}: ${place}`))).toEqual([])
    expect.soft(placesIn(quoted).length).toBeGreaterThan(15)
    for (const field of [
      'spec.apiKeys.… of',
      'spec.routes[…].tier',
      'spec.clients[name=billing].limits[\\"example.io/tier\\"]',
    ])
      expect.soft(sent.get('WritersFight')).toContain(field)
  },
)

it.each([
  'Deployment shop/web-5d4f8b7c9d has a Pod that is on Node gke-prod-default-pool-1a2b3c4d-x7k2, which is not ready',
  'Pod kubestatemetrics-5d4f8b7c9d-x7k2p was evicted',
  'has lost its volume pvc-c3f1b2a4-7d9e-4c55-8a10-2b6f0e9d7c41',
  `cannot pull image ghcr.io/shop/web:${'3fa9'.repeat(10)} (ErrImagePull)`,
  `cannot pull image web:1.4@sha256:${'3fa9'.repeat(16)}`,
  'ada@example.com can no longer list secrets',
  'kubectl-client-side-apply and terraform-provider-kubernetes_v2.23.0_x5',
  'is terminating and waits for kubernetes.io/pvc-protection, foregroundDeletion',
  'CreateContainerConfigError FailedToRetrieveImagePullSecret Route53RecordSyncFailed',
])('keeps the words "%s"', (text) => {
  expect(forMessage('words', text)).toBe(text)
})

it('keeps the name of the object that a symptom is about', () => {
  const name = `rendered-${'3fa9'.repeat(8)}`
  expect(forMessage('symptom', `Service shop/${name} is down: pear`, name)).toBe(`Service shop/${name} is down: …`)
})
