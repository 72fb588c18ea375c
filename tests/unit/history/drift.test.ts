// @module-tag slow

import { describe, expect, it } from 'vitest'
import { limitedReader } from '@/lib/access/limitedReader'
import { builtInRules } from '@/lib/alerts/builtin'
import { createDescriber } from '@/lib/applications'
import { createChangeWriter } from '@/lib/collector/ingest/changeWriter'
import { prefixRange } from '@/lib/core/text/keyBytes'
import { minuteMs } from '@/lib/core/time/lengths'
import {
  by,
  configMap,
  driftStartMs,
  install,
  type ManagedScript,
  ofRelease,
  scriptedCluster,
  settingsKey,
} from '../../support/history/managedObjects'
import { allRoutine, farFutureMs, prune } from '../../support/history/prunedHistory'
import { runCli } from '../../support/product/runCli'

const settings = settingsKey()
const kubectl = by('kubectl-edit', 'ada')
type Play = (script: ManagedScript) => unknown

const linesOf = ({ items }) =>
  items.flatMap(({ name, op, fields, notes }) => {
    const texts = fields.map((one) => `${one.path} ${one.op} ${one.managed ?? '-'} ${one.present ?? '-'}`)
    return (texts.length === 0 ? [op] : texts).map((text) => [name, text, ...notes].join(' '))
  })

/** Asks after every minute, and expects that a first search finds the same as one that continues those. */
async function recorded(play: Play, options = {}) {
  const cluster = await scriptedCluster(play, options)
  const drift = (query = {}, reader = cluster.reader) => cluster.request('drift', query, reader)
  while (cluster.nowMs() < cluster.endMs + minuteMs) {
    await cluster.runUntil(cluster.nowMs() + minuteMs, minuteMs)
    await drift()
  }
  expect(await drift({}, { ...cluster.reader })).toEqual(await drift())
  return { ...cluster, drift, lines: async () => linesOf(await drift()) }
}
const linesAfter = async (play: Play, options = {}) => (await recorded(play, options)).lines()

/** Runs the steps a minute apart. */
const inTurn =
  (...steps: Play[]): Play =>
  (script) => {
    for (const step of steps) {
      step(script)
      script.wait()
    }
  }
const installed: Play = (script) => install(script)
const set =
  (data: object, writer = kubectl): Play =>
  (script) =>
    script.patch(settings, { data }, writer)
const removal = set({ mode: null }, by(null, 'ada'))
const deletion: Play = (script) => script.remove(settings, 'ada')
const upgrade =
  (apply: Play = () => {}, outcome = 'deployed'): Play =>
  (script) =>
    script.helm(() => apply(script), { outcome })

