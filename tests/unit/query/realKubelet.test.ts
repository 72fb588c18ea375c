// @module-tag exhaustive
// @module-tag replay

import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { explain } from '@/lib/query/explain/explain'
import { workload } from '@/lib/query/workloads/detail'
import { openSituations, type RecordedSituations } from '../../support/history/recordedSituations'
import { scoreExplanations } from '../../support/history/scoreExplanations'
import { readRecording } from '../../support/history/situationRecording'

/** Replays tests/acceptance/lab as a real kubelet ran it. The expected causes are model-labelled. */

const recordingOf = (name: string) =>
  readRecording(new URL(`../../fixtures/kubernetes/lab/${name}.br`, import.meta.url))
const recording = recordingOf('containers')

/** The reason for the workload's health, a part of the symptom, and the start of the cause or first suspect. */
const expected = {
  'absent-image': ['PodsImage', 'ErrImageNeverPull', 'cause: image app: 1 → 9'],
  'command-typo': ['PodsCrashing', 'stat /bin/serve: no such file', 'cause: app command'],
  'crashing-sidecar': ['PodsCrashing', 'container proxy, exit code 2', 'suspect: env MODE of proxy'],
  'deleted-secret': [null, 'Secret database is missing', 'cause: deleted'],
  'empty-dir-limit': ['PodsEvicted', 'Usage of EmptyDir volume', 'cause: volumes[scratch].emptyDir.sizeLimit'],
  'ephemeral-storage': ['PodsEvicted', 'ephemeral local storage', 'suspect: sizeMiB 2 → 40'],
  'evicted-statefulset': ['PodsEvicted', 'ephemeral local storage', 'cause: app resources.limits.ephemeral-storage'],
  'exiting-sidecar': ['PodsCrashing', 'keeps exiting: container shipper', 'suspect: container shipper added'],
  'exits-at-once': ['PodsCrashing', 'keeps exiting: container app', 'suspect: app command'],
  'host-path': [null, '/var/logs is not a directory', 'suspect: volumes[logs].hostPath.path'],
  'init-container': ['PodsCrashing', 'container migrate, exit code 1', 'suspect: env SCHEMA of migrate'],
  'invalid-image': ['PodsImage', 'InvalidImageName', 'cause: image app'],
  'liveness-port': ['PodsCrashing', 'fails its liveness probe', 'cause: app livenessProbe.httpGet.port'],
  'liveness-timeout': [
    'PodsCrashing',
    'liveness probe: command timed out',
    'suspect: app livenessProbe.timeoutSeconds',
  ],
  'memory-limit': ['PodsCrashing', 'OOMKilled', 'cause: app resources.limits.memory 128Mi → 24Mi'],
  'node-disk-pressure': [null, 'cannot be scheduled', 'cause: reports DiskPressure'],
  'node-memory-pressure': [null, 'low on resource: memory', 'suspect: env CACHE of app'],
  'node-power-off': ['NodeNotReady', 'which is not ready', 'cause: is not ready'],
  'non-root': [null, 'cannot start: container has runAsNonRoot', 'cause: app securityContext.runAsNonRoot'],
  'other-user': ['PodsCrashing', 'exit code 1', 'suspect: securityContext.runAsUser'],
  'pod-finalizer': ['PodsTerminating', 'waits for backup.example/flush', 'cause: finalizer'],
  'poststart-hook': ['PodsCrashing', 'postStart hook fails', 'suspect: app lifecycle.postStart'],
  'prestop-hook': ['PodsTerminating', 'is 3600 s, and container app has a preStop hook', 'cause: image app: 1 → 2'],
  'read-only-root': ['PodsCrashing', 'exit code 1', 'suspect: app securityContext.readOnlyRootFilesystem'],
  'readiness-path': [null, 'Readiness probe failed', 'cause: app readinessProbe.httpGet.path'],
  'recovered-crash': ['PodsCrashing', 'exit code 1', 'suspect: mode good → bad'],
  resize: ['PodsCrashing', 'OOMKilled', 'cause: app resources.limits.memory 128Mi → 24Mi'],
  'startup-probe': ['PodsCrashing', 'fails its startup probe', 'suspect: app startupProbe.failureThreshold'],
  'volume-key': [null, 'ConfigMap gateway has no key ca-file', 'cause: key ca-file removed'],
}

