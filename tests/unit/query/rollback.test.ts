// @module-tag slow

import { readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { text } from 'node:stream/consumers'
import { describe, expect, it, onTestFinished } from 'vitest'
import { parseAllDocuments } from 'yaml'
import { limitedReader } from '@/lib/access/limitedReader'
import { endpoints } from '@/lib/contract'
import { exportKeys } from '@/lib/query/evidence/export'
import { rollback } from '@/lib/query/restore/rollback'
import type { ChangeInput } from '@/lib/store'
import { liveStatus } from '../../support/history/liveStatus'
import { runCli } from '../../support/product/runCli'
import { sealedHistory } from '../store/sealedHistory'
import { temporaryFolder, testDatabase } from '../store/testDatabase'
import { change, timeOf } from '../workloads/testObjects'

const object = (apiVersion: string, kind: string, name: string, parts: object = {}, metadata: object = {}) => ({
  apiVersion,
  kind,
  metadata: { name, namespace: 'shop', uid: name, ...metadata },
  ...parts,
})
const created = { op: 'create' } as const

const webKey = '/registry/deployments/shop/web'
const web = (revision: number, image: string, metadata: { annotations?: object; labels?: object } = {}, more = {}) => {
  const annotations = { 'deployment.kubernetes.io/revision': String(revision), ...metadata.annotations }
  const parts = { spec: { image }, status: { observedGeneration: revision } }
  const manifest = object('apps/v1', 'Deployment', 'web', parts, { generation: revision, ...metadata, annotations })
  return change(revision, 'deployments', manifest, 'web', more)
}

const crdKey = '/registry/apiextensions.k8s.io/customresourcedefinitions/widgets.example.com'
const ofRelease = { namespace: undefined, annotations: { 'meta.helm.sh/release-name': 'operator' } }
const crdObject = object('apiextensions.k8s.io/v1', 'CustomResourceDefinition', 'widgets.example.com', {}, ofRelease)
const crd = (revision: number, manifest: typeof crdObject | null, more = {}) =>
  change(revision, 'customresourcedefinitions', manifest, 'widgets.example.com', {
    key: Buffer.from(crdKey),
    namespace: null,
    ...more,
  })
const widgetKey = '/registry/example.com/widgets/shop/blue'
const withWidget = [
  crd(1, crdObject, created),
  change(2, 'widgets.example.com', object('example.com/v1', 'Widget', 'blue'), 'blue', created),
]
const crdDeleted = [
  ...withWidget,
  crd(3, crdObject, { marks: ['deletion-requested'] }),
  change(4, 'widgets.example.com', null, 'blue'),
  crd(5, null),
]

async function recorded(changes: readonly ChangeInput[], namespaces: string[] | null = null, status = {}) {
  const { reader, append, writer, cluster } = await testDatabase()
  await append(changes)
  await writer.writeStatusDocument(cluster, liveStatus(timeOf(100), status))
  const grant = { role: 'viewer', clusters: null, namespaces } as const
  const scope = { reader: limitedReader(reader, grant), nowMs: timeOf(100), version: 'test' }
  return {
    prepare: async (query: object) =>
      endpoints.rollback.response.parse(
        await rollback(scope, { cluster: 'prod', ...endpoints.rollback.query.parse(query) }),
      ),
    async exported(query: object) {
      let text = ''
      const { pieces } = await exportKeys(scope, { cluster: 'prod', ...endpoints.export.query.parse(query) })
      for await (const piece of pieces) text += piece
      return text
    },
  }
}
const kindsIn = (text = '') => [...parseAllDocuments(text)].map((document) => document.get('kind'))

describe('the rollback of a change', () => {
  it('previews the document in its file, and patches only what differs', async () => {
    const { prepare, exported } = await recorded([web(1, 'web:1', {}, created), web(2, 'web:bad')])
    const { file, commands, objects, advice } = await prepare({ key: webKey, undo: '2' })
    expect(objects[0].unified.match(/^[-+] .*/gm)).toEqual(['-  image: web:bad', '+  image: web:1'])
    expect(file.text).toContain(objects[0].after)
    expect(await exported(file.exportQuery)).toBe(file.text)
    expect([file.name, commands, advice.map(({ text }) => text)]).toEqual([
      'prod-deployments-shop-web-r1.yaml',
      [expect.stringMatching(/^kubectl --context "\$\{CONTEXT_OF_prod:\?\}" patch deployment.v1.apps\/web -n shop /)],
      [],
    ])
    expect(JSON.parse(/ -p '(.*)'$/.exec(commands[0])[1])).toEqual([
      { op: 'test', path: '/metadata/uid', value: 'web' },
      { op: 'test', path: '/spec/image', value: 'web:bad' },
      { op: 'replace', path: '/spec/image', value: 'web:1' },
    ])
  })

  it('names and counts only the left-out objects in the namespaces of the viewer', async () => {
    const applied = { manager: 'kubectl-client-side-apply', atMs: timeOf(2) }
    const map = (revision: number, namespace: string, name: string) =>
      change(revision, 'configmaps', object('v1', 'ConfigMap', name, {}, { namespace }), name, {
        ...created,
        ...applied,
        namespace,
        key: Buffer.from(`/registry/configmaps/${namespace}/${name}`),
      })
    const changes = [
      web(1, 'a', {}, created),
      web(2, 'b', {}, applied),
      map(3, 'payroll', 'salaries'),
      map(4, 'shop', 'prices'),
      crd(5, crdObject, { ...created, ...applied }),
    ]
    const responseFor = async (namespaces: string[] | null) =>
      JSON.stringify(await (await recorded(changes, namespaces)).prepare({ key: webKey, undo: '2' }))
    expect(await responseFor(null)).toMatch(/3 other objects.*Left out: ConfigMap payroll\/salaries.*widgets/)
    const limited = await responseFor(['shop'])
    expect(limited).toContain('wrote 1 other object, which this does not undo. Left out: ConfigMap shop/prices.')
    expect(limited).not.toMatch(/payroll|salaries|widgets|other objects/)
  })

  it('has no conflict while a field is as the change left it, and has nothing to apply once the change is reverted', async () => {
    const { prepare } = await recorded([web(1, 'a', {}, created), web(2, 'b'), web(3, 'c'), web(4, 'b')])
    expect(await prepare({ key: webKey, undo: '2' })).toMatchObject({
      commands: [expect.stringContaining('"value":"a"')],
      advice: [],
    })
    expect(await prepare({ key: webKey, undo: '3' })).toMatchObject({ file: null, commands: [], unchanged: 1 })
  })

  it('undoes the objects of a sync that have no conflict, and names the other', async () => {
    const synced = { manager: 'kustomize-controller', atMs: timeOf(3) }
    const labelled = (more = {}) => ({ labels: { 'kustomize.toolkit.fluxcd.io/name': 'apps', ...more } })
    const map = (revision: number, size: string, more = {}) =>
      change(revision, 'configmaps', object('v1', 'ConfigMap', 'pool', { data: { size } }, labelled()), 'pool', more)
    const { prepare } = await recorded([
      web(1, 'a', labelled(), created),
      map(2, '1', created),
      web(3, 'b', labelled(), synced),
      map(4, '2', synced),
      web(60, 'b', labelled({ later: '1' })),
      map(61, '3'),
    ])
    const { objects, file, commands, advice } = await prepare({ key: webKey, undo: '3' })
    expect(objects.flatMap(({ unified }) => unified.match(/^[-+] .*/gm))).toEqual(['-  image: b', '+  image: a'])
    expect(file.text).toContain(objects[0].after)
    expect(commands).toEqual([expect.stringContaining(' patch deployment')])
    expect(advice).toContainEqual({ kind: 'conflict', text: expect.stringMatching(/shop\/pool .* \/data\/size/) })
  })

  it('deletes a created object, but not one whose earlier versions are unknown', async () => {
    const found = await (await recorded([web(1, 'a', {}, created)])).prepare({ key: webKey, undo: '1' })
    expect(found).toMatchObject({
      file: null,
      commands: [expect.stringMatching(/ delete .*\/web\?uid=web&/)],
      advice: [],
    })
    const listed = await recorded([web(1, 'a', {}, { ...created, origin: 'resync' })])
    await expect(listed.prepare({ key: webKey, undo: '1' })).rejects.toMatchObject({ code: 'NOT_FOUND' })
  })

  it('undoes an operation that created objects, and names the one that was replaced since', async () => {
    const applied = { manager: 'kubectl-client-side-apply', atMs: timeOf(2) }
    const map = (revision: number, name: string, uid: string, more: object) =>
      change(revision, 'configmaps', object('v1', 'ConfigMap', name, { data: { revision } }, { uid }), name, more)
    const { prepare } = await recorded([
      web(1, 'a', {}, created),
      web(2, 'b', {}, applied),
      map(3, 'prices', 'first', { ...created, ...applied }),
      map(5, 'taken', 'second', { ...created, ...applied }),
      change(60, 'configmaps', null, 'taken'),
      map(61, 'taken', 'third', created),
    ])
    // Only their time ties these writes together, so they can be from two people.
    expect(await prepare({ key: webKey, undo: '2' })).toMatchObject({
      commands: [expect.stringMatching(/ patch deployment.v1.apps\/web /)],
      advice: [{ kind: 'operation', text: expect.stringContaining('shop/prices') }],
      related: 2,
    })
    const { commands, advice } = await prepare({ key: webKey, undo: '2', related: 'true' })
    expect(commands.toSorted()).toEqual([
      expect.stringMatching(/delete .*prices\?uid=first&/),
      expect.stringMatching(/ patch deployment.v1.apps\/web /),
    ])
    expect(advice).toMatchObject([
      { kind: 'operation' },
      { kind: 'manual', text: expect.stringContaining('shop/taken') },
    ])
  })

  it('warns of the edits of a created object, and keeps another object of its name', async () => {
    const edited = [web(1, 'a', {}, created), web(2, 'b')]
    const found = await (await recorded(edited)).prepare({ key: webKey, undo: '1' })
    expect(found.advice).toMatchObject([{ kind: 'later-changes', text: expect.stringContaining('revision 2') }])
    const replaced = [...edited, change(3, 'deployments', null, 'web'), web(4, 'a', { uid: 'other' }, created)]
    expect(await (await recorded(replaced)).prepare({ key: webKey, undo: '1' })).toMatchObject({
      commands: [],
      advice: [{ kind: 'manual', text: expect.stringMatching(/shop\/web .* is another one/) }],
    })
  })

  it.each([
    [1n, 1, 'has changed again'],
    [2n, 0, 'is another one'],
    [0n, 0, 'It is unknown whether'],
  ])('tells Secrets apart by their revision of creation, %i', async (createRevision, commands, warning) => {
    const secret = (revision: number, more: object) =>
      change(revision, 'secrets', null, 'key', { fingerprint: new Uint8Array(32).fill(revision), ...more })
    const { prepare } = await recorded([secret(1, created), secret(2, { op: 'update', createRevision })])
    const found = await prepare({ key: '/registry/secrets/shop/key', undo: '1' })
    expect([found.commands.length, found.advice.map(({ text }) => text)]).toEqual([
      commands,
      [expect.stringContaining(warning)],
    ])
  })

  it('does not take a write that leaves the manifest as it is for a later change', async () => {
    const later = web(3, 'b', {}, { significance: 'metadata', manager: 'kube-controller-manager' })
    const { prepare } = await recorded([web(1, 'a', {}, created), web(2, 'b'), later])
    expect((await prepare({ key: webKey, undo: '2' })).advice.map(({ text }) => text)).toEqual([])
  })

  it('gives no command to delete a CustomResourceDefinition, which would also delete its objects', async () => {
    expect((await (await recorded(withWidget)).prepare({ key: crdKey, undo: '1' })).commands).toEqual([])
  })

  it('leaves a Helm release to Helm', async () => {
    const name = 'sh.helm.release.v1.till.v3'
    const { prepare } = await recorded([
      change(1, 'secrets', null, name, { ...created, fingerprint: new Uint8Array(32) }),
    ])
    const { commands } = await prepare({ key: `/registry/secrets/shop/${name}`, undo: '1' })
    expect(commands).toEqual([
      expect.stringMatching(/ = 1 \]; then helm --kube-context \S+CONTEXT_OF_prod\S+ rollback till 2 -n shop;/),
    ])
  })

  it('shows nothing of another namespace to a limited user', async () => {
    const { prepare } = await recorded([web(1, 'a', {}, created), web(2, 'b')], ['other'])
    for (const query of [
      { key: webKey, undo: '2' },
      { key: webKey, at: '1' },
      { namespace: 'shop', at: '1' },
    ])
      await expect(prepare(query)).rejects.toMatchObject({ code: 'NOT_FOUND' })
  })
})