describe('an object of Helm', () => {
  it.each<[string, Play[], string[]]>([
    ['a changed field', [set({ timeout: '1s' })], ['settings data.timeout replace 10s 1s']],
    ['an added field', [set({ note: 'x' })], ['settings data.note add - x']],
    ['a removed field', [removal], ['settings data.mode remove live - unknown-author']],
    ['a deletion', [deletion], ['settings delete unknown-author']],
    ['no edit that was reverted', [set({ timeout: '1s' }), set({ timeout: '10s' })], []],
    ['no addition that was removed', [set({ note: 'x' }), set({ note: null }, by(null))], []],
    [
      'a removal after a revert',
      [set({ mode: 'test' }), set({ mode: 'live' }), removal],
      ['settings data.mode remove live - unknown-author'],
    ],
    [
      'only the field that an upgrade has left',
      [set({ timeout: '1s', note: 'x' }), upgrade(set({ timeout: '20s' }, by('helm')))],
      ['settings data.note add - x may-be-adopted'],
    ],
    ["no edit of a chart's field that an upgrade has left", [set({ timeout: '1s' }), upgrade()], []],
    [
      'that edit after a failed upgrade',
      [set({ timeout: '1s' }), upgrade(undefined, 'failed')],
      ['settings data.timeout replace 10s 1s'],
    ],
    [
      'the adopted value as the managed one',
      [set({ timeout: '1s' }), upgrade(), set({ timeout: '2s' })],
      ['settings data.timeout replace 1s 2s'],
    ],
    [
      "the chart's value after two edits",
      [set({ timeout: '1s' }), set({ timeout: '2s' })],
      ['settings data.timeout replace 10s 2s earlier-edit'],
    ],
    ['no removal that an upgrade has left', [removal, upgrade()], []],
    ['no removal by Helm', [upgrade(removal)], []],
    ['no deletion by Helm', [upgrade(deletion)], []],
    ['no deleted object that the chart has dropped', [deletion, upgrade()], []],
    ['no deleted object that Helm has created again', [deletion, installed], []],
    [
      'what differs in an object that was created again by hand',
      [deletion, (script) => script.create(settings, configMap(ofRelease(), { timeout: '1s', mode: 'live' }), kubectl)],
      ['settings data.timeout replace 10s 1s'],
    ],
    [
      'a removal after an interrupted upgrade, whose Secret is deleted later',
      [
        upgrade(undefined, 'pending-upgrade'),
        (script) => script.wait(20 * minuteMs),
        removal,
        (script) => script.remove('/registry/secrets/shop/sh.helm.release.v1.till.v2'),
      ],
      ['settings data.mode remove live - unknown-author'],
    ],
    [
      'a removal after an interrupted upgrade, whose Secret is relabelled later',
      [
        upgrade(undefined, 'pending-upgrade'),
        (script) => script.wait(20 * minuteMs),
        removal,
        (script) =>
          script.patch(
            '/registry/secrets/shop/sh.helm.release.v1.till.v2',
            { metadata: { labels: { status: 'failed' } } },
            by('kubectl-label'),
          ),
      ],
      ['settings data.mode remove live - unknown-author'],
    ],
    [
      'nothing of a release that was uninstalled',
      [set({ note: 'x' }), (script) => script.remove('/registry/secrets/shop/sh.helm.release.v1.till.v1')],
      [],
    ],
    ['no field that a controller has injected', [set({ ca: 'x' }, by('injector'))], []],
    ['no removal of such a field', [set({ ca: 'x' }, by('injector')), set({ ca: null }, by(null))], []],
    [
      "the removal of Helm's own annotations",
      [
        (script) =>
          script.patch(settings, { metadata: { annotations: { 'meta.helm.sh/release-name': null } } }, by(null)),
      ],
      ['settings metadata.annotations["meta.helm.sh/release-name"] remove till - unknown-author'],
    ],
    [
      'no edit of a copy that Helm has never written',
      [
        (script) => script.create(`${settings}-copy`, configMap(ofRelease()), by('kubectl-create')),
        (script) => script.patch(`${settings}-copy`, { data: { mode: 'test' } }, kubectl),
      ],
      [],
    ],
  ])('lists %s', async (_, steps, expected) => {
    expect(await linesAfter(inTurn(installed, ...steps))).toEqual(expected)
  })

  it("lists an object that was created again without Helm's annotations, while its release exists", async () => {
    const replaced = inTurn(installed, deletion, (script) =>
      script.create(settings, configMap({}, { timeout: '1s', mode: 'live' }), by('kubectl-create', 'ada')),
    )
    const released = inTurn(replaced, (script) => script.remove('/registry/secrets/shop/sh.helm.release.v1.till.v1'))
    expect(await linesAfter(replaced)).toContain('settings data.timeout replace 10s 1s')
    expect(await linesAfter(released, { hasAuditLog: true })).toEqual([])
  })

  it("keeps an edit of a custom resource, because a client-side upgrade patches only the chart's changes", async () => {
    const key = '/registry/example.com/widgets/shop/banner'
    const widget = { apiVersion: 'example.com/v1', kind: 'Widget', metadata: ofRelease(), spec: { image: 'a' } }
    const play = inTurn(
      upgrade((script) => script.create(key, widget, by('helm'))),
      (script) => script.patch(key, { spec: { image: 'b' } }, kubectl),
      upgrade(),
    )
    expect(await linesAfter(play)).toEqual(['banner spec.image replace a b may-be-adopted'])
  })

  it('gives each element of a list without a key to its own editor', async () => {
    const key = '/registry/example.com/widgets/shop/banner'
    const widget = { apiVersion: 'example.com/v1', kind: 'Widget', metadata: ofRelease(), spec: { args: ['-a'] } }
    const { drift } = await recorded(
      inTurn(
        upgrade((script) => script.create(key, widget, by('helm'))),
        (script) => script.patch(key, { spec: { args: ['-a', '-b'] } }, by('kubectl-edit')),
        (script) => script.patch(key, { spec: { args: ['-a', '-b', '-c'] } }, by('k9s')),
      ),
    )
    expect((await drift()).items).toMatchObject([
      { manager: 'k9s', fields: [{ path: 'spec.args[2]', present: '-c' }], notes: [] },
      { manager: 'kubectl-edit', fields: [{ path: 'spec.args[1]', present: '-b' }], notes: [] },
    ])
  })

  it('shows the place where two long values differ', async () => {
    const long = (word: string) => `${'a '.repeat(50_000)}${word}${' z'.repeat(50_000)}`
    const { drift } = await recorded(
      inTurn(installed, upgrade(set({ file: long('old') }, by('helm'))), set({ file: long('new') })),
    )
    const [{ managed, present, shortened }] = (await drift()).items[0].fields
    expect([managed, present, shortened]).toEqual([
      expect.stringMatching(/^….{100}old.{897}…$/),
      expect.stringContaining('new'),
      true,
    ])
  })
})