describe.each(['etcd', 'apiserver'] as const)('from the %s source', (source) => {
  let history: RecordedSituations
  beforeAll(async () => {
    history = await openSituations(source, recording)
  })
  afterAll(() => history.close())

  async function read({ key, atMs }) {
    const scope = { reader: history.reader, nowMs: history.quietUntilMs, version: '' }
    const [from, at] = [atMs - 600_000, atMs].map((ms) => new Date(ms).toISOString())
    const explanation = await explain(scope, { cluster: 'prod', key, at })
    const { kind, namespace, name } = explanation
    return { ...explanation, ...(await workload(scope, { cluster: 'prod', kind, namespace, name, from, to: at })) }
  }
  const questionsOf = (name: string, isHealthy = false) =>
    recording.questions.filter((one) => one.situation === name && one.isHealthy === isHealthy)

  it('names the right change or Node at every moment, and blames nothing for a healthy workload', async () => {
    const { rightShare, provenShare, blamedHealthy, report } = await scoreExplanations(history)
    expect(recording.failures).toEqual([])
    expect([rightShare, blamedHealthy], report).toEqual([1, []])
    expect(provenShare, report).toBeGreaterThanOrEqual(0.5)
  })

  it.each(Object.entries(expected))('explains %s', async (name, [healthReason, symptomPart, lead]) => {
    expect(questionsOf(name)).toHaveLength(3)
    for (const question of questionsOf(name)) {
      const { state, symptom, causes, suspects, current } = await read(question)
      expect([state, symptom.summary]).toEqual(['problem', expect.stringContaining(symptomPart)])
      const found = causes[0] ? `cause: ${causes[0].summary}` : `suspect: ${suspects[0]?.summary}`
      expect(found.slice(0, lead.length)).toBe(lead)
      expect(current.health).not.toBe('Healthy')
      expect(current.healthMessage).not.toContain('Pending termination')
      if (healthReason !== null) expect([current.health, current.healthReason]).toEqual(['Degraded', healthReason])
    }
  })

  it('continues from a deletion by the garbage collector to the edit that named an absent owner', async () => {
    const [question] = questionsOf('foreign-owner')
    const { causes } = await read(question)
    expect(causes.map(({ change }) => change.op)).toEqual(['update', 'delete'])
    expect(causes[0].user).toBe(question.cause.user)
  })

  it('reports a workload as healthy again after its crash loop has ended, although its Pod does not change', async () => {
    const { state, current } = await read(questionsOf('recovered-crash', true).at(-1))
    expect([state, current.health]).toEqual(['healthy', 'Healthy'])
  })

  it.each([
    ['memory-limit', false],
    ['read-only-root', true],
  ])('gives the change of %s in the cause field, and says whether it is only a suspect', async (name, isSuspect) => {
    const [question] = questionsOf(name)
    const { cause } = await read(question)
    expect([cause.change.revision, cause.changeIsSuspect]).toEqual([question.cause.changes[0].revision, isSuspect])
  })
})

it('gives the cause of each failure from a public report as the first suspect, at every moment', async () => {
  const reported = recordingOf('reported')
  const history = await openSituations('apiserver', reported)
  const { rightShare, blamedHealthy, report } = await scoreExplanations(history).finally(() => history.close())
  expect(new Set(reported.questions.filter(({ cause }) => cause).map(({ situation }) => situation)).size).toBe(10)
  expect([rightShare, blamedHealthy], report).toEqual([1, []])
})
