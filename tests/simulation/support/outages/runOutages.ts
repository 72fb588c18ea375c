import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { loadSettings } from '@/lib/config/loadSettings'
import { systemClock as clock } from '@/lib/core/clock'
import { openOperatorWriter, openWriter } from '@/lib/store'
import { seededRandom } from '../../../support/generators/seededRandom'
import { installVirtualTime } from '../virtualTime'
import { owedEnds } from './messages'
import { type Request, startReceiver } from './receiver'
import type { Schedule } from './schedule'
import { ScriptedMembers } from './scriptedMembers'
import { startScripted } from './startScripted'
import { truthOf } from './truth'

/** Plays a schedule against the product and a receiver, in virtual time. */

export interface Run {
  readonly truth: Schedule
  readonly startMs: number
  readonly requests: readonly Request[]
  /** The warnings and errors that the product has logged. */
  readonly failures: readonly string[]
}

/** A page that is still to come arrives within this time after the last event. */
const minDrainSeconds = 70
/** A resolution can wait for the group interval and for its alerts to fade. */
const maxDrainSeconds = 480
/** The alert about repeated leader changes lasts for as long as it counts them. */
const churnWindowSeconds = 900
/** Incidents are analyzed in periods of ten minutes, so a run starts anywhere in one. */
const periodSeconds = 600

let emptyDatabase: Buffer | undefined

export async function runOutages(schedule: Schedule, seed = 0, rules: readonly object[] = []): Promise<Run> {
  const folder = mkdtempSync(path.join(tmpdir(), 'etcdscope-outages-'))
  const random = seededRandom(seed + 1)
  const startMs = Date.UTC(2026, 10, 22, 13, 0, (seed * 137) % periodSeconds)
  const now = () => (clock.nowMs() - startMs) / 1_000
  // A file operation that has just ended is still listed, and virtual time would take it for a lasting one.
  await new Promise(setImmediate)
  const time = installVirtualTime({ startMs, random })
  const run = async () => {
    const scripted = new ScriptedMembers(schedule.members)
    const receiver = await startReceiver(now, schedule.receiverOutages)
    const result = { truth: schedule, startMs, requests: receiver.requests, failures: [] }
    try {
      await play(result, scripted, await settingsOf(scripted, receiver.url, folder, rules), now)
      return result
    } finally {
      await receiver.close()
    }
  }
  try {
    return await time.run(run(), 3 * 3_600_000)
  } finally {
    time.end()
    rmSync(folder, { recursive: true, force: true })
  }
}

async function settingsOf({ members }: ScriptedMembers, url: string, folder: string, rules: readonly object[]) {
  const channels = [
    { name: 'chat', target: { kind: 'slack', url: `${url}/chat` } },
    { name: 'webhook', target: { kind: 'webhook', url: `${url}/webhook` } },
    { name: 'pager', target: { kind: 'pagerduty', url: `${url}/pager`, routingKey: 'k'.repeat(32) } },
    { name: 'alertmanager', target: { kind: 'alertmanager', url: `${url}/alertmanager` } },
  ]
  const clusters = [{ name: 'prod', endpoints: members.map((member) => member.url) }]
  const variables = { ETCDSCOPE_CONFIG: path.join(folder, 'etcdscope.yaml') }
  writeFileSync(
    variables.ETCDSCOPE_CONFIG,
    JSON.stringify({ clusters, alerts: { channels, rules, allowTargets: ['127.0.0.1'] } }),
  )
  const defaultDatabase = path.join(folder, 'etcdscope.db')
  const settings = loadSettings(variables, { cwd: folder, defaultDatabase })
  if (emptyDatabase === undefined) {
    await (await openWriter({ databaseUrl: settings.databaseUrl, clock })).close()
    emptyDatabase = readFileSync(defaultDatabase)
  } else writeFileSync(defaultDatabase, emptyDatabase)
  return settings
}

async function play(run: Run & { failures: string[] }, scripted: ScriptedMembers, settings, now: () => number) {
  const { truth: schedule, startMs, requests, failures } = run
  const until = (second: number) => clock.sleep(Math.max(0, second - now()) * 1_000)
  let product = await startScripted(settings, scripted, failures)
  const restarts = async () => {
    for (const { from, to } of schedule.restarts) {
      await until(from)
      await product.stop()
      await until(to)
      product = await startScripted(settings, scripted, failures)
    }
  }
  const silences = schedule.silences.map(async ({ from, to }) => {
    // The product saves a silence on another thread. Here its transaction must not meet a timer that writes too.
    await until(from + 0.123)
    const nowMs = clock.nowMs()
    const times = { startsMs: nowMs, endsMs: startMs + to * 1_000, createdMs: nowMs, updatedMs: nowMs }
    const matchers = [{ name: 'cluster', op: '=' as const, value: 'prod' }]
    const operator = await openOperatorWriter({ databaseUrl: settings.databaseUrl, clock })
    await operator.saveSilence({ id: `silence-${from}`, matchers, author: 'ada', reason: 'Maintenance', ...times })
    await operator.close()
  })
  try {
    await Promise.all([inject(schedule, scripted, until), restarts(), ...silences])
    await until(Math.max(now(), ...[...schedule.silences, ...schedule.receiverOutages].map(({ to }) => to)))
    const lastEvent = now()
    await until(lastEvent + minDrainSeconds)
    const mayEnd = ({ annotations }) =>
      now() < lastEvent + maxDrainSeconds + (/leader changes/.test(annotations.summary) ? churnWindowSeconds : 0)
    while (owedEnds(requests).some(mayEnd)) await until(now() + 10)
  } finally {
    await product.stop()
  }
}

async function inject(schedule: Schedule, scripted: ScriptedMembers, until: (second: number) => Promise<void>) {
  const { conditionAt } = truthOf(schedule)
  const events = schedule.faults.flatMap((fault) => [fault.from, fault.to].map((at) => ({ at, ...fault })))
  for (const { at, kind, member, from, hasWriters, moves } of events.sort((a, b) => a.at - b.at)) {
    await until(at)
    if (moves && at > from) scripted.move(member)
    if (kind === 'quota') scripted.setFull(at === from, hasWriters)
    else scripted.set(member, conditionAt(member, at), kind === 'stop' ? 'with a handover' : 'abruptly')
  }
}