describe('the author', () => {
  const audited = { hasAuditLog: true }
  const account = 'system:serviceaccount:ci:deployer'

  it.each<[string, Play, object, number]>([
    ['a person with any client', set({ mode: 'x' }, by('OpenAPI-Generator', 'ada')), audited, 1],
    ['that client without an audit log', set({ mode: 'x' }, by('OpenAPI-Generator', 'ada')), {}, 0],
    [
      'that client as a listed one',
      set({ mode: 'x' }, by('OpenAPI-Generator')),
      { settings: { peopleClients: ['OpenAPI*'] } },
      1,
    ],
    ['kubectl with a service account', set({ mode: 'x' }, by('kubectl-set', account)), audited, 1],
    [
      'that account as automation',
      set({ mode: 'x' }, by('kubectl-set', account)),
      { ...audited, settings: { automation: ['ci/deployer'] } },
      0,
    ],
    ['a controller that deletes', (script) => script.remove(settings, account), audited, 0],
    ['a person who deletes', deletion, audited, 1],
  ])('decides about %s', async (_, edit, options, total) => {
    const { drift } = await recorded(inTurn(installed, edit), options)
    expect(await drift()).toMatchObject({ total, items: Array(total).fill({ notes: [] }) })
  })

  it.each(['ada', 'wilhelm@example.com'])('finds an old deletion by %s in a first search', async (user) => {
    const play = inTurn(installed, (script) => script.remove(settings, user))
    const cluster = await scriptedCluster(play, audited)
    await cluster.runUntil(cluster.endMs, minuteMs)
    await cluster.runUntil(cluster.endMs + 70 * minuteMs, 10 * minuteMs)
    expect(await cluster.request('drift', {})).toMatchObject({ total: 1 })
  })

  it('names the clients that count as automation', async () => {
    const { drift } = await recorded(inTurn(installed, set({ mode: 'x' }, by('OpenAPI-Generator'))))
    expect(await drift()).toMatchObject({ managedObjects: 1, otherManagers: ['OpenAPI-Generator'] })
  })
})