describe('a deleted CustomResourceDefinition', () => {
  it.each([
    { key: widgetKey, at: '2' },
    { key: widgetKey, undo: '4' },
    { key: crdKey, undo: '3' },
    { key: crdKey, undo: '5' },
    { namespace: 'shop', at: '2' },
    { namespace: 'shop', app: 'blue', at: '2' },
    { prefix: '/registry/example.com/', at: '2' },
  ])('is restored before its objects for the query %j', async (query) => {
    const { prepare, exported } = await recorded(crdDeleted, null, { commandContext: 'prod' })
    const { file, commands } = await prepare(query)
    expect(kindsIn(file.text)).toEqual(['CustomResourceDefinition', 'Widget'])
    const [create, wait] = [
      `kubectl --context prod create -f ${file.name}`,
      'kubectl --context prod wait --for=condition=Established crd/widgets.example.com',
    ]
    expect(commands).toEqual([create, wait, create])
    expect(await exported(file.exportQuery)).toContain(`#   ${wait}; kubectl --context prod create -f FILE`)
  })

  it('is restored with the app that owned it, with a note about the objects of other apps', async () => {
    const { file, advice } = await (await recorded(crdDeleted)).prepare({
      namespace: 'shop',
      app: 'operator',
      at: '2',
    })
    expect(kindsIn(file.text)).toEqual(['CustomResourceDefinition'])
    expect(advice.map(({ text }) => text).at(-1)).toContain('export the prefix /registry/example.com/widgets/')
  })

  it('is left out if it still exists, or if the user cannot read it', async () => {
    const query = { key: widgetKey, at: '2' }
    const existing = await recorded([...withWidget, change(3, 'widgets.example.com', null, 'blue')])
    expect(kindsIn(await existing.exported(query))).toEqual(['Widget'])
    expect(kindsIn(await (await recorded(crdDeleted, ['shop'])).exported(query))).toEqual(['Widget'])
  })
})

