// @module-tag slow

import { describe, expect, it, onTestFinished } from 'vitest'
import { redactOf } from '@/lib/config/clusters/redactSettings'
import { purgeHistory } from '@/lib/runtime/purgeHistory'
import { clusterSettings } from '../../../support/collector/collectorHarness'
import { damage } from '../../../support/failingStore/damagedDatabase'
import { expectHistory } from '../../../support/failingStore/expectHistory'
import { eventsOf, leaseKey, menuKey, scriptedTransactions } from '../../../support/failingStore/scriptedCluster'
import { fingerprintKey, openScriptedRecorder, secretKey } from '../../../support/failingStore/scriptedRecorder'
import { openTables } from '../../../support/history/databaseTables'
import { allChanges, recordedCluster } from '../../../support/history/readHistory'
import { runCli } from '../../../support/product/runCli'
import { freshDatabase } from '../testDatabase'

const events = eventsOf(scriptedTransactions(620))
const { signal } = new AbortController()
const served = (head: bigint, compacted = 0n) => ({ head, compacted, revisionsPerBatch: 100 })
/** The menu is written at the revisions 19, 27 and 35. Each link has ten revisions. */
const losesMenu = 'DELETE FROM change WHERE revision = 27'

/** Records up to `head`, runs the statements, and upgrades. */
async function repaired(statements: string[], { head = 60n, cluster = events, revisionsPerBatch = 10 } = {}) {
  const databaseUrl = await freshDatabase()
  const before = await openScriptedRecorder(databaseUrl, events)
  await before.record({ ...served(head), revisionsPerBatch }).finally(before.close)
  damage(databaseUrl, ...statements)
  const recorder = await openScriptedRecorder(databaseUrl, cluster)
  onTestFinished(recorder.close)
  const verify = () => recorder.reader.verify(recorder.cluster)
  const outcomes = async () =>
    (await verify()).repairs.map((one) => `${one.fromRevision}-${one.toRevision} ${one.outcome}`)
  const retain = () =>
    recorder.writer.retain(recorder.cluster, {
      cutoffs: { heartbeats: recorder.clock.nowMs(), events: null, status: null, configuration: null },
      ...{ ownership: () => recorder.ownership, nowMs: recorder.clock.nowMs, pause: async () => {}, signal },
    })
  return { ...recorder, recorder, verify, outcomes, retain }
}

describe('the upgrade', () => {
  it('leaves an intact history as it is', async () => {
    const { recorder, verify, reader } = await repaired([])
    await expectHistory(recorder, { head: 60n, gaps: [] })
    expect(await verify()).toMatchObject({ repairs: [], chain: { links: 7 } })
    expect((await reader.operatorLog({ limit: 10, beforeSeq: null })).length).toBe(0)
  })

  it.each([
    ['the first changes', ['DELETE FROM change WHERE revision < 5'], ['1-10']],
    ['the last changes', ['DELETE FROM change WHERE revision > 57'], ['51-60']],
    ['two batches that are apart', ['DELETE FROM change WHERE revision IN (15, 45)'], ['11-20', '41-50']],
    [
      'the first change of a revision',
      ['DELETE FROM change WHERE revision BETWEEN 21 AND 30 AND ordinal = 0'],
      ['21-30'],
    ],
    [
      'the first link of a batch',
      ['DELETE FROM change WHERE revision BETWEEN 21 AND 30', 'DELETE FROM chain_link WHERE through_revision = 30'],
      ['21-40'],
    ],
  ])('finds the loss of %s', async (_, statements, ranges) => {
    const { recorder, verify, outcomes } = await repaired(statements)
    expect([(await verify()).firstBad, await outcomes()]).toEqual([null, ranges.map((range) => `${range} gap`)])
    await recorder.record(served(70n))
    await expectHistory(recorder, { head: 70n, gaps: [] })
    expect(await outcomes()).toEqual(ranges.map((range) => `${range} fetched`))
  })

  it('records a batch again whose link was stored without the cursor', async () => {
    const rewind =
      'UPDATE epoch SET cursor_revision = 50, last_ms = (SELECT max(at_ms) FROM change WHERE revision <= 50)'
    const { recorder, outcomes } = await repaired(['DELETE FROM change WHERE revision IN (51, 52)', rewind])
    expect(await outcomes()).toEqual(['51-60 rewound'])
    await recorder.record(served(70n))
    await expectHistory(recorder, { head: 70n, gaps: [] })
  })

  it('keeps a change that has lost only its summary', async () => {
    const { recorder, reader, cluster, outcomes } = await repaired([
      'DELETE FROM summary_fresh WHERE id = (SELECT summary_id FROM change WHERE revision = 59)',
    ])
    expect(await outcomes()).toEqual(['51-60 gap'])
    await recorder.record(served(70n, 60n))
    expect((await reader.valueAt(cluster, 1, Buffer.from(menuKey), 60n)).revision).toBe(59n)
    expect((await allChanges(reader, cluster, 1)).find(({ revision }) => revision === 59n)).toMatchObject({
      origin: 'watch',
      summary: null,
    })
    await expectHistory(recorder, { head: 70n, gaps: [[51n, 60n]] })
  })

  it('keeps the changes whose page of summaries is corrupt, and verify reports them', async () => {
    const statements = ['UPDATE summary_page SET texts = zeroblob(9)', 'DELETE FROM change WHERE revision = 600']
    const { verify, databaseUrl } = await repaired(statements, { head: 600n, revisionsPerBatch: 1_000 })
    const tables = openTables(databaseUrl)
    onTestFinished(tables.close)
    expect(tables.cell('SELECT count(*) FROM change')).toBe(
      events.filter(({ modRevision }) => modRevision < 600n).length,
    )
    expect(await verify()).toMatchObject({ repairs: [], firstBad: { reason: expect.stringContaining('corrupt') } })
  })
})