describe('an object of Argo CD or Flux', () => {
  const application = '/registry/argoproj.io/applications/argocd/till'
  const kustomization = '/registry/kustomize.toolkit.fluxcd.io/kustomizations/shop/till'
  const tracked = { annotations: { 'argocd.argoproj.io/tracking-id': 'till:/ConfigMap:shop/settings' } }
  const labels = { 'kustomize.toolkit.fluxcd.io/name': 'till', 'kustomize.toolkit.fluxcd.io/namespace': 'shop' }
  const other = { version: 'v1', kind: 'Service', namespace: 'shop', name: 'web', status: 'Synced' }
  const compared =
    (entry: object | null): Play =>
    (script) => {
      const own = entry && { version: 'v1', kind: 'ConfigMap', namespace: 'shop', name: 'settings', ...entry }
      const status = { reconciledAt: script.time(), resources: [other, own ?? []].flat() }
      script.patch(application, { status }, by('argocd-application-controller'))
    }
  const synced: Play = (script) => script.create(settings, configMap(tracked), by('argocd-controller'))
  const argo: Play = (script) => {
    script.create(application, { apiVersion: 'argoproj.io/v1alpha1', kind: 'Application', spec: {} }, kubectl)
    synced(script)
    compared({ status: 'Synced' })(script)
  }
  const applied =
    (revision: string, ...ids: string[]): Play =>
    (script) => {
      const status = {
        lastAppliedRevision: revision,
        lastAttemptedRevision: revision,
        conditions: [{ type: 'Ready', status: 'True', lastTransitionTime: script.time() }],
        inventory: { entries: ['shop_web__Service', ...ids].map((id) => ({ id, v: 'v1' })) },
      }
      script.patch(kustomization, { status }, { manager: 'gotk-kustomize-controller', subresource: 'status' })
    }
  const id = 'shop_settings__ConfigMap'
  const flux: Play = (script) => {
    script.create(
      kustomization,
      { apiVersion: 'kustomize.toolkit.fluxcd.io/v1', kind: 'Kustomization', spec: {} },
      kubectl,
    )
    script.create(settings, configMap({ labels }), by('kustomize-controller'))
    applied('a', id)(script)
  }
  const [removed, deleted] = [['settings data.mode remove live - unknown-author'], ['settings delete unknown-author']]

  it.each<[string, Play[], string[]]>([
    ['an edit', [argo, set({ mode: 'x' }, by('argocd-server'))], ['settings data.mode replace live x']],
    ['no edit that was healed', [argo, set({ mode: 'x' }), set({ mode: 'live' }, by('argocd-controller'))], []],
    ['a removal while it is out of sync', [argo, removal, compared({ status: 'OutOfSync' })], removed],
    ['no removal once it is in sync', [argo, removal, compared({ status: 'Synced' })], []],
    ['a deletion that Argo CD misses', [argo, deletion, compared({ status: 'OutOfSync' })], deleted],
    ['no pruning', [argo, compared({ status: 'OutOfSync', requiresPruning: true }), deletion], []],
    ['no deletion once Git has dropped the object', [argo, deletion, compared(null)], []],
    ['no deletion with the Application', [argo, deletion, (script) => script.remove(application)], []],
    ['a removal that Flux has not applied over', [flux, removal, applied('a', id)], removed],
    ['no removal that a new revision has left', [flux, removal, applied('b', id)], []],
    ['a deletion of an object in the inventory', [flux, deletion], deleted],
    ["no deletion by Flux's garbage collection", [flux, deletion, applied('b')], []],
  ])('lists %s', async (_, steps, expected) => {
    expect(await linesAfter(inTurn(...steps))).toEqual(expected)
  })

  it('gives no all-clear for a deletion if the Application is in another cluster', async () => {
    const { drift } = await recorded(inTurn(synced, deletion))
    expect(await drift()).toMatchObject({ total: 0, isComplete: false })
    expect((await drift()).caveats.map(({ text }) => text)).toContainEqual(
      expect.stringMatching(/^1 deletion is not listed/),
    )
    expect(await linesAfter(inTurn(synced, deletion), { hasAuditLog: true })).toEqual(['settings delete'])
  })
})

