// @module-tag slow

import { expect, it } from 'vitest'
import { builtInRules } from '@/lib/alerts/builtin'
import { notifiedAlertOf } from '@/lib/alerts/notify/notification'
import { effectiveRules } from '@/lib/alerts/rules/effectiveRules'
import { systemClock } from '@/lib/core/clock'
import { knownPartsOf } from '@/lib/kubernetes/redact/knownErrors'
import { createDeriver } from '@/lib/workloads/deriver'
import { sentAt } from '@/tests/support/alerts/sentTexts'
import { feedHistory } from '@/tests/support/history/feedHistory'
import { recordProblems } from '../../../support/history/recordProblems'
import { change, deployment, pod, replicaSet, timeOf, waiting } from '../../workloads/testObjects'

const error = 'pear was refused: DB=pear is not allowed'
const web = () => deployment('web', { generation: 1, observed: 1, replicas: 1, ready: 0, deadline: true })

function rejectedByWebhook() {
  const workload = web()
  const message = `admission webhook "policy.example" denied the request: ${error}`
  workload.status.conditions.push({ type: 'ReplicaFailure', status: 'True', message })
  return { deployments: workload }
}

function failingContainer() {
  const status = waiting('CreateContainerConfigError')
  status.containerStatuses[0].state.waiting.message = error
  return { deployments: web(), replicasets: replicaSet('web-1', 'web'), pods: pod('web-1-a', 'web-1', status) }
}

const failingAutoscaler = () => ({
  horizontalpodautoscalers: {
    apiVersion: 'autoscaling/v2',
    kind: 'HorizontalPodAutoscaler',
    metadata: { name: 'web', namespace: 'shop' },
    spec: { scaleTargetRef: { kind: 'Deployment', name: 'web' } },
    status: { conditions: [{ type: 'AbleToScale', status: 'False', reason: 'FailedGetScale', message: error }] },
  },
})

/** Records one object of each resource, and lets a built-in rule fire for them. */
async function firing(ruleName: string, objects: object) {
  const history = await feedHistory()
  const { cluster, reader, writer, ownership } = history
  await history.append(
    Object.entries(objects).map(([resource, object], at) =>
      change(at + 1, resource, object, object.metadata.name, { op: 'create' }),
    ),
  )
  // A new autoscaler has some minutes to get its metrics.
  await history.append([change(600, 'configmaps', { kind: 'ConfigMap', metadata: { name: 'later' } }, 'later')])
  const { signal } = new AbortController()
  await createDeriver({
    fingerprintKey: Buffer.alloc(32, 1),
    cluster,
    writer,
    ownership: () => ownership,
    clock: systemClock,
    signal,
    log() {},
  }).catchUp()
  const { rule } = effectiveRules(builtInRules, []).find((one) => one.rule.name === ruleName)
  history.nowMs = timeOf(3_600)
  history.save({ ...rule, thresholds: [{ severity: 'warning', value: 0, forMs: 0 }] })
  await recordProblems(history, history.nowMs, cluster)
  await history.evaluate()
  return { reader, nowMs: history.nowMs, alert: notifiedAlertOf((await history.fired({ asStored: true }))[0]) }
}

it.each([
  ['a webhook', 'WorkloadRolloutFailed', rejectedByWebhook],
  ['a container', 'WorkloadNotConverged', failingContainer],
  ['a controller', 'AutoscalerFailing', failingAutoscaler],
])('sends the value that %s repeats in %s only to a channel that has opted in', async (_, rule, objects) => {
  const { reader, nowMs, alert } = await firing(rule, objects())
  const withContext = sentAt(reader, nowMs)
  const quoting = await withContext(alert, 'firing', { alerts: [alert], quoteValues: true })
  expect(quoting.surroundings).toContain(error)
  expect(JSON.stringify(quoting.annotations)).toContain(error)

  for (const sent of [await withContext(alert), await withContext({ ...alert, firing: false })]) {
    expect(JSON.stringify(sent)).toContain('… not allowed')
    expect(JSON.stringify(sent)).not.toContain('pear')
  }
})

it.each([
  ['metadata.labels: Invalid value: "pear": a valid label must be an empty string', '… Invalid value …'],
  ['exec: "/bin/login pear": stat /bin/login pear: no such file or directory', '… no such file or directory'],
  [
    'Readiness probe failed: Get "http://10.0.0.1/ready?pear": connection refused',
    'Readiness probe failed … connection refused',
  ],
  [`Exec lifecycle hook ([pear]) for Container "web" failed - error: command 'login pear' exited with 1`, '… failed …'],
  ['container pear does not exist', '… does not exist'],
  ['bad login my-secret-1\ncGVhcg== !?', '…'],
])('reduces the error %s', (text, expected) => {
  expect(knownPartsOf(text)).toBe(expected)
})

it.each([
  'container web, OOMKilled, exit code 137',
  '0/3 nodes are available: 3 Insufficient cpu.',
  'admission webhook "policy.example" denied the request',
  'Secret db has no key password',
])('keeps the error %s', (text) => {
  expect(knownPartsOf(text)).toBe(text)
})
