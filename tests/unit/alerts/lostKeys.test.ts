// @module-tag slow

import { expect, it, onTestFinished } from 'vitest'
import { builtInNamed } from '@/lib/alerts/builtin'
import { endCheckOf } from '@/lib/alerts/engine/endCheck'
import { liveStatus } from '../../support/history/liveStatus'
import { openWorkloadDatabase } from '../../support/history/workloadDatabase'
import { change, deployment, isoOf, node, timeOf } from '../workloads/testObjects'

const everything = { include: [], exclude: [], namespaces: [], excludeNamespaces: [] }
const ofNode = { rule: 'NodeNotReady', labels: { name: 'n1' } }
const ofWorkload = { rule: 'WorkloadRolloutFailed', labels: { kind: 'Deployment', namespace: 'shop', name: 'web' } }
const ofDeletion = { rule: 'DeletionHangs', labels: { resource: 'deployments', namespace: 'shop', name: 'web' } }
const forbidden = (resource: string, second = 15) => ({
  unreadable: [{ resource, reason: 'forbidden', since: isoOf(second) }],
})

it.each([
  ['a Node that is still there', ofNode, {}, undefined],
  ['a deleted Node', ofNode, { deleted: ['nodes', 'n1'] }, 'subject-gone'],
  ['a Node that failed before the history begins', ofNode, { startsMs: 1 }, undefined],
  ['such a Node that is gone', ofNode, { startsMs: 1, deleted: ['nodes', 'n1'] }, 'end-unseen'],
  ['a deletion that has finished', ofDeletion, { deleted: ['deployments', 'web'] }, undefined],
  ['a Node outside the new scope', ofNode, { scope: { namespaces: ['shop'] } }, 'scope-changed'],
  ['a workload in an excluded namespace', ofWorkload, { scope: { excludeNamespaces: ['shop'] } }, 'scope-changed'],
  [
    'a deletion of an excluded resource',
    ofDeletion,
    { scope: { exclude: ['/registry/deployments/'] } },
    'scope-changed',
  ],
  ['a workload inside the new scope', ofWorkload, { scope: { excludeNamespaces: ['lab'] } }, undefined],
  ['a resource that may no longer be read', ofWorkload, forbidden('deployments.apps'), 'data-missing'],
  ['a resource that is unreadable in another namespace', ofWorkload, forbidden('lab/deployments.apps'), undefined],
  ['a resource that failed after the end', ofWorkload, forbidden('deployments.apps', 35), undefined],
])(
  'gives the end of an alert about %s its reason',
  async (_, subject, { deleted, scope, unreadable, startsMs = timeOf(10) }, reason) => {
    const record = await openWorkloadDatabase()
    onTestFinished(() => record.close())
    const { writer, reader, cluster, ownership } = record
    const objectsAt = (revision: number) => [
      change(revision, 'nodes', node('n1', false), 'n1', { op: 'create' }),
      change(revision + 1, 'deployments', deployment('web', { generation: 1, replicas: 1, ready: 0 }), 'web', {
        op: 'create',
      }),
    ]
    await record.append(objectsAt(1))
    if (deleted) await record.append([change(20, deleted[0], null, deleted[1])])
    if (scope) {
      await writer.changeScope(cluster, ownership, { scope: { ...everything, ...scope }, reason: '', atMs: timeOf(15) })
      if (reason === undefined) await record.append(objectsAt(20))
    }
    await writer.writeStatusDocument(cluster, liveStatus(timeOf(40), { unreadable }))
    const ended = { labels: subject.labels, activeMs: startsMs, startsMs, endsMs: timeOf(30) }
    expect(await endCheckOf(reader, cluster)(builtInNamed(subject.rule).rule, ended, timeOf(40))).toBe(reason ?? null)
  },
)
