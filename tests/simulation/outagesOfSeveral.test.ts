// @module-tag slow
// @module-tag exhaustive

import { expect, it } from 'vitest'
import { alertEvents, chatMessages, transcriptOf } from './support/outages/messages'
import { violationsOf } from './support/outages/oracle'
import { runOutages } from './support/outages/runOutages'
import { namesOf, undisturbed } from './support/outages/schedule'

/** A second member of five fails while the first is down. */

const first = { kind: 'crash', member: 'm1', from: 30, to: 400 }

async function play(faults, obstacles = {}) {
  const run = await runOutages({ ...undisturbed(namesOf(5), faults), ...obstacles })
  expect(violationsOf(run), transcriptOf(run)).toEqual([])
  const pages = chatMessages(run.requests).filter(({ title }) => title.startsWith('[warning]'))
  return { pages: pages.filter(({ title }) => !title.includes('tolerate')), events: alertEvents(run.requests) }
}

it('pages for the crash of a member that had only restarted before', async () => {
  const { pages } = await play([
    { kind: 'stop', member: 'm1', from: 30, to: 45 },
    { kind: 'crash', member: 'm2', from: 55, to: 450 },
    { kind: 'crash', member: 'm1', from: 260, to: 400 },
  ])
  expect(pages.at(-1).title).toMatch(/^\[warning\] prod: m1 (and m2 )?down/)
})

it("closes the pager's first incident although a silence has dropped the pages that replaced it", async () => {
  const later = [
    { kind: 'crash', member: 'm2', from: 100, to: 160 },
    { kind: 'crash', member: 'm3', from: 240, to: 300 },
  ]
  await play([{ ...first, to: 500 }, ...later], {
    receiverOutages: [{ from: 90, to: 1_200 }],
    silences: [{ from: 950, to: 1_100 }],
  })
})

it('names the second member in each refresh of its alert in Alertmanager', async () => {
  const { events } = await play([first, { kind: 'freeze', member: 'm2', from: 120, to: 300 }])
  const summaries = (from: number, to: number) =>
    new Set(
      events.flatMap((one) =>
        one.labels.failed_member && from < one.at && one.at < to ? one.annotations.summary : [],
      ),
    )
  expect(summaries(0, 300)).toEqual(new Set(['prod: m2 is down']))
  expect(summaries(320, 400)).toEqual(new Set(['prod: m2 failed during this incident']))
  expect(events.findLast((one) => one.labels.failed_member && one.at < 400).fires).toBe(false)
})

it.each([
  [330, /^\[warning\] prod: m1 down.*\. m2 was down for 1 min/],
  [800, /^\[warning\] prod: m2 down.*\(already over\)/],
])('says what a second page is for if it waits until %i s', async (to, title) => {
  const second = { kind: 'crash', member: 'm2', from: 120, to: 220 }
  const { pages } = await play([first, second], { receiverOutages: [{ from: 110, to }] })
  expect(pages[1].text).toMatch(title)
})
