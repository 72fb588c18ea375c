import { afterAll, describe, expect, it } from 'vitest'
import { createLogParser } from '@/lib/logs/parse/logParser'
import { openAuditStore } from '@/lib/store'
import { faultRecordings, replayFault } from '../../support/history/recordedFaults'
import { at, openIncidentDatabase } from './modelCluster'

const db = await openIncidentDatabase()
const logStore = await openAuditStore(db.options)
afterAll(async () => {
  await logStore.close()
  await db.close()
})

async function incidentsOf(cluster: { name: string }, fromMs: number, toMs: number) {
  const range = { from: new Date(fromMs).toISOString(), to: new Date(toMs).toISOString() }
  const scope = { reader: db.reader, nowMs: toMs, version: '' }
  return (await db.incidents(scope, { cluster: cluster.name, ...range })).items
}

let replays = 0

/** Returns the incidents of a recording, as they were known this many seconds after its fault began. */
async function live(name: string, { seconds = Number.POSITIVE_INFINITY, withLogs = true } = {}) {
  const [recording] = faultRecordings(`${name}-1`)
  const { truth, logs } = recording
  const toMs = Math.min(truth.toMs, truth.faultFromMs + 1_000 * seconds)
  const cluster = await replayFault(db.writer, { ...recording, truth: { ...truth, seed: replays++ } }, toMs)
  for (const [member, text] of withLogs ? Object.entries(logs) : []) {
    const { entries } = createLogParser({ member, timeZone: 'UTC' }).parse(text.split('\n'), truth.toMs)
    await logStore.appendLog(
      cluster,
      entries.filter(({ atMs }) => atMs <= toMs),
    )
  }
  return incidentsOf(cluster, truth.fromMs, toMs)
}

describe('when no member responds', () => {
  // The recorder runs every 10 seconds, so 15 seconds after the last failure leave time for it.
  it.each([
    ['total-outage', 10 + 15, 'confirmed'],
    ['all-members-killed', 15, 'possible'],
    ['hosts-fail-in-turn', 8 + 15, 'possible'],
  ])('%s is a critical loss of the quorum after %i s', async (name, seconds, confidence) => {
    const incidents = await live(name, { seconds, withLogs: false })
    expect(incidents).toMatchObject([{ severity: 'critical', to: null }])
    expect(incidents[0].causes[0]).toMatchObject({ kind: 'quorum-lost', confidence, members: ['m0', 'm1', 'm2'] })
    expect(incidents[0].causes[0].nextStep).toContain('etcdscope recover')
    expect(JSON.stringify(incidents)).not.toMatch(/own network|may have been cut off/)
  })

  it.each(['lost-link', 'closed-tunnel'])('%s does not notify', async (name) => {
    expect(await live(name, { seconds: 28 })).toMatchObject([{ severity: 'info', causes: [{ kind: 'unreachable' }] }])
  })

  it('a member that has long been down does not turn a lost link into an outage', async () => {
    const lane = (state: string, downFrom: number) => [
      [0, state],
      [downFrom, 'down'],
    ]
    const lanes = { m0: lane('leader', 400), m1: lane('follower', 400), m2: lane('follower', 20) }
    const incidents = await incidentsOf(await db.addModel(() => undefined, { to: 460, lanes }), at(0), at(460))
    expect(incidents.map(({ severity }) => severity)).not.toContain('critical')
  })
})
