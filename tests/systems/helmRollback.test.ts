// @module-tag etcd
// @module-tag helm
// @module-tag kubernetes

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { parse } from 'yaml'
import { limitedReader } from '@/lib/access/limitedReader'
import { endpoints } from '@/lib/contract'
import { rollback } from '@/lib/query/restore/rollback'
import { type CollectorHarness, createCollectorHarness, testClusterName } from '../support/collector/collectorHarness'
import { type ControlPlane, startControlPlane } from '../support/kubernetes/controlPlane'
import { runCli } from '../support/product/runCli'
import { comparePreview } from '../support/releases/comparePreview'
import { people, ReleaseDriver } from '../support/releases/releaseDriver'
import { choices, editableFields, widgetDefinition } from '../support/releases/shopChart'
import { testDatabase } from '../unit/store/testDatabase'

/** The cases of a Helm rollback that the seeded `rollbackPreview.test.ts` does not reach, with the real Helm. */

let plane: ControlPlane
let etcd: CollectorHarness
const folder = mkdtempSync(join(tmpdir(), 'etcdscope-helm-'))
const methods = [
  ['server-side', true],
  ['client-side', false],
] as const
/** Releases from before the recording, by method. The second of each has two revisions. */
const early = new Map<boolean, ReleaseDriver[]>()

let releases = 0
const same = Object.fromEntries(Object.entries(choices).map(([name, [first]]) => [name, first]))
async function install(isServerSide: boolean, alter?) {
  const driver = new ReleaseDriver(plane, folder, ++releases)
  await driver.upgrade(isServerSide, same, alter)
  return driver
}
const edit = (driver: ReleaseDriver, name: string, end: string) =>
  driver.editByHand(editableFields.find((one) => one.name === name && one.field.endsWith(end)))

beforeAll(async () => {
  plane = await startControlPlane({ users: people, withControllers: false })
  await plane.kubectl(['create', '-f', '-'], JSON.stringify(widgetDefinition))
  await plane.kubectl(['wait', '--for=condition=Established', `crd/${widgetDefinition.metadata.name}`])
  for (const [, isServerSide] of methods) {
    const [edited, upgraded] = [await install(isServerSide), await install(isServerSide)]
    await edit(edited, 'worker', 'image')
    await upgraded.upgrade(isServerSide, same)
    early.set(isServerSide, [edited, upgraded])
  }
  const { certificates, endpoints } = plane.etcd
  // Otherwise, the collector would read these writes from etcd's own history.
  await plane.etcd.etcdctl('compact', String(await early.get(true)[0].revision()))
  etcd = await createCollectorHarness(plane.etcd)
  await etcd.start({
    commandContext: 'test',
    endpoints,
    tls: { ca: certificates?.ca ?? null, cert: null, key: null, serverName: null },
  })
  await etcd.recorded(await early.get(true)[0].revision())
})
afterAll(async () => {
  await etcd?.dispose()
  await plane?.stop()
  rmSync(folder, { recursive: true })
})

async function cli(driver: ReleaseDriver, { key, revision }, ...flags: string[]) {
  await etcd.recorded(await driver.revision())
  const result = await runCli(['rollback', key, '--undo', revision, '--dry-run', ...flags], {
    env: { DATABASE_URL: etcd.databaseUrl },
  })
  expect(result.code, result.err).toBe(0)
  return result
}
const prepare = async (driver: ReleaseDriver, write, ...flags: string[]) =>
  JSON.parse((await cli(driver, write, '--json', ...flags)).out)

/** Runs the commands, and checks that they did what the preview showed. */
async function rollBack(driver: ReleaseDriver, write) {
  const preview = await prepare(driver, write)
  const before = await driver.state()
  if (preview.file !== null) writeFileSync(join(folder, preview.file.name), preview.file.text)
  for (const command of preview.commands) await driver.run(command)
  expect(comparePreview(preview, before, await driver.state()).wrong).toEqual([])
  return preview
}

