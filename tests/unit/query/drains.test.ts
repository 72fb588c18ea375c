// @module-tag slow

import { expect, it } from 'vitest'
import { limitedReader } from '@/lib/access/limitedReader'
import { entriesOf } from '@/lib/format/changeEntries'
import { replayedCluster } from '../../support/history/replayedCluster'
import { scriptedWrites } from '../../support/history/scriptedWrites'

/** `tests/systems/nodeMaintenance.test.ts` runs a real drain. These are the writes that only resemble one. */

const startMs = Date.parse('2027-01-01T00:00:00Z')
const nodeKey = (name: string) => `/registry/minions/${name}`
const podKey = (name: string) => `/registry/pods/shop/${name}`

async function rowsOf(play, namespaces: string[] | null = null) {
  const script = scriptedWrites(startMs - 60_000)
  for (const node of ['a', 'b', 'c']) {
    script.create(nodeKey(node), { apiVersion: 'v1', kind: 'Node', spec: {} }, { manager: 'kubelet' }, false)
    const ownerReferences = [{ apiVersion: 'apps/v1', kind: 'StatefulSet', name: 'db', uid: 'db', controller: true }]
    const pod = { apiVersion: 'v1', kind: 'Pod', metadata: { ownerReferences }, spec: { nodeName: node } }
    for (const name of [`${node}1`, `${node}2`])
      script.create(podKey(name), pod, { manager: 'kube-controller-manager' })
  }
  const setup = script.writes.splice(0)
  script.atMs = startMs + 1_000
  const cordon = (node: string, unschedulable: true | null = true) =>
    script.patch(nodeKey(node), { spec: { unschedulable } }, { manager: 'kubectl', user: 'ada' })
  function evict(name: string, user = 'ada') {
    script.atMs += 60_000
    const conditions = [{ type: 'DisruptionTarget', status: 'True', reason: 'EvictionByEvictionAPI' }]
    script.patch(podKey(name), { status: { conditions } }, { manager: null, user, subresource: 'eviction' })
    script.patch(podKey(name), { metadata: { deletionTimestamp: script.time() } }, { manager: null })
    Object.assign(script.audit.at(-1), { verb: 'create', stageTimestamp: new Date(script.atMs).toISOString() })
    script.atMs += 5_000
  }
  play({ script, cordon, evict })
  const cluster = await replayedCluster({ setup, startMs, writes: script.writes, audit: script.audit, rules: [] })
  await cluster.runUntil(script.atMs + 120_000, 60_000)
  const reader = limitedReader(cluster.reader, { role: 'viewer', clusters: null, namespaces })
  const { items } = await cluster.request('changes', { people: 'true', grouping: 'true' }, reader)
  return entriesOf(items)
    .reverse()
    .map(({ kind, change, changes }) =>
      kind === 'change' ? change.name : `${change.grouping.operation.title} (${changes.length})`,
    )
}

it.each([
  [
    'two Nodes',
    ({ cordon, evict }) => [cordon('a'), cordon('b'), evict('a1'), evict('a2'), evict('b1')],
    ['Drain of Node a (5)', 'Drain of Node b (3)'],
  ],
  ['cordons without evictions', ({ cordon }) => [cordon('a'), cordon('b'), cordon('c')], ['kubectl (3)']],
  [
    'a cordon whose evictions come much later',
    ({ script, cordon, evict }) => {
      for (const node of ['a', 'b', 'c']) cordon(node)
      script.atMs += 31 * 60_000
      evict('c1')
    },
    ['kubectl (3)', 'Drain of Node c (2)'],
  ],
  ['an eviction from another Node', ({ cordon, evict }) => [cordon('a'), evict('b1')], ['a', 'b1', 'b1']],
  [
    'an eviction after an uncordon',
    ({ cordon, evict }) => [cordon('a'), cordon('a', null), evict('a1')],
    ['a', 'a', 'a1', 'a1'],
  ],
  [
    "another person's eviction",
    ({ cordon, evict }) => [cordon('a'), evict('a1'), evict('a2', 'ben')],
    ['Drain of Node a (3)', 'Drain of Node a (2)'],
  ],
  [
    'a forced deletion of an evicted Pod',
    ({ script, cordon, evict }) => [cordon('a'), evict('a1'), script.remove(podKey('a1'), 'ada')],
    ['Drain of Node a (3)', 'a1'],
  ],
  [
    'an edit of an evicted Pod',
    ({ script, cordon, evict }) => [
      cordon('a'),
      evict('a1'),
      script.patch(podKey('a1'), { metadata: { labels: { keep: 'yes' } } }, { manager: 'kubectl-label', user: 'ada' }),
    ],
    ['Drain of Node a (3)', 'a1'],
  ],
])('groups %s', async (_name, play, expected) => {
  expect(await rowsOf(play)).toEqual(expected)
})

it('does not tell the viewer of a namespace that a Node is cordoned', async () => {
  expect(await rowsOf(({ cordon, evict }) => [cordon('a'), evict('a1')], ['shop'])).toEqual(['a1', 'a1'])
})
