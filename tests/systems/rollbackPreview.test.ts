// @module-tag etcd
// @module-tag helm
// @module-tag kubernetes

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { type CollectorHarness, createCollectorHarness } from '../support/collector/collectorHarness'
import { type ControlPlane, startControlPlane } from '../support/kubernetes/controlPlane'
import { report, shortOrLong } from '../support/longRun'
import { runCli } from '../support/product/runCli'
import { comparePreview } from '../support/releases/comparePreview'
import { expectDrift } from '../support/releases/expectDrift'
import { isWithin } from '../support/releases/objectFields'
import { type EditInEffect, people, ReleaseDriver } from '../support/releases/releaseDriver'
import { widgetDefinition } from '../support/releases/shopChart'

/** Runs the printed commands of seeded rollbacks, and compares the cluster with each preview. */

const seeds = Array.from({ length: shortOrLong(3, 24) }, (_, at) => at + 1)
const rounds = 3
const maxTransactionKeys = 3

let plane: ControlPlane
let etcd: CollectorHarness
const folder = mkdtempSync(join(tmpdir(), 'etcdscope-preview-'))
const totals = { previews: 0, fields: 0, marked: 0 }

beforeAll(async () => {
  plane = await startControlPlane({ users: people })
  const { certificates, endpoints } = plane.etcd
  etcd = await createCollectorHarness(plane.etcd)
  await etcd.start({
    commandContext: 'test',
    endpoints,
    tls: { ca: certificates?.ca ?? null, cert: null, key: null, serverName: null },
  })
  await plane.kubectl(['create', '-f', '-'], JSON.stringify(widgetDefinition))
  await plane.kubectl(['wait', '--for=condition=Established', `crd/${widgetDefinition.metadata.name}`])
})
afterAll(async () => {
  await etcd?.dispose()
  await plane?.stop()
  rmSync(folder, { recursive: true })
})

interface Write {
  readonly key: string
  readonly revision: string
}

/** Prepares an undo, and saves its file as a script would. */
async function prepare(driver: ReleaseDriver, { key, revision }: Write) {
  await etcd.recorded(await driver.revision())
  const { code, out, err } = await runCli(['rollback', key, '--undo', revision, '--json'], {
    env: { DATABASE_URL: etcd.databaseUrl },
  })
  expect([0, 4], err).toContain(code)
  const preview = JSON.parse(out)
  if (preview.file !== null) writeFileSync(join(folder, preview.file.name), preview.file.text)
  return preview
}

async function undo(driver: ReleaseDriver, write: Write) {
  const preview = await prepare(driver, write)
  const before = await driver.state()
  driver.log.push(`undo of ${write.revision}: ${preview.commands.map((one) => one.slice(0, 400)).join('; ')}`)
  for (const command of preview.commands) await driver.run(command)
  const after = await driver.state()
  const { wrong, fields, marked } = comparePreview(preview, before, after)
  expect.soft(wrong, driver.log.join('\n')).toEqual([])
  totals.previews++
  totals.fields += fields
  totals.marked += marked
  return { preview, before, after }
}

/** The list of releases opens the page by Helm's Secret, and History by one of its objects. */
async function expectPage({ namespace }: ReleaseDriver, { key, revision }: Write) {
  const pageOf = async (id: string) =>
    JSON.parse((await runCli(['operation', id, '--json'], { env: { DATABASE_URL: etcd.databaseUrl } })).out)
  const page = await pageOf(revision)
  expect(page.title).toBe(`Helm upgrade of shop in ${namespace}`)
  const keysOf = ({ items }) => items.map(({ change }) => change.key)
  expect(keysOf(page)).toContain(key)
  expect(keysOf(await pageOf(`${namespace}/shop v${page.release.version}`))).toEqual(keysOf(page))
}

/** The preview must name each hand edit with what became of it, unless it says that this is unknown. */
async function rollBackRelease(driver: ReleaseDriver, upgrade: Write) {
  await expectDrift(driver, etcd)
  await expectPage(driver, upgrade)
  const edits = await driver.editsInEffect()
  const { preview, after } = await undo(driver, upgrade)
  await driver.forgetOverwritten()
  await expectDrift(driver, etcd)
  expect(preview.commands, `${JSON.stringify(preview.advice)}\n${driver.log.join('\n')}`).toEqual([
    expect.stringContaining(' rollback shop '),
  ])
  const isKept = ({ object, field, present }: EditInEffect) =>
    field === null ? !after.has(object) : after.has(object) && after.get(object)?.get(field) === present
  for (const edit of edits) {
    const named = preview.helm?.edits.findLast(
      ({ object, field }) => object === edit.object && (field === null || isWithin(edit.field ?? '', field)),
    )
    // A removal has no effect on an object that the rollback deletes, or that it leaves deleted.
    if (edit.present === undefined && !after.has(edit.object)) continue
    expect.soft(named, `${JSON.stringify(edit)}\n${driver.log.join('\n')}`).toMatchObject({
      outcome: expect.toBeOneOf([isKept(edit) ? 'kept' : 'overwritten', 'unknown']),
      ...(edit.present !== undefined && { author: edit.manager }),
    })
  }
  return preview
}

async function editByHand(driver: ReleaseDriver, count: number) {
  const edits = []
  for (let at = 0; at < count; at++)
    edits.push(await (driver.random() < 0.15 ? driver.deleteByHand() : driver.editByHand()))
  return edits.filter((edit) => edit !== null)
}

it.each(seeds)('does what the previews of seed %i show', async (seed) => {
  const driver = new ReleaseDriver(plane, folder, seed)
  // A release is applied on the server, on the client, or in both ways.
  const upgrade = () => driver.upgrade(driver.random() < [0.5, 1, 0][seed % 3])
  await upgrade()
  for (let round = 0; round < rounds; round++) {
    await editByHand(driver, 2)
    const undone = await upgrade()
    if (driver.random() < 0.3) {
      await editByHand(driver, 1)
      await upgrade()
    }
    const edit = (await editByHand(driver, 4)).at(-1)
    if (edit !== undefined && (await undo(driver, edit)).preview.commands.length > 0) driver.forget(edit)
    await rollBackRelease(driver, undone)

    await driver.transact(maxTransactionKeys)
    const state = await driver.state()
    const { after } = await undo(driver, await driver.transact(maxTransactionKeys))
    expect.soft(after, driver.log.join('\n')).toEqual(state)
  }
})

it('marks at most one field in twenty as unknown', () => {
  report(`${totals.previews} previews, ${totals.fields} fields, ${totals.marked} marked as unknown`)
  expect(totals.fields).toBeGreaterThan(0)
  expect(totals.marked / totals.fields).toBeLessThanOrEqual(1 / 20)
})
