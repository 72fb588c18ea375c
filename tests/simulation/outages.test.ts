// @module-tag slow

import { expect, it } from 'vitest'
import { shortOrLong } from '../support/longRun'
import { acceptedBy, alertEvents, chatMessages, transcriptOf } from './support/outages/messages'
import { violationsOf } from './support/outages/oracle'
import { runOutages } from './support/outages/runOutages'
import { namesOf, type Schedule, scheduleOf, schedulesPerRound, undisturbed } from './support/outages/schedule'

/** `SIMULATION_SEED=17` runs one schedule, and `17-40` runs a range, and `17-40/5` every fifth of it. The gate takes a few from all over the first round. */
function seeds(): number[] {
  const [from, to = from, every = 1] = process.env.SIMULATION_SEED?.split(/[-/]/).map(Number) ?? []
  if (from !== undefined) return Array.from({ length: (to - from) / every + 1 }, (_, index) => from + index * every)
  const step = shortOrLong(97, 1)
  return Array.from({ length: Math.ceil(schedulesPerRound / step) }, (_, index) => schedulesPerRound - 1 - index * step)
}

/** Plays a schedule that must break no requirement, and returns what the chat has received. */
async function chatOf(schedule: Schedule, seed = 0) {
  const run = await runOutages(schedule, seed)
  const violations = violationsOf(run)
  expect(violations, [...violations, transcriptOf(run)].join('\n')).toEqual([])
  return chatMessages(run.requests)
}

it.each(seeds())('every message is true (schedule %i)', async (seed) => {
  await chatOf(scheduleOf(seed), seed)
})

it('says that a member is still down if only one of two that crashed is started', async () => {
  const chat = await chatOf(
    undisturbed(namesOf(3), [
      { kind: 'crash', member: 'm1', from: 30, to: 65 },
      { kind: 'crash', member: 'm2', from: 30, to: 240 },
    ]),
  )
  expect(chat.map(({ title }) => title)).toEqual([
    expect.stringMatching(/^\[critical\] prod: .*uorum lost/),
    expect.stringMatching(/^\[UPDATE\] prod: .*The quorum is back\. m2 is still down\./),
    expect.stringMatching(/^\[RESOLVED\] prod: m2/),
  ])
})

const briefLoss = undisturbed(namesOf(3), [
  { kind: 'crash', member: 'm1', from: 30, to: 50 },
  { kind: 'crash', member: 'm2', from: 30, to: 240 },
])

it('pages as critical for a loss of the quorum that is over, with the title and the step of what is left', async () => {
  const [page, update, end] = await chatOf(briefLoss)
  expect(page.title).toMatch(/^\[critical\] prod: m2 down.*\. The quorum was lost for (19|2\d)(\.\d)? s$/)
  expect(page.text).toMatch(/^Next: Check that the host of m2 is up/m)
  expect(page.text).not.toContain('recover')
  expect(page.text).toContain(`Writes stopped for about ${/for ([\d.]+ s)$/.exec(page.title)[1]}`)
  expect(update.title).toBe('[UPDATE] prod: The quorum is back. m2 is still down.')
  expect(end.text).toMatch(/^\[RESOLVED\] prod: m2 down.*\n.* 13:00 to 13:04 UTC/)
  expect(end.text).toContain(`The quorum was lost (lasted ${/for ([\d.]+ s)$/.exec(page.title)[1]})`)
})

it('rewrites a page that waits for its receiver', async () => {
  const faults = briefLoss.faults.map((fault) => ({ ...fault, to: fault.to + 60 }))
  const pageAfter = async (to: number) =>
    (await chatOf({ ...briefLoss, faults, receiverOutages: [{ from: 0, to }] })).find(({ title }) =>
      title.startsWith('[critical]'),
    )
  const [lost, partly, over] = [await pageAfter(80), await pageAfter(120), await pageAfter(500)]
  expect(lost.text).toMatch(/^\[critical\] prod: .*uorum lost.*^Next: Start m1 and m2 again/ms)
  expect(partly.title).toMatch(/^\[critical\] prod: m2 down.*\. The quorum was lost for 1 min/)
  expect(over.title).toMatch(/^\[critical\] prod: .*uorum lost \(already over\)/)
  expect(over.text).not.toMatch(/Start m|recover/)
})

