// @module-tag slow

import { expect, it } from 'vitest'
import { channelKindNames, leaderChurnRule } from '@/lib/contract'
import { startHttpReceiver } from '@/tests/support/alerts/httpReceiver'
import { startSmtpSink } from '@/tests/support/alerts/smtpSink'
import { seededRandom } from '@/tests/support/generators/seededRandom'
import { alertOf, changeOf, deliver, deliveryOf, externalUrl } from './messageFixture'
import { fakeChannel } from './notifyFixture'

/** Sends generated messages through every sender, and checks what arrives against the limits of the service. */

const seeds = Array.from({ length: 32 }, (_, seed) => seed)
const wiki = 'https://wiki.example/runbooks/etcd/a-long-page-name'
const words = ['basket', '配置已更改', 'Кластер ', 'שלום', '👩‍👩‍👧', '𠮷', '<&>', '"\\', '`*_', ` ${wiki} `]
const churn = '3 unplanned leader changes'

function generate(seed: number) {
  const random = seededRandom(seed)
  const pick = <T>(items: T[]) => items[Math.floor(random() * items.length)]
  const maxWords = pick([3, 30, 300])
  const prose = (scale = 1) => (pick(words) + pick(words)).repeat(Math.ceil(random() * maxWords * scale))
  const count = [1, 2, 10, 11, 21, 60, 200, 500][seed % 8]
  const authors = Array.from({ length: pick([1, 3, 25]) }, (_, at) => `用户${at}@shop.example`)
  const areChanges = seed % 16 < 8
  return Array.from({ length: count }, (_, at) => {
    const [id, severity] = [`item${at}x`, pick(['warning', 'critical'] as const)]
    const summary = `prod: ${id} ${prose()}`
    if (areChanges) return changeOf(id, pick(authors), random() * 300, { summary, severity })
    if (at > 0 && at === count - 1) return alertOf(id, { rule: leaderChurnRule, summary: `prod: ${id} ${churn}` })
    const surroundings = Array.from({ length: pick([1, 8]) }, () => prose(at === 0 ? 5 : 0.1)).join('\n')
    const ended = random() < 0.2 && { firing: false, endsMs: Date.parse('2026-03-02') }
    return alertOf(id, { summary, severity, surroundings, rule: `Rule ${at % 30}`, runbookUrl: wiki, ...ended })
  })
}

const atMost = (size: number, limit: number) => expect(size).toBeLessThanOrEqual(limit)
const idsIn = (text: string) => [...new Set(text.match(/item\d+x/g))]
const plain = (title: string, text: string, link?: string) => ({ title, blocks: text.split('\n\n'), link })

/** Each reader checks the limits of its service, and returns what a person sees. */
const readers = {
  webhook(body, _raw, alerts) {
    expect(body.alerts.map(({ annotations }) => annotations.summary)).toEqual(alerts.map(({ summary }) => summary))
    expect(body.truncatedAlerts).toBe(0)
    return plain(body.title, body.text)
  },
  ownBody({ title, text, url }, raw) {
    atMost(Buffer.byteLength(raw), 20_000)
    return plain(title, text, url)
  },
  slack({ text, attachments }, raw, alerts) {
    atMost(raw.length, 40_000)
    for (const one of attachments) atMost(one.text.length, 3_000)
    for (const one of attachments.filter(({ color }) => color !== '#888888')) {
      const { firing, severity } = alerts.find(({ id }) => one.text.includes(id))
      expect(one.color).toBe(firing ? { warning: '#b26a00', critical: '#b3261e' }[severity] : '#2e7d32')
    }
    return {
      title: text,
      blocks: attachments.map((one) => one.text.replace(/<(\S+)\|([\w ]+)>/g, '$2: $1').replace('*Also:*', 'Also:')),
    }
  },
  teams({ attachments: [{ content }] }, raw) {
    atMost(Math.max(Buffer.byteLength(raw), 2 * raw.length), 28_000)
    const runOf = ({ text, selectAction }) => (selectAction ? `${text.trim()}: ${selectAction.url} ` : text)
    const textOf = (blocks) => blocks.map(({ inlines }) => inlines.map(runOf).join('')).join('\n')
    const [title, ...closing] = content.body.filter(({ items }) => !items)
    const blocks = [...content.body.map(({ items = [] }) => textOf(items)), textOf(closing)].filter(Boolean)
    return { title: textOf([title]), blocks, link: content.actions[0].url }
  },
  discord({ content, embeds }) {
    atMost(content.length, 2_000)
    atMost(embeds.length, 10)
    atMost(embeds.map(({ title = '', description }) => title + description).join('').length, 6_000)
    for (const { description } of embeds) atMost(description.length, 4_096)
    const blocks = embeds.map(({ description }) =>
      description.replace(/\[([\w ]+)\]\(<(\S+)>\)/g, '$1: $2').replaceAll('**', ''),
    )
    return { title: content, blocks }
  },
  telegram({ text }) {
    atMost(text.length, 4_096)
    const [title, ...blocks] = text.split('\n\n')
    return { title, blocks }
  },
  ntfy({ title, message, click }, raw) {
    atMost(Buffer.byteLength(message), 4_096)
    atMost(Buffer.byteLength(raw), 8_192)
    return plain(title, message, click)
  },
  pagerduty({ payload: { summary, custom_details: details }, client_url }, raw, alerts) {
    atMost(Buffer.byteLength(raw), 512_000)
    atMost(Buffer.byteLength(summary), 1_024)
    expect(details.alerts.length + details.truncatedAlerts).toBe(alerts.length)
    return plain(summary, details.text, client_url)
  },
  opsgenie({ message, description, details }) {
    atMost(message.length, 130)
    atMost(description.length, 15_000)
    return plain(message, description, details.url)
  },
}

