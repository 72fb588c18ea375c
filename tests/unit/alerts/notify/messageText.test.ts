import { describe, expect, it } from 'vitest'
import { parseUrlState } from '@/app/_client/urlState'
import { printLines } from '@/lib/alerts/notify/message/lines'
import { bodyText, messageText } from '@/lib/alerts/notify/message/messageText'
import { shorten } from '@/lib/alerts/notify/message/shorten'
import { leaderChurnRule } from '@/lib/contract'
import { startHttpReceiver } from '@/tests/support/alerts/httpReceiver'
import { alertOf, changeOf, deliver, deliveryOf, firedMs } from './messageFixture'
import { fakeChannel } from './notifyFixture'

const write = (alerts, channel = {}, length = 4_000) =>
  messageText(fakeChannel('c', channel), deliveryOf(alerts), { fits: (one) => bodyText(one).length <= length })
const closingOf = ({ entries }) => printLines(entries.find(({ alert }) => alert === null).lines)
const idsOf = ({ entries }) => entries.flatMap(({ alert }) => alert?.id ?? [])
const many = (length: number, create) => Array.from({ length }, (_, at) => create(at))

describe('a message about changes', () => {
  const operation = { id: 'o', title: 'Helm install of search, revision 1' }
  const install = many(42, (at) => changeOf(`s${at}`, 'ada', 10 + at / 21, { operation }))
  const edit = changeOf('flags', 'ben', 70)

  it('has one entry for an operation, and the author and time of each entry', () => {
    const message = write([edit, ...install])
    expect(message.title).toBe('[FIRING:43] prod: Custom: 43 changes by ada and ben')
    expect(bodyText(message).split('\n')).toEqual([
      'warning: ada made 42 changes: Helm install of search, revision 1 – Among them: ConfigMap shop/s0, ConfigMap shop/s1, ConfigMap shop/s2, ConfigMap shop/s3, ConfigMap shop/s4',
      '2026-03-01 03:20 UTC. Operation: https://scope.example/c/prod/history/operations/o',
      '',
      'ben changed ConfigMap shop/flags',
      '2026-03-01 03:19 UTC. Diff: https://scope.example/c/prod/history?at=flags',
    ])
  })

  it('names every author of an operation, as for the deletions of Helm without an audit log', () => {
    const run = ['helm', 'Helm', ''].map((author, at) => changeOf(`s${at}`, author, 10, { operation }))
    expect(write(run).title).toContain(`an unknown author and helm made 3 changes: ${operation.title}`)
  })

  it('counts an operation that a template does not mention', () => {
    const { entries } = write([edit, ...install], {
      template: { body: '{{ author }} {{ labels.name }}' },
    })
    expect(entries.map(({ lines }) => printLines(lines))).toEqual([
      `ada s0\nprod: Custom: ada made 42 changes: ${operation.title}\nAmong them: ${many(5, (at) => `ConfigMap shop/s${at}`).join(', ')}\n2026-03-01 03:20 UTC, by ada`,
      'ben flags',
    ])
  })

  it.each(['{{ summary }}', '{{ summary }}\n{{ times }}'])('names the objects and the time once with %j', (body) => {
    const changes = [...'ab'].map((id) => changeOf(id, 'ada', 10, { operation }))
    expect(
      bodyText(write(changes, { template: { body } }))
        .split('\n')
        .sort(),
    ).toEqual([
      '2026-03-01 03:20 UTC, by ada',
      'Changed: ConfigMap shop/a, ConfigMap shop/b',
      `prod: Custom: ada made 2 changes: ${operation.title}`,
    ])
  })

  it('keeps an older edit beside many changes of another author', () => {
    const { entries } = write([edit, ...many(60, (at) => changeOf(`c${at}`, 'ada', at))])
    expect([entries[0].alert.id, idsOf({ entries }).at(-1)]).toEqual(['c0', 'flags'])
  })

  const patches = many(25, (at) => changeOf(`p${at}`, 'ada', at, { labels: edit.labels }))
  const repeated = [changeOf('image', 'ada', 60), changeOf('binding', 'ada', 50), ...patches]

  it('gives each author an entry, and then each object', () => {
    const ids = (count: number) =>
      messageText(fakeChannel('c'), deliveryOf([edit, ...repeated]), {
        fits: (message) => idsOf(message).length <= count,
      }).entries.flatMap(({ alert }) => alert?.id ?? [])
    expect(ids(2)).toEqual(['p0', 'flags'])
    expect(ids(5)).toEqual(['p0', 'p1', 'binding', 'image', 'flags'])
  })

  it('names the other objects of an operation that changed one repeatedly', () => {
    expect(bodyText(write(repeated.map((one) => ({ ...one, operation }))))).toContain(
      'Changed: ConfigMap shop/flags, ConfigMap shop/binding, ConfigMap shop/image\n',
    )
  })

  it('orders the changes of one second by revision', () => {
    const changes = ['998', '1002', '999'].map((revision, at) =>
      changeOf(revision, 'ada', at ? 0.5 : 0.4, { labels: { revision } }),
    )
    expect(write(changes).entries.map(({ alert }) => alert.id)).toEqual(['1002', '999', '998'])
  })

  it('links to the time range of its changes, if all times are known', () => {
    const rangeOf = (alerts) =>
      parseUrlState(new URL(closingOf(write(alerts)).split('Full list: ')[1]).searchParams).range
    expect(rangeOf(repeated)).toMatchObject({ fromMs: firedMs - 70_000, toMs: firedMs + 10_000 })
    expect(rangeOf(many(30, (at) => changeOf(`c${at}`, 'ada', 0)))).toMatchObject({ fromMs: firedMs - 10_000 })
    expect(rangeOf([...repeated, changeOf('rest', 'ada', 99, { labels: { omitted: '1' } })])).toBeNull()
  })

  it('has a Discord card in which only its own links are Markdown', async () => {
    const { url, requests } = await startHttpReceiver()
    const change = changeOf('a', '_ada_', 0, {
      brief: { impact: '[Diff](https://other.example)' },
      runbookUrl: 'https://wiki.example/a> b',
    })
    await deliver(fakeChannel('c', { target: { kind: 'discord', url } }), deliveryOf([change, edit]))
    expect(JSON.parse(requests[0].body).embeds[0].description.split('\n')).toEqual([
      '\\_ada\\_ changed ConfigMap shop/a – \\[Diff\\]\\(https://other.example\\)',
      '2026-03-01 03:20 UTC. [Diff](<https://scope.example/c/prod/history?at=a>) [Runbook](<https://wiki.example/a%3E%20b>)',
    ])
  })

  it('marks an estimated time', () => {
    const estimated = { ...edit, change: { ...edit.change, atSource: 'bound' } }
    expect(bodyText(write([estimated]))).toContain('About 2026-03-01 03:19 UTC')
  })

  it("keeps the count of changes beyond a rule's limit as an entry of its own", () => {
    const rest = changeOf('rest', 'ada', 99, { operation, labels: { omitted: '1' }, summary: '200 more changes' })
    const { title, entries } = write([edit, rest, ...install])
    expect(title).toContain('at least 44 changes')
    expect(entries.at(-1).lines[0].text).toContain(rest.summary)
  })

  it('counts every change of an omitted operation', () => {
    expect(closingOf(write([changeOf('flags', 'ben', 0), ...install], {}, 300))).toMatch(/^and 42 more, by ada\./)
  })

  it('counts the authors whose names cannot fit', () => {
    const text = bodyText(write(many(500, (at) => changeOf(`c${at}`, `user${at}@shop.example`, at))))
    expect(text.length).toBeLessThanOrEqual(4_000)
    expect(new Set(text.match(/user\d+@/g)).size + Number(/(\d+) authors not named/.exec(text)[1])).toBe(500)
  })

  it('lists every change in the alerts of a webhook, which truncates only other alerts', async () => {
    const { url, requests } = await startHttpReceiver()
    for (const create of [(at) => changeOf(`c${at}`, 'ada', 0, { operation }), (at) => alertOf(`a${at}`)])
      await deliver(fakeChannel('c', { target: { kind: 'webhook', url } }), deliveryOf(many(600, create)))
    const bodies = requests.map(({ body }) => JSON.parse(body))
    expect(bodies.map(({ alerts, truncatedAlerts }) => [alerts.length, truncatedAlerts])).toEqual([
      [600, 0],
      [500, 100],
    ])
  })
})