describe('a gap of the repair', () => {
  const caveatsAt = async (databaseUrl: string, key: string, revision: number) => {
    const { out } = await runCli(['get', key, `--at=${revision}`, '--json'], { env: { DATABASE_URL: databaseUrl } })
    return JSON.parse(out).caveats.flatMap(({ kind, text }) => (kind === 'gap' ? text : []))
  }

  it('casts doubt on a key until its next recorded change, and no longer once it is filled', async () => {
    const { recorder, databaseUrl } = await repaired([losesMenu])
    expect(await caveatsAt(databaseUrl, menuKey, 33)).toEqual([expect.stringContaining('can show an earlier version')])
    expect(await caveatsAt(databaseUrl, menuKey, 35)).toEqual([])
    expect(await caveatsAt(databaseUrl, menuKey, 20)).toEqual([])
    await recorder.record(served(70n))
    expect(await caveatsAt(databaseUrl, menuKey, 33)).toEqual([])
  })

  it('casts no doubt on the states after its keys were read', async () => {
    const { recorder, databaseUrl } = await repaired([losesMenu], { head: 32n })
    await recorder.record(served(34n, 32n))
    expect(await caveatsAt(databaseUrl, menuKey, 31)).toHaveLength(1)
    expect(await caveatsAt(databaseUrl, menuKey, 32)).toEqual([])
    expect((await recorder.reader.valueAt(recorder.cluster, 1, Buffer.from(menuKey), 31n)).revision).toBe(27n)
  })

  it("is named in a key's history, although the newest version is later", async () => {
    const { recorder, databaseUrl } = await repaired([losesMenu])
    const warnings = async () => (await runCli(['history', menuKey], { env: { DATABASE_URL: databaseUrl } })).err
    expect((await warnings()).match(/Changes between .* can be missing/g)).toHaveLength(1)
    await recorder.record(served(70n))
    expect(await warnings()).not.toContain('can be missing')
  })

  it('warns of an undo that would restore the version before a lost one', async () => {
    const written = events.filter(({ key }) => String(key) === '/app/k0').map(({ modRevision }) => modRevision)
    const [lost, next] = [written.findLast((at) => at <= 30n), written.find((at) => at > 30n)]
    const { recorder, databaseUrl } = await repaired([losesMenu, `DELETE FROM change WHERE revision = ${lost}`], {
      head: 40n,
    })
    const doubts = async (key: string, revision: bigint) => {
      const { out, err } = await runCli(['rollback', key, `--undo=${revision}`, '--dry-run'], {
        env: { DATABASE_URL: databaseUrl },
      })
      expect(out).toMatch(/kubectl|etcdctl|^\+/m)
      return `${out}${err}`.includes('can show an earlier version')
    }
    expect([await doubts(menuKey, 35n), await doubts('/app/k0', next)]).toEqual([true, true])
    await recorder.record(served(41n))
    expect([await doubts(menuKey, 35n), await doubts('/app/k0', next)]).toEqual([false, false])
  })

  it('keeps its doubt, and lets the recording go on, while it cannot be filled', async () => {
    const { recorder, databaseUrl, outcomes } = await repaired([losesMenu], { head: 32n })
    const { fillGap } = recorder.writer
    recorder.writer.fillGap = () => Promise.reject(new Error('It fails.'))
    await recorder.record({ ...served(34n), revisionsPerBatch: 20 })
    expect(await caveatsAt(databaseUrl, menuKey, 34)).toHaveLength(1)
    recorder.writer.fillGap = fillGap
    await recorder.record(served(40n))
    expect(await outcomes()).toEqual(['21-30 fetched'])
  })

  it('is not filled with the changes of another history', async () => {
    const other = events.map((event) => (event.modRevision === 24n ? { ...event, key: Buffer.from('/other') } : event))
    const { recorder, outcomes } = await repaired([losesMenu], { cluster: other })
    await recorder.record(served(70n))
    expect(await outcomes()).toEqual(['21-30 gap'])
  })

  it('holds retention back until it is filled', async () => {
    const { recorder, retain } = await repaired([losesMenu])
    await expect(retain()).rejects.toThrow('Retention waits')
    await recorder.record(served(70n))
    expect(await retain()).toMatchObject({ problem: null, removedChanges: expect.toSatisfy((count) => count > 10) })
    await expectHistory(recorder, { head: 70n, gaps: [], alters: [leaseKey] })
  })

  it('stays if retention has passed it after ten minutes', async () => {
    const { recorder, retain, clock } = await repaired([losesMenu])
    clock.skipTime(600_000)
    expect((await retain()).removedChanges).toBeGreaterThan(10)
    await recorder.record(served(70n))
    await expectHistory(recorder, { head: 70n, gaps: [[21n, 30n]], alters: [leaseKey] })
  })

  it('can be purged with the changes that were fetched', async () => {
    const { recorder, reader, databaseUrl } = await repaired([losesMenu, 'DELETE FROM change WHERE revision = 33'])
    await recorder.record(served(70n))
    const redact = redactOf({ redact: { paths: [{ resource: 'configmaps', path: '.data.recipe' }] } }, () => 'redact')
    const settings = { databaseUrl, clusters: [clusterSettings([], { name: 'prod', redact })] }
    await purgeHistory({ settings, fingerprintKey, secretKeys: [secretKey], apply: true, signal })
    await expectHistory(recorder, { head: 70n, gaps: [], alters: [menuKey] })
    const cluster = await recordedCluster(reader, 'prod')
    for (const revision of [27n, 35n])
      expect(
        String(Buffer.from((await reader.valueAt(cluster, 1, Buffer.from(menuKey), revision)).value)),
      ).not.toContain('tango')
  })
})

it('goes on recording a key whose newest value is corrupt', async () => {
  const databaseUrl = await freshDatabase()
  const before = await openScriptedRecorder(databaseUrl, events)
  await before.record(served(30n)).finally(before.close)
  const tables = openTables(databaseUrl)
  onTestFinished(tables.close)
  tables.run('UPDATE value SET bytes = zeroblob(9)')
  const recorder = await openScriptedRecorder(databaseUrl, events)
  onTestFinished(recorder.close)
  await recorder.record(served(60n))
  const { value } = await recorder.reader.valueAt(recorder.cluster, 1, Buffer.from(menuKey), 35n)
  expect(Buffer.from(value)).toEqual(events.find(({ modRevision }) => modRevision === 35n).value)
  expect((await recorder.reader.verify(recorder.cluster)).firstBad.reason).toContain('corrupt')
})