describe('an edit whose history is missing', () => {
  const login = '/registry/secrets/shop/login'
  const secret = { apiVersion: 'v1', kind: 'Secret', metadata: ofRelease(), data: { word: btoa('canary-1') } }
  const withSecret = upgrade((script) => script.create(login, secret, by('helm')))
  const secretEdit: Play = (script) => script.patch(login, { data: { word: btoa('canary-2') } }, kubectl)

  it.each([false, true])('is found in managedFields, from an API server: %s', async (isListed) => {
    const { drift, lines } = await recorded(() => {}, { prepare: inTurn(installed, set({ note: 'x' })), isListed })
    expect(await lines()).toEqual(['settings data.note unknown - x before-recording'])
    const { items, caveats, isComplete } = await drift()
    expect(items).toMatchObject([
      { manager: 'kubectl-edit', at: '2026-12-31T23:02:00.000Z', revision: null, canUndo: false },
    ])
    expect([isComplete, caveats]).toMatchObject([
      true,
      [
        { kind: 'scope', text: expect.stringMatching(/^Without an audit log/) },
        { kind: 'gap', text: expect.stringMatching(/recording began/) },
      ],
    ])
  })

  it('is listed without fields for a Secret, until the next upgrade', async () => {
    const prepare = inTurn(withSecret, secretEdit)
    expect(await linesAfter(() => {}, { prepare })).toEqual(['login update before-recording'])
    expect(await linesAfter(upgrade(), { prepare })).toEqual([])
  })

  it('shows that a Secret differs, and nothing of its values', async () => {
    const { items } = await (await recorded(inTurn(withSecret, secretEdit))).drift()
    expect(items).toMatchObject([{ canUndo: false }])
    expect(items[0].fields).toEqual([{ path: 'data.word', op: 'replace', redacted: true }])
  })

  it('shows nothing of a sealed credential', async () => {
    const { drift } = await recorded(inTurn(installed, set({ url: 'postgres://shop:canary-3x9Zq7@db/shop' })))
    expect((await drift()).total).toBe(1)
    expect(JSON.stringify(await drift())).not.toContain('canary')
  })

  it('gives no all-clear if a value is encrypted', async () => {
    const encrypted: Play = ({ writes, atMs }) =>
      writes.push({ atMs, key: login, value: Buffer.from('k8s:enc:aescbc:v1:key1:\x01\x02') })
    expect(await (await recorded(inTurn(installed, encrypted))).drift()).toMatchObject({ total: 0, isComplete: false })
  })

  it.each<[string, Play[], string[]]>([
    [
      'a hand edit before a write by Helm',
      [set({ note: 'x' }), set({ timeout: '20s' }, by('helm'))],
      ['settings data.note add - x gap'],
    ],
    ['a removal', [removal, set({ ca: 'x' }, by('injector'))], ['settings data.mode remove live - gap']],
    ['no removal by Helm', [set({ mode: null, timeout: '20s' }, by('helm'))], []],
    ['a deletion', [deletion], ['settings delete gap']],
  ])('is found after a gap: %s', async (_, steps, expected) => {
    let script: ManagedScript
    const cluster = await recorded(inTurn(installed, (own) => (script = own)))
    inTurn(...steps)(script)
    const { value } = script.writes.at(-1)
    const version = { createRevision: 3n, modRevision: 20n, version: 3n, leaseId: 0n }
    const kvs = value === null ? [] : [{ type: 'put', key: Buffer.from(settings), value, ...version }]
    const describer = createDescriber({ prefixes: ['/registry'], fingerprintKey: Buffer.alloc(32, 1) })
    const [changes, target] = [createChangeWriter(cluster.writer, describer), { ...cluster, epoch: 1 }]
    const { from: fromKey, to: nextKey } = prefixRange(settings)
    const atMs = cluster.nowMs()
    await changes.appendPage(target, { kvs, fromKey, nextKey, pinned: 21n, recordedThrough: 4n, latestMs: atMs })
    const gap = { kind: 'lost', fromRevision: 5n, toRevision: 21n, reason: 'Compacted', atMs }
    await changes.finishResync(target, { through: 21n, gap })
    expect(await cluster.lines()).toEqual(expected)
    expect(linesOf(await cluster.drift({}, { ...cluster.reader }))).toEqual(expected)
    expect((await cluster.drift()).caveats.map(({ text }) => text).join()).toMatch(/Changes between .* can be missing/)
  })

  it('is the same after routine writes have expired', async () => {
    const status: Play = (script) => script.patch(settings, { status: { at: script.atMs } }, by('operator'))
    const cluster = await recorded(inTurn(installed, status, status, set({ timeout: '1s' }), status, status))
    await prune(cluster, allRoutine)
    expect(linesOf(await cluster.drift({}, { ...cluster.reader }))).toEqual(['settings data.timeout replace 10s 1s'])
  })

  it.each<[string, Play[], string]>([
    ['an addition', [set({ note: 'x' })], 'settings data.note unknown - x expired'],
    [
      'one before an upgrade',
      [set({ note: 'x' }), upgrade(set({ mode: 'y' }, by('helm')))],
      'settings data.note unknown - x expired',
    ],
    ['a removal', [removal], 'settings update expired'],
  ])('stays listed when retention has removed the version before %s', async (_, steps, expected) => {
    const cluster = await recorded(inTurn(installed, ...steps))
    await prune(cluster, { ...allRoutine, configuration: farFutureMs })
    expect(await cluster.lines()).toEqual([expected])
    expect(await cluster.drift()).toMatchObject({
      items: [{ canUndo: false }],
      caveats: expect.arrayContaining([expect.objectContaining({ kind: 'expired' })]),
    })
  })
})

