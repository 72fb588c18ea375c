import { describe, expect, it } from 'vitest'
import { withCaveats } from '@/lib/history/common/caveats'
import type { Scope } from '@/lib/history/common/scope'
import { podConfig } from '@/lib/query/values/podConfig'
import { caveatsText } from '../../support/history/caveats'
import { change, testDatabase } from '../store/testDatabase'

const atMs = (revision: number) => 1_700_000_000_000 + revision * 1000
const [configKey, podKey] = ['/registry/configmaps/shop/settings', '/registry/pods/shop/web-1']
const configMap = (mode: string, labels = {}) =>
  Buffer.from(
    JSON.stringify({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'settings', labels }, data: { mode } }),
  )
const pod = (startedAtRevision: number) =>
  Buffer.from(
    JSON.stringify({
      apiVersion: 'v1',
      kind: 'Pod',
      metadata: { name: 'web-1', namespace: 'shop' },
      spec: { containers: [{ name: 'web', envFrom: [{ configMapRef: { name: 'settings' } }] }] },
      status: {
        containerStatuses: [
          { name: 'web', state: { running: { startedAt: new Date(atMs(startedAtRevision) + 500).toISOString() } } },
        ],
      },
    }),
  )

type Step = ['config', Buffer] | ['pod', Buffer] | ['delete']

/** Records the steps as revisions 1, 2 and so on, one per second, and returns the podConfig response. */
async function responseAfter(steps: readonly Step[], { configTime = {}, query = {} } = {}) {
  const record = await testDatabase()
  let version = 0n
  await record.append(
    steps.map(([what, value], i) => {
      const revision = BigInt(i + 1)
      const isPod = what === 'pod'
      if (!isPod) version = what === 'delete' ? 0n : version + 1n
      return change({
        revision,
        atMs: atMs(i + 1),
        op: what === 'delete' ? 'delete' : isPod || version === 1n ? 'create' : 'update',
        key: Buffer.from(isPod ? podKey : configKey),
        value: value ?? null,
        version: isPod ? 1n : version,
        resource: isPod ? 'pods' : 'configmaps',
        namespace: 'shop',
        name: isPod ? 'web-1' : 'settings',
        ...(isPod ? {} : configTime),
      })
    }),
  )
  const scope: Scope = { reader: record.reader, nowMs: atMs(100), version: 'test' }
  return withCaveats(podConfig)(scope, { cluster: 'prod', at: 'now', ...query })
}

describe('podConfig', () => {
  it('examines each Pod once when it follows the cursor', async () => {
    const record = await testDatabase()
    const names = ['a', 'b', 'c']
    const created = { op: 'create', resource: 'pods', namespace: 'shop', value: pod(0) } as const
    await record.append(
      names.map((name, at) =>
        change({
          ...created,
          name,
          revision: BigInt(at + 1),
          atMs: atMs(at + 1),
          key: Buffer.from(`/registry/pods/shop/${name}`),
        }),
      ),
    )
    const scope: Scope = { reader: record.reader, nowMs: atMs(100), version: 'test' }
    const first = await withCaveats(podConfig)(scope, { cluster: 'prod', at: 'now', limit: 2 })
    const second = await withCaveats(podConfig)(scope, {
      cluster: 'prod',
      at: 'now',
      limit: 1,
      cursor: first.nextCursor ?? '',
    })
    expect([first, second]).toMatchObject([
      { pods: 2, truncated: true },
      { pods: 1, truncated: false, nextCursor: null },
    ])
    expect([...new Set([...first.items, ...second.items].map((item) => item.pod))]).toEqual(names)
  })

  it.each<[string, Step[], object]>([
    [
      'uses the newest version before the start, which is stale if the content changed',
      [
        ['config', configMap('slow')],
        ['config', configMap('fast')],
        ['pod', pod(3)],
        ['config', configMap('faster')],
      ],
      { revisionAtStart: '2', currentRevision: '4', stale: true },
    ],
    [
      'finds the version at the start behind hundreds of later ones',
      [
        ['config', configMap('slow')],
        ['config', configMap('fast')],
        ['pod', pod(3)],
        ...Array.from({ length: 600 }, (_, at): Step => ['config', configMap(`mode ${at}`)]),
      ],
      { revisionAtStart: '2', currentRevision: '603', stale: true },
    ],
    [
      'knows no version for a container that is older than all of many',
      [['pod', pod(1)], ...Array.from({ length: 30 }, (_, at): Step => ['config', configMap(`mode ${at}`)])],
      { revisionAtStart: null, currentRevision: '31', stale: null },
    ],
    [
      'reports an unchanged ConfigMap as current',
      [
        ['config', configMap('slow')],
        ['pod', pod(2)],
      ],
      { revisionAtStart: '1', currentRevision: '1', stale: false },
    ],
    [
      'ignores label changes and reverted changes',
      [
        ['config', configMap('slow')],
        ['pod', pod(2)],
        ['config', configMap('fast')],
        ['config', configMap('slow', { team: 'a' })],
      ],
      { revisionAtStart: '1', currentRevision: '4', stale: false },
    ],
    [
      'reports a deleted ConfigMap as stale',
      [['config', configMap('slow')], ['pod', pod(2)], ['delete']],
      { revisionAtStart: '1', currentRevision: null, stale: true },
    ],
    [
      'returns null if all versions are newer than the container',
      [
        ['pod', pod(0)],
        ['config', configMap('slow')],
      ],
      { revisionAtStart: null, currentRevision: '2', stale: null },
    ],
    ['returns null if the ConfigMap was never recorded', [['pod', pod(1)]], { revisionAtStart: null, stale: null }],
  ])('%s', async (_, steps, expected) => {
    const { items, pods, truncated } = await responseAfter(steps)
    expect([items.length, pods, truncated]).toEqual([1, 1, false])
    expect(items[0]).toMatchObject({ pod: 'web-1', container: 'web', name: 'settings', way: 'envFrom', ...expected })
  })

  it('returns no items for a cluster without Pods', async () => {
    expect(await responseAfter([['config', configMap('slow')]])).toMatchObject({ items: [], pods: 0 })
  })
})

it.each([
  ['after the container started', {}],
  ['with an estimated time before the container started', { atSource: 'bound', atMs: atMs(1) }],
])('counts a Pod as unknown if its only ConfigMap version was written %s', async (_name, configTime) => {
  const steps: Step[] = [
    ['pod', pod(1)],
    ['config', configMap('fast')],
  ]
  const response = await responseAfter(steps, { configTime, query: { stale: 'true' } })
  expect(response).toMatchObject({ items: [], pods: 1 })
  expect(caveatsText(response, 'gap')).toContain('1 Pod ')
})

it.each([
  ['before', 1, { revisionAtStart: '2', stale: false }],
  ['after', 0, { revisionAtStart: null, stale: null }],
])('places a version whose interval ends %s the restart of a container', async (_name, seconds, expected) => {
  const writtenBetween = { fromMs: atMs(1), toMs: atMs(9), isPolled: true }
  const steps: Step[] = [
    ['pod', pod(8 + seconds)],
    ['config', configMap('fast')],
  ]
  const configTime = { atMs: atMs(9), atSource: 'bound', writtenBetween }
  expect((await responseAfter(steps, { configTime })).items).toMatchObject([expected])
})
