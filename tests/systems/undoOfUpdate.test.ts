// @module-tag etcd
// @module-tag kubernetes

import { execFile } from 'node:child_process'
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { promisify } from 'node:util'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { type CollectorHarness, createCollectorHarness } from '../support/collector/collectorHarness'
import { etcdBinary } from '../support/etcd/etcdBinaries'
import { type ControlPlane, startControlPlane } from '../support/kubernetes/controlPlane'
import { program } from '../support/processes/programs'
import { runCli } from '../support/product/runCli'
import { until } from '../support/until'

/** Runs the `commands` of `rollback --undo --json` as a script would, with the kuberc that Kubernetes suggests. */

let plane: ControlPlane
let env: Record<string, string>
const sources: Record<string, CollectorHarness> = {}
const folder = mkdtempSync(join(tmpdir(), 'etcdscope-undo-'))
const kuberc = {
  apiVersion: 'kubectl.config.k8s.io/v1beta1',
  kind: 'Preference',
  defaults: [
    { command: 'apply', options: [{ name: 'server-side', default: 'true' }] },
    {
      command: 'delete',
      options: [
        { name: 'interactive', default: 'true' },
        { name: 'cascade', default: 'orphan' },
      ],
    },
  ],
}

beforeAll(async () => {
  plane = await startControlPlane({ withControllers: false })
  const { ca, caFile } = plane.etcd.certificates
  sources.kube = await createCollectorHarness({ endpoints: [] })
  await sources.kube.start({ kubernetes: { kubeconfig: plane.kubeconfig, context: 'test' } })
  sources.direct = await createCollectorHarness(plane.etcd)
  await sources.direct.start({ commandContext: 'test', tls: { ca, cert: null, key: null, serverName: null } })
  mkdirSync(join(folder, '.kube'))
  writeFileSync(join(folder, '.kube/kuberc'), JSON.stringify(kuberc))
  const programs = [program('kubectl'), (await etcdBinary('3.5')).etcdctl]
  const PATH = [...programs.map((file) => dirname(file)), process.env.PATH].join(':')
  env = { PATH, HOME: folder, KUBECONFIG: plane.kubeconfig, ETCDCTL_CACERT: caFile }
  for (const source of Object.keys(sources)) await settle(source)
})
afterAll(async () => {
  for (const source of Object.values(sources)) await source.dispose()
  await plane?.stop()
  rmSync(folder, { recursive: true })
})

const cli = (source: string, ...args: string[]) => runCli(args, { env: { DATABASE_URL: sources[source].databaseUrl } })

/** Every write has its own manager, so that none share an operation. */
let writes = 0
async function write(args: string[], input?: object): Promise<string> {
  const flags = [`--field-manager=editor-${writes++}`, '-o', 'jsonpath={.metadata.resourceVersion}']
  return plane.kubectl([...args, ...flags], input && JSON.stringify(input))
}

async function settle(source: string): Promise<void> {
  const revision = await write(['create', 'cm', `marker-${writes}`, '-n', 'default'])
  await until('the marker', async () => {
    const { cluster } = JSON.parse((await cli(source, 'status', '--json')).out || '[]')[0] ?? {}
    return cluster?.state === 'live' && BigInt(cluster.storedRevision ?? 0) >= BigInt(revision)
  })
}

async function prepare(source: string, ...args: string[]) {
  await settle(source)
  const { code, out, err } = await cli(source, 'rollback', ...args, '--json')
  expect(out, err).not.toBe('')
  return { code, ...JSON.parse(out) }
}

async function apply({ file, commands }): Promise<string> {
  expect(commands).not.toEqual([])
  // Turning the kuberc off would also suspend its policy for credential plugins.
  expect(commands.join()).not.toContain('KUBERC')
  if (file !== null) writeFileSync(join(folder, file.name), file.text)
  return (await promisify(execFile)('sh', ['-ec', commands.join(' && ')], { cwd: folder, env })).stdout
}