const withoutNamespace = (title: string | null) => title?.replace(/ \S+\//, ' ') ?? null
const changesOf = ({ objects }) => objects.map(({ action, title }) => `${action} ${withoutNamespace(title)}`)
const unknownOf = ({ helm }) =>
  helm.unknown.map(({ object, field, reason }) => [withoutNamespace(object), field, reason])
const hooks = [null, null, 'hooks']

describe.each(methods)('a %s rollback', (_, isServerSide) => {
  it('says which manual edits it overwrites, and which stay', async () => {
    const driver = await install(isServerSide)
    const upgrade = await driver.upgrade(isServerSide, same)
    const host = await edit(driver, 'web', 'env[DB_HOST].value')
    const port = await edit(driver, 'web', 'targetPort')
    await driver.deleteByHand('ConfigMap/settings')
    const { err } = await cli(driver, upgrade)
    expect(err).toContain(`Helm overwrites what ${port.manager} changed in ${port.object}: spec.ports[80].targetPort.`)
    expect(err).toContain(`re-creates ConfigMap ${driver.namespace}/settings, which an unknown author deleted.`)
    expect(err).toContain(
      `Manual edits that stay:\n  ${host.object}, by ${host.manager}: spec.template.spec.containers[app].env[DB_HOST]\n`,
    )
    expect(err).toContain('unknown:\n  If the chart has rollback hooks')
    const preview = await rollBack(driver, upgrade)
    expect(changesOf(preview)).toEqual(['create ConfigMap settings', 'replace Deployment web', 'replace Service web'])
    expect(unknownOf(preview)).toEqual([hooks])
  })

  it('previews the revision that was deployed when the recording began', async () => {
    const [driver] = early.get(isServerSide)
    const preview = await rollBack(driver, await driver.upgrade(isServerSide, same))
    expect(changesOf(preview)).toEqual(['replace Deployment web'])
    expect(unknownOf(preview)).toEqual([
      ['Deployment worker', 'spec.template.spec.containers[app].image', 'unrecorded'],
      [null, null, 'late-start'],
      hooks,
    ])
  })

  it('has a command but no preview for a revision that was replaced before the recording', async () => {
    const [, driver] = early.get(isServerSide)
    const key = `/registry/secrets/${driver.namespace}/sh.helm.release.v1.shop.v2`
    const revision = await driver.run(
      `kubectl get secret ${key.split('/').at(-1)} -n ${driver.namespace} -o jsonpath={..resourceVersion}`,
    )
    const preview = await prepare(driver, { key, revision })
    expect([preview.objects, unknownOf(preview)]).toEqual([[], [[null, null, 'no-target'], hooks]])
    await driver.run(preview.commands[0])
    expect(await driver.run(`kubectl get deploy/web -n ${driver.namespace} -o jsonpath={..image}`)).toBe(
      'web:1 proxy:1',
    )
  })

  it('reverts what a failed upgrade has applied', async () => {
    const driver = await install(isServerSide)
    const upgrade = await driver.upgrade(isServerSide, same)
    const breakWorker = (objects) => Object.assign(objects[1].spec, { replicas: -1 })
    await expect(driver.upgrade(isServerSide, { ...same, timeout: '30s' }, breakWorker)).rejects.toThrow('replicas')
    await edit(driver, 'worker', 'env[DEBUG].value')
    expect(changesOf(await rollBack(driver, upgrade))).toEqual(['replace ConfigMap settings', 'replace Deployment web'])
  })

  it('marks what a chart can have adopted, what the server assigns, and a Secret', async () => {
    const driver = await install(isServerSide)
    const note = await edit(driver, 'settings', 'data.note')
    const upgrade = await driver.upgrade(isServerSide, { ...same, word: 'second' }, (objects) => {
      objects[3].data.note = note.present
      objects[2].spec.type = 'NodePort'
    })
    const preview = await rollBack(driver, upgrade)
    expect(unknownOf(preview)).toContainEqual(['Secret login', null, 'secret'])
    expect(unknownOf(preview)).toContainEqual(['Service web', 'spec.ports[80].nodePort', 'server'])
    expect(preview.helm.edits).toMatchObject(isServerSide ? [] : [{ field: 'data.note', outcome: 'unknown' }])
    expect(JSON.stringify(preview)).not.toMatch(new RegExp(`${btoa('first')}|${btoa('second')}`))
  })

  it('deletes the objects of later revisions, unless their policy keeps them', async () => {
    const driver = await install(isServerSide)
    const upgrade = await driver.upgrade(isServerSide, same, (objects) => {
      const copy = (more: object) => ({ ...objects[3], metadata: { ...objects[3].metadata, ...more } })
      objects.push(copy({ name: 'added' }), copy({ name: 'kept', annotations: { 'helm.sh/resource-policy': 'keep' } }))
    })
    expect(changesOf(await rollBack(driver, upgrade))).toEqual(['delete ConfigMap added', 'replace Deployment web'])
  })

  it('puts a returning variable where Helm does, and shows no password', async () => {
    const withPassword = (value: string) => (objects) => {
      objects[0].spec.template.spec.containers[0].env.unshift({ name: 'DB_PASSWORD', value })
    }
    const driver = await install(isServerSide, withPassword('c4n4ry-first-Xq9'))
    const upgrade = await driver.upgrade(
      isServerSide,
      { ...same, feature: undefined },
      withPassword('c4n4ry-later-Zp7'),
    )
    await edit(driver, 'web', 'env[DB_HOST].value')
    const preview = await prepare(driver, upgrade)
    expect(JSON.stringify(preview)).not.toContain('c4n4ry')
    await driver.run(preview.commands[0])
    const { env } = parse(preview.objects[0].after).spec.template.spec.containers[0]
    expect(env.map(({ name }) => name).join(' ')).toBe(
      await driver.run(`kubectl get deploy/web -n ${driver.namespace} -o 'jsonpath={..env[*].name}'`),
    )
  })

  it('does not ask to fix the chart if an undo restores its values', async () => {
    const driver = await install(isServerSide)
    const adviceOf = ({ advice }) => advice.filter(({ kind }) => kind === 'overwrite').map(({ text }) => text)
    const first = await edit(driver, 'web', 'limits.memory')
    const preview = await prepare(driver, first)
    expect([adviceOf(preview), adviceOf(preview.patch)]).toEqual([[], []])
    expect(adviceOf(await prepare(driver, await driver.deleteByHand('ConfigMap/settings')))).toEqual([])

    const fix = [expect.stringContaining('Fix its chart or values')]
    expect(adviceOf(await prepare(driver, await edit(driver, 'web', 'limits.memory')))).toEqual(fix)
    const upgraded = await prepare(driver, await driver.upgrade(isServerSide, same))
    expect([adviceOf(upgraded), adviceOf(upgraded.patch)]).toEqual([fix, fix])
  })
})

it.each([
  ['an upgrade', (driver) => driver.upgrade(true)],
  [
    'a failed upgrade',
    (driver) => driver.upgrade(true, same, ([web]) => Object.assign(web.spec, { replicas: -1 })).catch(String),
  ],
  [
    'a new installation with as many revisions',
    async (driver) => {
      await driver.run(`helm uninstall shop -n ${driver.namespace}`)
      await driver.upgrade(true)
      await driver.upgrade(true)
    },
  ],
])('fails and writes nothing after %s', async (_, moveOn) => {
  const driver = await install(true)
  const [command] = (await prepare(driver, await driver.upgrade(true))).commands
  await moveOn(driver)
  const versions = () =>
    driver.run(`kubectl get secrets,deploy,cm -n ${driver.namespace} -o jsonpath={.items..resourceVersion}`)
  const before = await versions()
  await expect(driver.run(command)).rejects.toMatchObject({
    code: 1,
    stderr: 'The release differs from the preview.\n',
  })
  expect(await versions()).toBe(before)
  expect(command.length).toBeLessThan(350)
})

it('shows a viewer of one namespace nothing outside it', async () => {
  const driver = await install(true)
  const { key, revision } = await driver.upgrade(true, { ...same, verb: 'list' })
  expect(changesOf(await prepare(driver, { key, revision }))).toContain(`replace ClusterRole ${driver.namespace}`)
  const reader = limitedReader(await etcd.reader(), { role: 'viewer', clusters: null, namespaces: [driver.namespace] })
  const query = endpoints.rollback.query.parse({ key, undo: revision })
  const preview = await rollback({ reader, nowMs: Date.now(), version: 'test' }, { cluster: testClusterName, ...query })
  expect(JSON.stringify(preview)).not.toMatch(/clusterrole/i)
  expect([changesOf(preview), unknownOf(preview)]).toEqual([
    ['replace Deployment web'],
    [[null, null, 'not-visible'], hooks],
  ])
})

it('undoes two memory values with a short command, which needs its file and returns the fields to Helm', async () => {
  const driver = await install(true)
  const inNamespace = `-n ${driver.namespace}`
  const revision = await driver.run(
    `kubectl set resources deploy/web ${inNamespace} -c app --limits=memory=1Gi --requests=memory=1Gi -o jsonpath={..resourceVersion}`,
  )
  const write = { key: `/registry/deployments/${driver.namespace}/web`, revision }
  const { commands } = await prepare(driver, write)
  expect(commands.join('\n').length).toBeLessThan(1_000)
  const before = await driver.state()
  await expect(driver.run(commands[0])).rejects.toThrow('.yaml')
  expect(await driver.state()).toEqual(before)

  await rollBack(driver, write)
  const managers = `kubectl get deploy/web ${inNamespace} --show-managed-fields -o jsonpath={..manager}`
  expect(await driver.run(managers)).toBe('helm')
})

// This test is the last one, because it ends the recording.
it('says that retention has removed the target revision', async () => {
  const driver = await install(true)
  await driver.upgrade(true, { ...same, timeout: '30s' })
  const cutoffMs = Date.now()
  await driver.upgrade(true, same)
  await etcd.recorded(await driver.revision())
  await etcd.stop()
  const given = { name: testClusterName, databaseUrl: etcd.databaseUrl }
  const { writer, cluster, ownership } = await testDatabase(undefined, given)
  await writer.retain(cluster, {
    ownership: () => ownership,
    cutoffs: { heartbeats: cutoffMs, events: cutoffMs, status: cutoffMs, configuration: cutoffMs },
    nowMs: Date.now,
    pause: async () => {},
    signal: new AbortController().signal,
  })
  const name = 'sh.helm.release.v1.shop.v2'
  const revision = await driver.run(`kubectl get secret ${name} -n ${driver.namespace} -o jsonpath={..resourceVersion}`)
  const preview = await prepare(driver, { key: `/registry/secrets/${driver.namespace}/${name}`, revision })
  expect([preview.objects, unknownOf(preview)]).toEqual([[], [[null, null, 'no-target'], hooks]])
})