describe('leader churn', () => {
  const churn = 'Leader churn: 3 unplanned leader changes.'
  const incident = alertOf('i', { brief: { churn, evidence: 'A long line. '.repeat(100) } })

  it.each([600, 9_000])('of an incident is stated once in %i characters', (length) => {
    expect(bodyText(write([incident], {}, length)).split(churn)).toHaveLength(2)
  })

  it('that joined an incident is stated even with a template', () => {
    const joined = alertOf('c', { rule: leaderChurnRule, summary: 'prod: 3 unplanned leader changes' })
    const channel = { template: { body: 'Wake up' } }
    expect(closingOf(write([alertOf('i'), joined], channel))).toBe('Also: 3 unplanned leader changes')
    expect(bodyText(write([joined], channel))).toBe('Wake up')
  })
})

it('keeps the next step after a long quotation', () => {
  const text = bodyText(write([alertOf('a', { brief: { evidence: 'x'.repeat(9_000), next: 'Start m1.' } })]))
  expect(text).toContain('x …\nNext: Start m1.\nDetails:')
})

it.each([
  [undefined, '2026-03-29 00:59 to 01:01 UTC'],
  ['Europe/Berlin', '2026-03-29 01:59 CET to 03:01 CEST'],
  [' america/new_york ', '2026-03-28 20:59 to 21:01 GMT-4'],
  ['Asia/Kolkata', '2026-03-29 06:29 to 06:31 GMT+5:30'],
  ['Atlantic/Cape_Verde', '2026-03-28 23:59 to 2026-03-29 00:01 GMT-1'],
])('gives the times of the event in the zone %s', (timeZone, times) => {
  const event = { fromMs: Date.parse('2026-03-29T00:59Z'), toMs: Date.parse('2026-03-29T01:01Z') }
  expect(bodyText(write([alertOf('a', { event })], { timeZone }))).toContain(`${times}.\n`)
})

