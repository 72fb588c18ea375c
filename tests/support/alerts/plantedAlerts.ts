import { onTestFinished } from 'vitest'
import { builtInRules } from '@/lib/alerts/builtin'
import { ruleDependencies } from '@/lib/alerts/evaluation/dependencies'
import { stateInputs } from '@/lib/alerts/evaluation/states/stateInputs'
import { bodyText, messageText } from '@/lib/alerts/notify/message/messageText'
import { contextAt } from '@/lib/alerts/notify/message/withContext'
import { annotationsOf } from '@/lib/alerts/notify/notification'
import { Planner } from '@/lib/alerts/notify/planner'
import { expressionOf } from '@/lib/alerts/rules/expressionOf'
import { alertRuleInput, channelInput } from '@/lib/contract'
import { FailureLog } from '@/lib/core/failureLog'
import { openAlertStore, openNotifyStore, openOperatorWriter } from '@/lib/store'
import { plantDrift } from '../generators/plantedDrift'
import { faultsEndMs, plantedFaults } from '../generators/plantedFaults'
import { replayedCluster } from '../history/replayedCluster'

/** These states are computed from the collector's own status, although outdated keys hold their alerts. */
const statusStates = ['members-unobserved', 'resource-unreadable', 'kubernetes-silent-seconds']

export function readsKeys({ measure }): boolean {
  const { changes, states } = ruleDependencies([expressionOf(measure)])
  const isOfKeys = (state: string) => /objects|findings/.test(stateInputs[state]?.kind) && !statusStates.includes(state)
  return changes.length > 0 || states.some(({ state }) => isOfKeys(state))
}

/** A rule about keys needs a real fault. Any other has no place for recorded text, and fires with any data or none. */
export const eagerRules = builtInRules.map((rule) => ({
  ...rule,
  enabled: true,
  ...(readsKeys(rule) ? { missingData: 'resolve' } : { missingData: 'fire', comparison: 'any' }),
  thresholds: [{ severity: 'warning', value: 0, forMs: 0 }],
}))
export const busy = { metric: 'etcd_mvcc_put_total', labels: {}, kind: 'counter', value: 10_000, spanMs: 20_000 }

const own = {
  summary: '{{ labels.name }}: {{ labels.summary }}{{ labels.message }}',
  description: 'From {{ labels.from }} to {{ labels.to }}. {{ labels.summary }}{{ labels.gains }}',
  runbook: 'Look at {{ labels.summary }}{{ labels.message }}{{ labels.field }}',
}
const edits = (by: string[]) => ({ kind: 'changes', where: { prefix: '/apisix/' }, by })
const customRules = Object.entries({
  EachRoute: [edits(['key', 'revision']), 0, {}],
  RoutesByName: [edits(['name']), 0, {}],
  RoutesByAuthor: [edits(['author']), 0, own],
  ManyRoutes: [edits([]), 1, {}],
  ManyEdits: [{ kind: 'changes', where: { resources: ['configmaps', 'daemonsets'] }, by: [] }, 1, own],
  Leaders: [{ kind: 'state', state: 'application-leader-changes' }, 0, own],
  Failures: [{ kind: 'state', state: 'workload-unconverged-seconds' }, 0, own],
}).map(([name, [measure, value, annotations]]) =>
  alertRuleInput.parse({
    name,
    measure: { ...measure, windowMs: 300_000 },
    comparison: '>',
    thresholds: [{ severity: 'warning', value, forMs: 0 }],
    annotations,
  }),
)

export const plantedChannels = [true, false].map((quoteValues) => {
  const name = quoteValues ? 'quoting' : 'plain'
  const target = { kind: 'slack', url: 'http://receiver.test/' }
  return { ...channelInput.parse({ name, target, quoteValues, groupWaitMs: 0 }), id: name, fault: null }
})

/** All that a receiver can get of a message. */
export function textsOfMessage(channel, notification) {
  const message = messageText(channel, { key: '', notification, externalUrl: 'https://scope.example' })
  const alerts = notification.alerts.map((alert) => ({ labels: alert.labels, annotations: annotationsOf(alert) }))
  return { title: message.title, text: bodyText(message), alerts }
}