it('restores the deleted Namespace of an object, and the objects of a deleted Namespace', async () => {
  const namespace = (revision: number, exists: boolean) =>
    change(
      revision,
      'namespaces',
      exists ? object('v1', 'Namespace', 'shop', {}, { namespace: undefined }) : null,
      'shop',
      {
        key: Buffer.from('/registry/namespaces/shop'),
        namespace: null,
        marks: revision === 3 ? ['deletion-requested'] : [],
      },
    )
  const gone = change(4, 'deployments', null, 'web')
  const { prepare } = await recorded([namespace(1, true), web(2, 'a'), namespace(3, true), gone, namespace(5, false)])
  for (const query of [
    { key: webKey, undo: '4' },
    { key: '/registry/namespaces/shop', undo: '5' },
  ])
    expect(kindsIn((await prepare(query)).file.text)).toEqual(['Namespace', 'Deployment'])
})

describe('a tool that would undo the rollback', () => {
  const tracked = { annotations: { 'argocd.argoproj.io/tracking-id': 'store:apps/Deployment:shop/web' } }
  const application = (spec: object) =>
    change(3, 'applications.argoproj.io', object('argoproj.io/v1alpha1', 'Application', 'store', { spec }), 'store')
  it.each<[string, object, ChangeInput[]]>([
    [
      'Argo CD Application store has self-healing',
      tracked,
      [application({ syncPolicy: { automated: { selfHeal: true } } })],
    ],
    ['Argo CD Application store may undo this rollback at its next sync', tracked, []],
    ['Argo CD Application store may undo', { labels: { 'app.kubernetes.io/instance': 'store' } }, [application({})]],
    ['Flux Kustomization apps may undo', { labels: { 'kustomize.toolkit.fluxcd.io/name': 'apps' } }, []],
    ['Helm release till', { annotations: { 'meta.helm.sh/release-name': 'till' } }, []],
    ['Shop main controls', { ownerReferences: [{ kind: 'Shop', name: 'main', uid: 'u', controller: true }] }, []],
  ])('is named: %s', async (warning, metadata, more) => {
    const { prepare } = await recorded([web(1, 'a', metadata), web(2, 'b', metadata), ...more])
    expect((await prepare({ key: webKey, at: '1' })).advice.map(({ text }) => text)).toEqual([
      expect.stringContaining(warning),
    ])
  })

  it('is not guessed from the instance label alone', async () => {
    const metadata = { labels: { 'app.kubernetes.io/instance': 'store' } }
    const { prepare } = await recorded([web(1, 'a', metadata), web(2, 'b', metadata)])
    expect((await prepare({ key: webKey, at: '1' })).advice.map(({ text }) => text)).toEqual([])
  })
})