it('includes the pending period in the times', () => {
  expect(bodyText(write([alertOf('a', { activeMs: firedMs - 600_000 })]))).toContain(
    'Since 2026-03-01 03:10 UTC or earlier',
  )
})

it('rejects an unknown time zone', () => {
  expect(() => fakeChannel('c', { timeZone: 'Berlin' })).toThrow('a time zone such as Europe/Berlin')
})

it('shortens text only between characters and links', () => {
  const text = 'a👩‍👩‍👧 https://a.example/b cde'
  const results = many(text.length, (at) => shorten(text, at + 1))
  expect([...new Set(results)]).toEqual(['…', 'a …', 'a👩‍👩‍👧 …', 'a👩‍👩‍👧 https://a.example/b …', text])
})

it('never cuts a step, whose end can be its warning', () => {
  const next = `Restart m1. ${'Wait. '.repeat(99)}Delete nothing.`
  expect(bodyText(write([alertOf('a', { brief: { next } })]))).toContain(next)
  expect(bodyText(write([alertOf('a', { brief: { next } })], {}, 300))).not.toContain('Restart')
})

it('dates the value in the subject of a resolution', () => {
  const ended = alertOf('a', { summary: 'prod: 2 members down', firing: false, endsMs: firedMs + 600_000 })
  expect(write([ended]).title).toBe('[RESOLVED] prod: 2 members down (alert of 2026-03-01 03:20 UTC)')
})