it('pages for a member that fails while another is down, and not when the same one fails again', async () => {
  const run = await runOutages(
    undisturbed(namesOf(5), [
      { kind: 'crash', member: 'm1', from: 30, to: 500 },
      { kind: 'crash', member: 'm2', from: 120, to: 220 },
      { kind: 'crash', member: 'm2', from: 320, to: 420 },
    ]),
  )
  expect(violationsOf(run), transcriptOf(run)).toEqual([])
  const pages = chatMessages(run.requests).filter(({ title }) => title.startsWith('[warning]'))
  expect(pages.map(({ title }) => title)).toEqual([
    expect.stringMatching(/^\[warning\] prod: m1 down/),
    expect.stringMatching(/^\[warning\] prod: m1 and m2 down/),
  ])
  const opened = (receiver: string) =>
    new Set(alertEvents(run.requests).flatMap((one) => (one.receiver === receiver && one.fires ? one.key : [])))
  expect(opened('pager').size).toBe(2)
  expect([...opened('alertmanager')].filter((key) => key.includes('"failed_member":"m2"'))).toHaveLength(1)
})

it('keeps an incident open for a member that froze while etcdscope was stopped', async () => {
  const faults = undisturbed(namesOf(3), [
    { kind: 'crash', member: 'm0', from: 30, to: 285 },
    { kind: 'freeze', member: 'm1', from: 210, to: 450 },
  ])
  const chat = await chatOf({ ...faults, restarts: [{ from: 150, to: 240 }] })
  expect(chat.find(({ at }) => at > 285).title).toMatch(/^\[UPDATE\] prod: .*m1 is still down\./)
  expect(chat.filter(({ at, title }) => at < 450 && /already over|^\[RESOLVED/.test(title))).toEqual([])
})

it('stays on the member that is still frozen when contact with the cluster returns', async () => {
  const ends = { m0: 220, m1: 220, m2: 320 }
  const chat = await chatOf(
    undisturbed(
      namesOf(3),
      Object.entries(ends).map(([member, to]) => ({ kind: 'freeze', member, from: 30, to })),
    ),
  )
  expect(chat[1].title).toMatch(/^\[UPDATE\] prod: .*m2 is down/)
})

it('ends the alarm of a removed member when it is disarmed, also after a restart', async () => {
  const faults = undisturbed(namesOf(3), [
    { kind: 'quota', member: null, from: 30, to: 270 },
    { kind: 'crash', member: 'm0', from: 70, to: 150, isRemoved: true },
  ])
  const chat = await chatOf({ ...faults, restarts: [{ from: 170, to: 200 }] })
  expect(chat.filter(({ at }) => at > 270).map(({ title }) => title)).toEqual([
    '[RESOLVED] prod: Database quota exceeded',
  ])
  expect(chat.at(-1).text).toContain('13:00 to 13:04')
})

it('closes a page whose member is removed just after the quorum has returned', async () => {
  const faults = undisturbed(namesOf(3), [
    { kind: 'freeze', member: 'm0', from: 30, to: 97, isRemoved: true },
    { kind: 'partition', member: 'm1', from: 65, to: 91 },
  ])
  expect((await chatOf(faults, 144)).at(-1).title).toMatch(/^\[CLOSED\] prod: m0 down/)
})

it('pages once for a partition that lasts while etcdscope restarts', async () => {
  const partition = undisturbed(namesOf(3), [{ kind: 'partition', member: 'm0', from: 30, to: 220 }])
  const chat = await chatOf({ ...partition, restarts: [{ from: 100, to: 150 }] }, 207)
  expect(chat.filter(({ title }) => title.startsWith('[warning]'))).toHaveLength(1)
})

it("holds the alert of a user's own rule while its member is dead", async () => {
  const faults = undisturbed(namesOf(3), [
    { kind: 'partition', member: 'm1', from: 30, to: 400 },
    { kind: 'crash', member: 'm1', from: 150, to: 400 },
  ])
  const measure = { kind: 'promql', expr: 'etcd_server_has_leader == 0' }
  const rule = { name: 'Own', measure, comparison: '==', thresholds: [{ severity: 'critical', value: 0 }] }
  const { requests } = await runOutages(faults, 0, [rule])
  const ends = acceptedBy('webhook', requests).filter(({ alerts }) =>
    alerts.some(({ labels, status }) => labels.alertname === 'Own' && status === 'resolved'),
  )
  expect(ends.map(({ at }) => at > 400)).toEqual([true])
})

it('says at once that a dead member was removed', async () => {
  const chat = await chatOf(
    undisturbed(namesOf(3), [{ kind: 'crash', member: 'm1', from: 30, to: 100, isRemoved: true }]),
  )
  expect(chat[1].title).toMatch(/^\[CLOSED\] prod: m1 down.*\(m1 was removed\)$/)
  expect(chat[1].at).toBeLessThan(100 + 90)
})

it('holds the alert of a dead member while etcdscope is stopped for a quarter of an hour', async () => {
  const crash = undisturbed(namesOf(3), [{ kind: 'crash', member: 'm1', from: 30, to: 1_150 }])
  const chat = await chatOf({ ...crash, restarts: [{ from: 100, to: 1_000 }] })
  expect(chat.map(({ title }) => title.split(' ')[0])).toEqual(['[warning]', '[RESOLVED]'])
})

it('pages once for a member that stays down while etcdscope restarts, and says that the page is late', async () => {
  const crash = undisturbed(namesOf(3), [{ kind: 'crash', member: 'm0', from: 40, to: 230 }])
  const run = await runOutages({ ...crash, restarts: [{ from: 80, to: 160 }], receiverOutages: [{ from: 0, to: 200 }] })
  expect(violationsOf(run), transcriptOf(run)).toEqual([])
  expect(chatMessages(run.requests)[0].text).toMatch(
    /^Delayed: This message was due 2 min ago\. Its alert still fires\./m,
  )
})

it.each([
  ['before', 40, 70],
  ['just after', 46, 40],
  ['long after', 150, 40],
])('reports a member that fails %s the quota is full in an incident of its own', async (_, crashAt, fullAt) => {
  const chat = await chatOf(
    undisturbed(namesOf(3), [
      { kind: 'crash', member: 'm2', from: crashAt, to: 290 },
      { kind: 'quota', member: null, from: fullAt, to: 230 },
    ]),
  )
  const titles = chat.map(({ title }) => title).filter((title) => !title.startsWith('[UPDATE]'))
  expect(titles.toSorted()).toEqual([
    '[RESOLVED] prod: Database quota exceeded',
    expect.stringMatching(/^\[RESOLVED\] prod: m2 down/),
    '[critical] prod: Database quota exceeded',
    expect.stringMatching(/^\[warning\] prod: m2 down/),
  ])
  expect(chat.find(({ title }) => title === '[RESOLVED] prod: Database quota exceeded').text).toContain(
    'Still firing: m2 is down.',
  )
})

it('says that a member was removed while the quota is full', async () => {
  const chat = await chatOf(
    undisturbed(namesOf(3), [
      { kind: 'quota', member: null, from: 30, to: 200 },
      { kind: 'partition', member: 'm1', from: 80, to: 150, isRemoved: true },
    ]),
  )
  expect(chat.filter(({ title }) => title.endsWith('(m1 was removed)'))).toHaveLength(1)
})

it('pages once for the full database of a member that missed the repair of the quota', async () => {
  const chat = await chatOf(
    undisturbed(namesOf(3), [
      { kind: 'quota', member: null, from: 30, to: 120 },
      { kind: 'partition', member: 'm1', from: 60, to: 680 },
    ]),
  )
  expect(chat.filter(({ at, title }) => at > 120 && title.startsWith('[critical]'))).toHaveLength(1)
})

it('dates the warning that no failure is tolerated by the removal, and not by the outage before it', async () => {
  const crash = undisturbed(namesOf(3), [{ kind: 'crash', member: 'm1', from: 30, to: 200, isRemoved: true }])
  const chat = await chatOf({ ...crash, restarts: [{ from: 600, to: 640 }] })
  expect(chat.slice(2).map(({ text }) => text)).toEqual([
    expect.stringMatching(/o failure is tolerated since m1 was removed\nSince \S+ 13:03 UTC\. No effect on clients/),
  ])
})

it('closes the ends that a silence has held together with their group', async () => {
  const faults = undisturbed(namesOf(3), [
    { kind: 'freeze', member: 'm1', from: 30, to: 120 },
    { kind: 'crash', member: 'm2', from: 36, to: 300, isRemoved: true },
  ])
  await chatOf({ ...faults, silences: [{ from: 200, to: 260 }], receiverOutages: [{ from: 100, to: 400 }] })
})

it('says that the quorum is back although the last repair follows within a minute', async () => {
  await chatOf(scheduleOf(308), 308)
})

it('pages once and in time for a crash that follows the paged outage of another member', async () => {
  const faults = undisturbed(namesOf(3), [
    { kind: 'crash', member: 'm1', from: 40, to: 126 },
    { kind: 'crash', member: 'm2', from: 145, to: 330 },
  ])
  const chat = await chatOf({ ...faults, restarts: [{ from: 125, to: 170 }] })
  expect(chat[1].title).toMatch(/^\[warning\] prod: m2 down/)
  expect(chat[1].at).toBeLessThan(170 + 70)
})

it('pages once for a member that does not return from its turn in a rolling restart', async () => {
  const faults = undisturbed(namesOf(3), [
    { kind: 'stop', member: 'm0', from: 40, to: 141 },
    { kind: 'crash', member: 'm2', from: 150, to: 400 },
  ])
  const chat = await chatOf({ ...faults, restarts: [{ from: 140, to: 170 }] })
  expect(chat.map(({ title }) => title).filter((title) => title.startsWith('[warning]'))).toEqual([
    expect.stringContaining('m2 down'),
  ])
})

it('resolves a lost quorum while the quota still rejects the writes of clients', async () => {
  const chat = await chatOf(
    undisturbed(namesOf(3), [
      { kind: 'quota', member: null, from: 40, to: 330, hasWriters: true },
      { kind: 'freeze', member: 'm1', from: 120, to: 220 },
      { kind: 'freeze', member: 'm2', from: 120, to: 220 },
    ]),
  )
  expect(chat.find(({ at }) => at > 220).text).toMatch(/^\[RESOLVED\] prod: Quorum lost\n.* 13:02 to 13:03 UTC/)
  expect(chat.find(({ at }) => at > 330).text).not.toContain('Still firing')
})

it('does not page for the writes that a repaired quota rejected, while a member is still down', async () => {
  const chat = await chatOf(
    undisturbed(namesOf(3), [
      { kind: 'crash', member: 'm1', from: 40, to: 560 },
      { kind: 'quota', member: null, from: 95, to: 290, hasWriters: true },
    ]),
  )
  expect(chat.filter(({ at, title }) => at > 290 && title.startsWith('[critical]'))).toEqual([])
})

it('dates a member that froze during a partition by its own fault', async () => {
  const chat = await chatOf(
    undisturbed(namesOf(3), [
      { kind: 'partition', member: 'm0', from: 40, to: 220 },
      { kind: 'freeze', member: 'm1', from: 130, to: 340 },
    ]),
  )
  expect(chat.at(-1).text).toMatch(/^\[RESOLVED\] prod: m1 down.*\n.* 13:02 to 13:05 UTC/)
})

it('dates a member that crashed without a quorum by its crash', async () => {
  const chat = await chatOf(
    undisturbed(namesOf(3), [
      { kind: 'freeze', member: 'm0', from: 30, to: 200 },
      { kind: 'freeze', member: 'm2', from: 30, to: 200 },
      { kind: 'crash', member: 'm1', from: 150, to: 280 },
    ]),
  )
  expect(chat.at(-1).text).toMatch(/^\[RESOLVED\] prod: m1 down.*\n.* 13:02 to 13:04 UTC/)
})