it('saves a manifest that is too large to inline, can save it again, and never overwrites an edited file', async () => {
  const { append, databaseUrl, reader } = await testDatabase()
  const data = { text: 'a'.repeat(900_000) }
  const names = ['a', 'b', 'c', 'd', 'e']
  await append([
    ...names.map((name, index) =>
      change(index + 1, 'configmaps', object('v1', 'ConfigMap', name, { data }), name, created),
    ),
    ...names.map((name, index) => change(index + 6, 'configmaps', null, name)),
  ])
  const startFolder = process.cwd()
  process.chdir(temporaryFolder())
  onTestFinished(() => process.chdir(startFolder))
  const run = (...flags) =>
    runCli(['rollback', '-n', 'shop', '--at', '5', ...flags], { env: { DATABASE_URL: databaseUrl } })

  expect([(await run()).code, (await run()).code]).toEqual([0, 0])
  const [file] = readdirSync('.')
  expect(statSync(file).size).toBeGreaterThan(4 * 1024 * 1024)
  expect(readFileSync(file, 'utf8').match(/^ {2}resourceVersion: /gm)).toHaveLength(names.length)

  const { file: previewed } = JSON.parse((await run('--json')).out)
  await append([change(11, 'configmaps', object('v1', 'ConfigMap', 'b', {}), 'b', created)])
  const scope = { reader, nowMs: Date.now(), version: 'test', signal: new AbortController().signal }
  const { pieces } = await exportKeys(scope, { cluster: 'prod', format: 'yaml', ...previewed.exportQuery, epoch: 1 })
  expect((await text(pieces)).match(/(?<=^ {2}resourceVersion: ")\d+/gm)).toEqual(['1', '2', '3', '4', '5'])

  writeFileSync(file, 'edited')
  expect((await run()).err).toContain('already exists with other content')
})

it('saves the transaction of a plain key again after another write, unless it was edited', async () => {
  const history = await sealedHistory()
  for (const value of ['a', 'b']) await history.put('/app/mode', value)
  const startFolder = process.cwd()
  process.chdir(temporaryFolder())
  onTestFinished(() => process.chdir(startFolder))
  const run = () => runCli(['rollback', '/app/mode'], { env: { DATABASE_URL: history.databaseUrl } })

  expect((await run()).code).toBe(0)
  await history.put('/app/other', 'x')
  expect((await run()).code).toBe(0)
  writeFileSync('undo-r3.txn', 'edited')
  expect((await run()).err).toContain('already exists with other content')
})

it('does not overwrite the manifest of another object with the same name', async () => {
  const { append, databaseUrl } = await testDatabase()
  await append([
    web(1, 'a', {}, created),
    change(2, 'configmaps', object('v1', 'ConfigMap', 'web'), 'web', created),
    change(3, 'configmaps', null, 'web'),
    change(4, 'deployments', null, 'web'),
  ])
  const startFolder = process.cwd()
  process.chdir(temporaryFolder())
  onTestFinished(() => process.chdir(startFolder))
  const run = (key: string) => runCli(['rollback', key, '--at', '2'], { env: { DATABASE_URL: databaseUrl } })

  expect([(await run(webKey)).code, (await run('deploy/shop/web')).code]).toEqual([0, 0])
  expect((await run('cm/shop/web')).code).toBe(0)
  const files = ['prod-deployments-shop-web-r2.yaml', 'prod-configmaps-shop-web-r2.yaml']
  expect(files.map((name) => kindsIn(readFileSync(name, 'utf8')))).toEqual([['Deployment'], ['ConfigMap']])
  writeFileSync(files[1], 'edited')
  const other = await run('cm/shop/web')
  expect(other.err).toContain('already exists with other content')
  expect(other.out).not.toContain('kubectl')
  expect(readFileSync(files[1], 'utf8')).toBe('edited')
})

it('labels each diff by the freshness of its own resource', async () => {
  const settings = (revision: number, more = {}) =>
    change(revision, 'configmaps', object('v1', 'ConfigMap', 'app', { data: { pool: `${revision}` } }), 'app', more)
  const outdatedResources = [
    { resource: 'deployments.apps', asOf: '2026-01-01T00:00:09.000Z', reason: 'unreadable', cause: 'forbidden' },
  ]
  const changes = [web(1, 'a', {}, created), settings(2, created), web(3, 'b'), settings(4)]
  const { prepare } = await recorded(changes, null, { outdatedResources })
  const { objects, advice } = await prepare({ namespace: 'shop', at: '2' })
  expect(objects.map(({ unified }) => /^--- .*/m.exec(unified)[0]).sort()).toEqual([
    expect.stringMatching(/ConfigMap.*now/),
    expect.stringMatching(/Deployment.*as of 2026-01-01T00:00:09Z/),
  ])
  expect(advice.map(({ text }) => text)[0]).toContain('no longer permitted to read deployments.apps')
})

describe('the rollback of a volume', () => {
  const key = '/registry/persistentvolumes/disk'
  function volume(revision: number, policy: string, phase: string, uid: string | null = 'old', labels = {}) {
    const claim = uid && { claimRef: { name: 'data', namespace: 'shop', uid } }
    const parts = { spec: { persistentVolumeReclaimPolicy: policy, ...claim }, status: { phase } }
    const manifest = object('v1', 'PersistentVolume', 'disk', parts, { namespace: undefined, labels })
    return change(revision, 'persistentvolumes', manifest, 'disk', { key: Buffer.from(key), namespace: null })
  }
  const undone = async (...changes: ChangeInput[]) => (await recorded(changes)).prepare({ key, undo: '2' })
  const restored = ({ file }) => parseAllDocuments(file.text)[0].toJS()

  it.each([
    ['Released', undefined],
    ['Bound', 'old'],
  ])('never leaves the policy Delete with a deleted claim if it is %s', async (phase, uid) => {
    const plan = await undone(volume(1, 'Delete', 'Bound'), volume(2, 'Retain', 'Bound'), volume(3, 'Retain', phase))
    expect(plan).toMatchObject({
      commands: [expect.stringContaining(' replace ')],
      noPatchReason: expect.stringContaining('disk'),
    })
    expect(restored(plan).metadata.resourceVersion).toBe('3')
    expect(restored(plan).spec.claimRef.uid).toBe(uid)
  })

  it.each([
    ['Released', 'old'],
    ['Available', null],
  ])('keeps the present claim if it was %s', async (phase, uid) => {
    const plan = await undone(
      volume(1, 'Retain', phase, uid),
      volume(2, 'Retain', phase, 'new'),
      volume(3, 'Delete', 'Bound', 'new'),
    )
    expect(plan.patch).toBeUndefined()
    expect(restored(plan).spec.claimRef.uid).toBe('new')
  })

  it('makes a released one available for its claim', async () => {
    const { prepare } = await recorded([volume(1, 'Retain', 'Bound'), volume(2, 'Retain', 'Released')])
    const plan = await prepare({ key, at: '1' })
    expect(plan.commands).toHaveLength(1)
    expect(restored(plan).spec.claimRef).toEqual({ name: 'data', namespace: 'shop' })
  })

  it('does not offer the data of a released one to any claim, and warns of the policy Delete', async () => {
    const { prepare } = await recorded([volume(1, 'Delete', 'Available', null), volume(2, 'Retain', 'Released')])
    const plan = await prepare({ key, at: '1' })
    expect(restored(plan).spec.claimRef).toEqual({ name: 'data', namespace: 'shop' })
    expect(plan.advice.map(({ text }) => text).join()).toContain('deletes its data')
  })

  it('patches any other field', async () => {
    const plan = await undone(
      ...[1, 2].map((revision) => volume(revision, 'Delete', 'Bound', 'old', { tier: `${revision}` })),
    )
    expect([...plan.commands, plan.patch.command]).toEqual(Array(2).fill(expect.stringContaining(' patch ')))
  })
})