/**
 * Fires every built-in rule and some custom ones on a cluster in which each place of free text has a word of its own.
 * The messages stay in the outbox. `onQueued` gets each of them when it is queued.
 */
export async function plantedAlerts(onQueued = async (_cluster, _row, _channel) => {}, { hasDrift = true } = {}) {
  const words = new Map<string, string>()
  function wordAt(place: string) {
    const letters = [words.size / 26, words.size % 26].map((at) => String.fromCharCode(97 + at)).join('')
    if (!words.has(place)) words.set(place, `kiwi${letters}o`)
    return words.get(place)
  }
  const faults = plantedFaults(wordAt)
  const put = (second: number, key: string, content) => {
    const text = typeof content === 'string' ? content : JSON.stringify(content)
    faults.writes.push({ atMs: faults.startMs + second * 1_000, key, value: content && Buffer.from(text) })
  }
  // APISIX names a route after a field of its value.
  for (const [at, id] of [1, 2, 1, 2, 3].entries()) {
    const route = { name: wordAt(`the name of route ${id}`), uri: `/${wordAt(`route path ${at}`)}`, update_time: 1 }
    put(12 + 15 * at, `/apisix/routes/${id}`, route)
  }
  for (const at of [0, 1, 2]) {
    const spec = { holderIdentity: wordAt(`holder ${at}`), leaseDurationSeconds: 15 }
    const metadata = { namespace: 'shop', name: 'operator' }
    put(13 + 40 * at, '/registry/leases/shop/operator', {
      apiVersion: 'coordination.k8s.io/v1',
      kind: 'Lease',
      metadata,
      spec,
    })
    put(14 + 40 * at, '/service/cart/leader', wordAt(`leader ${at}`))
  }
  put(15, '/registry/rolebindings/shop/staff', {
    apiVersion: 'rbac.authorization.k8s.io/v1',
    kind: 'RoleBinding',
    metadata: { namespace: 'shop', name: 'staff' },
    roleRef: { kind: 'Role', name: 'reader' },
    subjects: [{ kind: 'Group', name: wordAt('the subject of a binding') }],
  })
  if (hasDrift) plantDrift(faults, wordAt)
  faults.writes.sort((a, b) => a.atMs - b.atMs)

  const cluster = await replayedCluster({ ...faults, rules: [...eagerRules, ...customRules] })
  const { reader, databaseUrl } = cluster
  const options = { databaseUrl, clock: { nowMs: cluster.nowMs } }
  const [outbox, alerts, operator] = [
    await openNotifyStore(options),
    await openAlertStore(options),
    await openOperatorWriter(options),
  ]
  onTestFinished(async () => void (await Promise.all([outbox.close(), alerts.close(), operator.close()])))
  for (const rule of customRules)
    await operator.saveAlertRule({ id: rule.name, name: rule.name, source: 'database', document: rule })
  const ownership = await alerts.acquireAlerts('test', 86_400_000)
  const planner = new Planner({
    reader,
    writer: outbox,
    loadChannels: async () => plantedChannels,
    newKey: () => crypto.randomUUID(),
    contextAt: (nowMs) =>
      contextAt(
        reader,
        nowMs,
        new FailureLog((line) => {
          throw new Error(line)
        }),
      ),
  })
  const queued = []
  await cluster.skipRevisions(5)
  while (cluster.nowMs() < faultsEndMs) {
    await cluster.writer.writeSamples(cluster.cluster, cluster.nowMs() + 1, [busy])
    await cluster.problems()
    await cluster.runUntil(cluster.nowMs() + (cluster.nowMs() < faults.startMs + 240_000 ? 20_000 : 60_000), 60_000)
    await planner.plan(cluster.nowMs(), ownership)
    for (let row = await outbox.message(queued.length + 1); row; row = await outbox.message(queued.length + 1)) {
      queued.push(row)
      await onQueued(
        cluster,
        row,
        plantedChannels.find(({ id }) => id === row.channelId),
      )
    }
  }
  const placesIn = (text: string) => [...words].flatMap(([place, word]) => (text.includes(word) ? place : []))
  return { ...cluster, outbox, operator, queued, placesIn }
}