describe('the list', () => {
  const twoTeams = inTurn(
    installed,
    (script) => install(script, 'bank'),
    set({ timeout: '1s' }),
    (script) => script.patch(settingsKey('bank'), { data: { ca: 'x' } }, by('bank-injector')),
    (script) => script.patch(settingsKey('bank'), { data: { mode: 'x' } }, kubectl),
  )

  it('shows a limited viewer no name or count from another namespace', async () => {
    const { drift, reader } = await recorded(twoTeams)
    const limited = limitedReader(reader, { role: 'viewer', clusters: null, namespaces: ['shop'] })
    expect(await drift()).toMatchObject({ total: 2, objects: 2, managedObjects: 2 })
    expect(await drift({}, limited)).toMatchObject({ total: 1, objects: 1, managedObjects: 1, otherManagers: [] })
    expect(JSON.stringify(await drift({}, limited))).not.toContain('bank')
    expect(await drift({ namespace: 'bank' }, limited)).toMatchObject({ total: 0, managedObjects: 0 })
  })

  it('has pages, a total and filters', async () => {
    const { drift } = await recorded(twoTeams)
    const first = await drift({ limit: '1' })
    expect(first).toMatchObject({ total: 2, items: [{ namespace: 'bank' }] })
    expect(await drift({ limit: '1', cursor: first.nextCursor })).toMatchObject({
      items: [{ namespace: 'shop' }],
      nextCursor: null,
    })
    expect(await drift({ q: 'TIMEOUT' })).toMatchObject({ total: 1, items: [{ namespace: 'shop' }] })
    expect(await drift({ namespace: 'bank' })).toMatchObject({ total: 1, managedObjects: 1 })
    await expect(drift({ cursor: 'x' })).rejects.toMatchObject({ code: 'BAD_REQUEST' })
  })

  it('reads no value again while only a status changes', async () => {
    const status: Play = (script) => script.patch(settings, { status: { at: script.atMs } }, by('operator'))
    const cluster = await scriptedCluster(inTurn(installed, set({ note: 'x' }), ...Array(8).fill(status)))
    let reads = 0
    const reader = { ...cluster.reader, valueAt: (...args) => ++reads && cluster.reader.valueAt(...args) }
    await cluster.runUntil(driftStartMs + 3 * minuteMs)
    await cluster.request('drift', {}, reader)
    reads = 0
    await cluster.runUntil(cluster.endMs)
    expect([(await cluster.request('drift', {}, reader)).total, reads]).toEqual([1, 0])
  })

  it('is printed with an exit code, which is never 0 for a recording that has stopped', async () => {
    const { databaseUrl } = await recorded(twoTeams)
    const run = (...args: string[]) => runCli(['drift', ...args], { env: { DATABASE_URL: databaseUrl } })
    const found = await run('-n', 'shop')
    expect(found).toMatchObject({ code: 1, err: expect.stringContaining('1 hand edit is in effect on 1 object.') })
    expect(found.out).toMatch(/^cm\/shop\/settings +data\.timeout +10s +1s +kubectl-edit /m)
    expect(await run('-n', 'other')).toMatchObject({ code: 5, out: '' })
  })
})