function readMail(data: string) {
  // SMTP doubles a dot at the start of a line.
  const body = data.slice(data.indexOf('\n\n') + 2).replace(/^\./gm, '')
  const text = /Encoding: base64/.test(data)
    ? Buffer.from(body, 'base64').toString()
    : /Encoding: quoted/.test(data)
      ? decodeURIComponent(body.replaceAll('=\n', '').replaceAll('=', '%'))
      : body
  return plain('', text.replaceAll('\r\n', '\n').trimEnd())
}

const cases = [...channelKindNames.filter((kind) => kind !== 'alertmanager'), 'ownBody']

it.each(cases.flatMap((kind) => seeds.map((seed) => [kind, seed])))('%s is whole with seed %i', async (kind, seed) => {
  const [{ url, requests }, sink] = [await startHttpReceiver(), await startSmtpSink()]
  const fields = {
    ownBody: { kind: 'webhook', url, body: { title: '{{ title }}', text: '{{ text }}', url: '{{ url }}' } },
    telegram: { url, botToken: '1:a', chat: '1' },
    ntfy: { url, topic: 'etcd' },
    pagerduty: { url, routingKey: 'key' },
    opsgenie: { url, apiKey: 'key' },
    email: { host: '127.0.0.1', port: sink.port, tls: 'none', from: 'a@example.org', to: ['b@example.org'] },
  }[kind] ?? { url }
  const alerts = generate(seed)
  expect(await deliver(fakeChannel('c', { target: { kind, ...fields } }), deliveryOf(alerts))).toMatchObject({
    ok: true,
  })
  const raw = requests[0]?.body
  const { title, blocks, link } =
    kind === 'email' ? readMail(sink.mails[0].data) : readers[kind](JSON.parse(raw), raw, alerts)

  const [, closing = ''] = blocks.at(-1).split(/^(?=Also: |and \d+ more)(.*)/ms)
  const omitted = Number(/^and (\d+) more/m.exec(closing)?.[1] ?? 0)
  const entries = blocks.map((one) => one.replace(closing, '')).filter(Boolean)
  expect(entries.length).toBeGreaterThan(0)
  expect(idsIn(blocks.join()).length + omitted).toBe(alerts.length)
  for (const entry of entries) {
    expect(idsIn(entry)).toHaveLength(1)
    expect(entry).toMatch(
      new RegExp(`(Details|Diff): ${externalUrl}/c/prod/(alerts/firing/|history.at=)${idsIn(entry)}`),
    )
    expect(entry).toMatch(/2026-03-01 \d\d:\d\d.* UTC/)
  }
  if (link) expect(idsIn(title + link)).toHaveLength(1)

  const text = blocks.join('\n')
  const ownLink =
    /^https:\/\/scope\.example\/c\/prod\/(alerts(\/history|\/firing\/item\d+x(#runbook)?)?|history\?(at=item\d+x|range=\S+Z\.\.\S+Z))$/
  expect(`${title} ${text}`.match(/\bht\S*/g).filter((one) => one !== wiki && !ownLink.test(one))).toEqual([])
  expect(title + text).not.toMatch(/\p{Cs}|\ufffd|\u200d …/u)
  const required = alerts.flatMap(({ rule, change }) => change?.author ?? (rule === leaderChurnRule ? churn : []))
  expect(required.filter((one) => !text.includes(one))).toEqual([])
})

it.each(seeds)('alertmanager gets every alert uncut with seed %i', async (seed) => {
  const { url, requests } = await startHttpReceiver()
  const alerts = generate(seed)
  await deliver(fakeChannel('c', { target: { kind: 'alertmanager', url } }), deliveryOf(alerts))
  const received = requests.flatMap(({ body }) => JSON.parse(body))
  expect(received.map(({ annotations }) => annotations.summary)).toEqual(alerts.map(({ summary }) => summary))
})