describe.each(['direct', 'kube'])('from the %s recording, the undo', (source) => {
  const inNamespace = ['-n', source]
  const read = async (object: string) => JSON.parse(await plane.kubectl(['get', object, ...inNamespace, '-o', 'json']))
  const create = (manifest: object) => write(['create', ...inNamespace, '-f', '-'], manifest)
  const edit = (object: string, patch: object) =>
    write([
      'patch',
      object,
      ...inNamespace,
      '-p',
      JSON.stringify(patch),
      ...(Array.isArray(patch) ? ['--type=json'] : []),
    ])
  const undo = (object: string, revision: string) => prepare(source, object, ...inNamespace, '--undo', revision)
  const asHelm = (manifest: object) =>
    plane.tryKubectl(
      ['apply', ...inNamespace, '--server-side', '--field-manager=helm', '-f', '-'],
      JSON.stringify(manifest),
    )
  beforeAll(() => plane.kubectl(['create', 'namespace', source]))

  const inPod = (spec: object) => ({ spec: { template: { spec } } })
  const inContainer = (fields: object) => inPod({ containers: [{ name: 'web', ...fields }] })
  const deployment = (name: string, container: object = {}) => ({
    apiVersion: 'apps/v1',
    kind: 'Deployment',
    metadata: { name },
    spec: {
      selector: { matchLabels: { app: 'web' } },
      template: {
        metadata: { labels: { app: 'web' } },
        spec: { containers: [{ name: 'web', image: 'web:1', ...container }] },
      },
    },
  })
  const configMap = (name: string, data: object) => ({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name }, data })
  const rule = (host: string | undefined, name: string) => ({
    host,
    http: { paths: [{ path: '/', pathType: 'Prefix', backend: { service: { name, port: { number: 80 } } } }] },
  })
  const ingress = (name: string, ...rules: object[]) => ({
    apiVersion: 'networking.k8s.io/v1',
    kind: 'Ingress',
    metadata: { name },
    spec: { rules },
  })
  const newBackend = [{ op: 'replace', path: '/spec/rules/0/http/paths/0/backend/service/name', value: 'bad' }]
  const newRule = (host: string) => [{ op: 'add', path: '/spec/rules/0', value: rule(host, 'later') }]
  const url = 'postgres://app:c4n4ry-1@db/shop'
  const withUrl = { env: [{ name: 'DB', value: url }] }
  const newImage = inContainer({ image: 'web:2' })
  const probe = (fields: object) => inContainer({ readinessProbe: fields })
  const tolerations = (...keys: string[]) => inPod({ tolerations: keys.map((key) => ({ key, operator: 'Exists' })) })

  // The API server makes the expected object from a twin that gets only the later edit.
  it.each<[string, (name: string) => object, object, object, object?]>([
    ['variable', deployment, inContainer({ env: [{ name: 'A', value: '1' }] }), newImage],
    [
      'backend',
      (name) => ingress(name, rule('a.example', 'a'), rule(undefined, 'rest')),
      newBackend,
      newRule('b.example'),
    ],
    ['toleration', deployment, tolerations('a'), tolerations('a', 'b'), tolerations('b')],
    [
      'probe',
      (name) => deployment(name, { readinessProbe: { httpGet: { port: 80, path: '/a' } } }),
      probe({ httpGet: { path: '/b' } }),
      probe({ timeoutSeconds: 9 }),
    ],
    ['large-entry', (name) => configMap(name, { a: '1' }), { data: { a: 'x'.repeat(20_000) } }, { data: { b: '2' } }],
    [
      'entry-beside-a-redacted-one',
      (name) => configMap(name, { url }),
      { data: { a: 'x'.repeat(20_000) } },
      { data: { b: '2' } },
    ],
    ['redacted-variable', deployment, inContainer(withUrl), newImage],
    [
      'removal-beside-a-redacted-variable',
      (name) => deployment(name, { env: [{ name: 'A', value: '1' }, ...withUrl.env] }),
      inContainer({ env: [{ name: 'A', $patch: 'delete' }] }),
      newImage,
    ],
    [
      'argument-beside-a-redacted-one',
      (name) => deployment(name, { args: ['--workers=4', url, '-v'] }),
      inContainer({ args: ['--workers=8', '--retries=1', url] }),
      newImage,
    ],
    [
      'immutable-flag',
      (name) => configMap(name, { a: '1' }),
      { immutable: true },
      { metadata: { labels: { a: 'b' } } },
    ],
    ['entry-that-is-now-immutable', (name) => configMap(name, { a: '1' }), { data: { a: '2' } }, { immutable: true }],
  ])('of a %s keeps a later edit', async (name, manifestOf, bad, later, laterAlone = later) => {
    const [object, twin] = [name, `${name}-twin`].map((one) => `${manifestOf(one).kind.toLowerCase()}/${one}`)
    for (const one of [name, `${name}-twin`]) await create(manifestOf(one))
    const revision = await edit(object, bad)
    await edit(object, later)
    await edit(twin, laterAlone)
    const plan = await undo(object, revision)
    expect(plan.commands.join()).not.toMatch(/redacted,|c4n4ry/)
    await apply(plan)
    const contentOf = ({ metadata, ...content }) => ({ labels: metadata.labels, ...content })
    expect([plan.code, contentOf(await read(object))]).toEqual([0, contentOf(await read(twin))])
  })

  it('reports a conflict if the field has changed again, and --at restores the whole version', async () => {
    const good = await create(deployment('again'))
    const revision = await edit('deploy/again', inContainer({ image: 'web:bad' }))
    await edit('deploy/again', inContainer({ image: 'web:fixed', args: ['-v'] }))
    expect(await undo('deploy/again', revision)).toMatchObject({
      code: 4,
      file: null,
      commands: [],
      advice: [{ kind: 'conflict', text: expect.stringContaining('/spec/template/spec/containers/0/image') }],
    })
    await apply(await prepare(source, 'deploy/again', ...inNamespace, '--at', good))
    const [{ image, args }] = (await read('deploy/again')).spec.template.spec.containers
    expect([image, args]).toEqual(['web:1', undefined])
  })

  it('reports a conflict if a host is not unique, or if the object has been deleted', async () => {
    await create(ingress('twice', rule('a.example', 'a')))
    const revision = await edit('ingress/twice', newBackend)
    await edit('ingress/twice', newRule('a.example'))
    expect(await undo('ingress/twice', revision)).toMatchObject({ code: 4, commands: [] })
    await plane.kubectl(['delete', 'ingress/twice', ...inNamespace])
    await until('the deletion', async () =>
      (await undo('ingress/twice', revision)).advice
        .map(({ text }) => text)
        .join()
        .includes('deleted'),
    )
    expect(await undo('ingress/twice', revision)).toMatchObject({ code: 4, commands: [] })
  })

  it('does not remove a redacted variable that has changed since the preview, and never writes a placeholder', async () => {
    await create(deployment('rotated'))
    const plan = await undo('deploy/rotated', await edit('deploy/rotated', inContainer(withUrl)))
    const rotation = await edit(
      'deploy/rotated',
      inContainer({ env: [{ name: 'DB', value: url.replace('-1', '-2') }] }),
    )
    await expect(apply(plan)).rejects.toThrow('rejected')
    expect((await undo('deploy/rotated', rotation)).commands).toEqual([])
  })

  it('of a creation runs', async () => {
    for (const [name, kind] of [
      ['cm/made', 'ConfigMap'],
      ['secret/made', 'Secret'],
    ]) {
      await apply(await undo(name, await create({ ...configMap('made', {}), kind })))
      expect((await plane.tryKubectl(['get', name, ...inNamespace])).err).toContain('NotFound')
    }
  })

  it('keeps an immutable ConfigMap if the file is missing, if it has changed or if it cannot be created again', async () => {
    await create(configMap('frozen', { a: '1' }))
    const plan = await undo('cm/frozen', await edit('cm/frozen', { immutable: true }))
    await expect(apply({ ...plan, file: null })).rejects.toThrow('does not exist')
    await edit('cm/frozen', { metadata: { labels: { a: 'b' } } })
    await expect(apply(plan)).rejects.toThrow('Conflict')
    expect((await read('cm/frozen')).immutable).toBe(true)

    await create(configMap('frozen-url', { url }))
    expect((await undo('cm/frozen-url', await edit('cm/frozen-url', { immutable: true }))).commands).toEqual([])
  })

  it.each([
    ['plain', {}],
    ['redacted', withUrl],
  ])("returns only its own fields of a %s object to Helm, and not a colleague's", async (name, container) => {
    const release = (fields: object) => deployment(name, { ...container, args: ['-a'], ...fields })
    await asHelm(release({}))
    const revision = await edit(`deploy/${name}`, inContainer({ image: 'web:bad' }))
    await edit(`deploy/${name}`, inContainer({ args: ['-later'] }))
    await apply(await undo(`deploy/${name}`, revision))
    expect((await asHelm(release({}))).err).toMatch(/1 conflict.*\.args/)
    expect(await asHelm(release({ image: 'web:2', args: ['-later'] }))).toMatchObject({ code: 0 })
  })

  it('returns a CronJob to Helm, which has two embedded objects', async () => {
    const release = (schedule: string) => {
      const template = { spec: { restartPolicy: 'Never', containers: [{ name: 'web', image: 'web:1' }] } }
      const spec = { schedule, jobTemplate: { spec: { template } } }
      return { apiVersion: 'batch/v1', kind: 'CronJob', metadata: { name: 'nightly' }, spec }
    }
    await asHelm(release('0 1 * * *'))
    await apply(await undo('cronjob/nightly', await edit('cronjob/nightly', { spec: { schedule: '0 2 * * *' } })))
    expect(await asHelm(release('0 3 * * *'))).toMatchObject({ code: 0 })
  })
})

it('undoes the update of a plain key only while the key has its value', async () => {
  const key = '/app/route'
  const put = async (value: string) =>
    String(JSON.parse(await plane.etcd.etcdctl('put', key, value, '-w', 'json')).header.revision)
  const value = async () => (await plane.etcd.etcdctl('get', key, '--print-value-only')).trim()
  const [good, bad] = [await put('good'), await put('bad')]
  const conflict = { code: 4, file: null, commands: [], advice: [{ kind: 'conflict' }] }
  await put('later')
  expect(await prepare('direct', key, '--undo', bad)).toMatchObject(conflict)
  await plane.etcd.etcdctl('del', key)
  expect(await prepare('direct', key, '--undo', bad)).toMatchObject(conflict)

  await put('bad')
  await apply(await prepare('direct', key, '--undo', bad))
  expect(await value()).toBe('good')
  expect(await prepare('direct', key, '--undo', bad)).toMatchObject({ code: 0, commands: [], unchanged: 1 })

  await put('later')
  await apply(await prepare('direct', key, '--at', good))
  expect(await value()).toBe('good')
})