describe("a change's panel", () => {
  it.each<[string, Play[]]>([
    ['in-effect', []],
    ['reverted', [upgrade(set({ timeout: '10s' }, by('helm'))), upgrade(set({ timeout: '20s' }, by('helm')))]],
    ['replaced', [set({ timeout: '2s' })]],
    ['adopted', [upgrade()]],
    ['unmanaged', [upgrade(deletion)]],
  ])('says that an edit of a Helm object is %s', async (outcome, later) => {
    const cluster = await recorded(inTurn(installed, set({ timeout: '1s' }), ...later))
    const [, edit, next] = (await cluster.changes({ key: settings })).reverse()
    expect(await cluster.request('gitops', { revision: edit.revision })).toMatchObject({
      source: { tool: 'Helm', name: 'till' },
      manual: { outcome, revertedRevision: outcome === 'reverted' ? next.revision : null },
    })
  })

  it('tells the undo from the edit', async () => {
    const cluster = await recorded(inTurn(installed, set({ timeout: '1s' }), set({ timeout: '10s' })))
    const manualOf = async ({ revision }) => (await cluster.request('gitops', { revision })).manual?.outcome
    expect(await Promise.all((await cluster.changes({ key: settings })).map(manualOf))).toEqual([
      'restoring',
      'reverted',
      undefined,
    ])
  })
})

it('fires an alert that refers to the edit, and ends when the drift is gone', async () => {
  const rule = builtInRules.find(({ name }) => name === 'ConfigurationDrift')
  const lasts: Play = (script) => script.wait(20 * minuteMs)
  const play = inTurn(
    installed,
    set({ note: 'a' }),
    set({ note: null }, by(null)),
    lasts,
    set({ mode: 'canary' }),
    lasts,
    set({ mode: 'live' }),
  )
  const cluster = await scriptedCluster(play, { rules: [{ ...rule, enabled: true }] })
  await cluster.runUntil(cluster.endMs + 5 * minuteMs, minuteMs)
  expect(await cluster.fired()).toMatchObject([
    {
      summary: 'prod: configmaps shop/settings differs from what Helm applied',
      annotations: { description: expect.stringMatching(/^Hand edits in effect: 1\. The latest: .*canary/) },
    },
  ])
  expect(JSON.stringify(await cluster.fired({ asStored: true }))).not.toMatch(/canary|till/)
  expect((await cluster.transitions()).at(-1)).toMatchObject({ kind: 'resolved' })
})
