import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { keepSecrets, splitTarget } from '@/lib/alerts/notify/channels/channelSecrets'
import { signatureOf } from '@/lib/alerts/notify/senders/webhook'
import { loadSettings } from '@/lib/config/loadSettings'
import { startHttpReceiver } from '@/tests/support/alerts/httpReceiver'
import { readText } from '../../../support/readText'
import { alertOf, deliver, deliveryOf, firedMs } from './messageFixture'
import { fakeChannel } from './notifyFixture'

const example = /```yaml\n(.*?)```/s.exec(readText('docs/guides/messages.md'))[1]
const token = '0123-4567-89ab-cdef'

function load(yaml: string, url = 'http://receiver.test/') {
  const cwd = mkdtempSync(join(tmpdir(), 'etcdscope-body-'))
  onTestFinished(() => rmSync(cwd, { recursive: true }))
  writeFileSync(join(cwd, 'config.yaml'), `clusters: [{ name: prod, endpoints: ['http://etcd.test:2379'] }]\n${yaml}`)
  const env = Object.fromEntries([...yaml.matchAll(/Env: (\w+)/g)].map(([, name]) => [name, url]))
  return loadSettings({ ...env, ETCDSCOPE_CONFIG: 'config.yaml' }, { cwd }).alerts.notify.channels
}
const withBody = (body: string) =>
  `alerts: { channels: [{ name: c, target: { kind: webhook, urlEnv: URL, body: ${body} } }] }`

const summary = 'prod: 配置 "a\\b", "x": "{{ rule }} $&'
const text = (keyword: string) => expect.stringContaining(`${keyword}[FIRING:1] ${summary}\n\nwarning: Since 2026`)

it.each([
  ['Google Chat', { text: text('') }, { name: 'spaces/a/messages/b' }, 400, { error: { code: 400 } }],
  [
    'DingTalk',
    { msgtype: 'text', text: { content: text('etcdscope ') } },
    { errcode: 0, errmsg: 'ok' },
    200,
    { errcode: 310000, errmsg: 'keywords not in content' },
  ],
  [
    'Feishu',
    { msg_type: 'text', content: { text: text('etcdscope ') } },
    { code: 0, msg: 'success' },
    200,
    { code: 19024, msg: 'Key Words Not Found' },
  ],
])(
  "the manual's example for %s sends its format and reports its errors",
  async (name, body, success, status, error) => {
    const { url, requests, responses } = await startHttpReceiver()
    const channel = load(example, url).find((one) => one.name === name)
    responses.push({ body: JSON.stringify(success) }, { status, body: JSON.stringify(error) })
    const send = () => deliver(channel, deliveryOf([alertOf('a', { summary })]))
    expect(await send()).toMatchObject({ ok: true })
    expect(JSON.parse(requests[0].body)).toEqual(body)
    expect(await send()).toMatchObject({
      ok: false,
      status,
      refused: status === 400,
      detail: expect.stringContaining(JSON.stringify(error)),
    })
  },
)

it.each([
  ['{}', '{"code": 200, "msg": "ok"}'],
  ['{}', 'accepted'],
  [undefined, '{"errcode": 0}'],
])('with the body %s, the response %s is a success', async (body, response) => {
  const { url, responses } = await startHttpReceiver()
  responses.push({ body: response })
  const channel = fakeChannel('c', { target: { kind: 'webhook', url, body } })
  expect(await deliver(channel, deliveryOf([alertOf('a')]))).toMatchObject({ ok: true })
})

it('keeps the numbers and mentions of the body, inserts no mention, and signs the result', async () => {
  const { url, requests } = await startHttpReceiver()
  const body = '{"id": 12345678901234567891, "a": ["<users/1> {{ labels.name }}"]}'
  const labels = { name: '<users/all>\n<at user_id="all"> 1 < 2' }
  await deliver(
    fakeChannel('c', { target: { kind: 'webhook', url, body, secret: 's' } }),
    deliveryOf([alertOf('a', { labels })]),
  )
  const [{ body: sent, headers }] = requests
  expect(sent).toBe('{"id": 12345678901234567891, "a": ["<users/1> ‹users/all>\\n‹at user_id=\\"all\\"> 1 < 2"]}')
  expect(headers['x-etcdscope-signature']).toBe(`sha256=${signatureOf('s', String(firedMs / 1_000), sent)}`)
})

it('accepts a YAML mapping as it is written', () => {
  const [{ target }] = load(withBody('{ text: "{{ text }}", window: 5m, for: ops }'))
  expect(target.body).toBe('{"text":"{{ text }}","window":"5m","for":"ops"}')
})

it.each([
  ['a placeholder without quotes', `'{"text": {{ text }}}'`, /body.*inside quotes/],
  ['a placeholder without quotes in a mapping', '{ text: {{ text }} }', /body.*inside quotes/],
  ['plain text', 'hello', /body.*a JSON object/],
  ['an unknown placeholder', `'{"text": "{{ .Text }}"}'`, /body.*instead of \{\{ \.Text \}\}/],
  ['a long body', `'["${'x'.repeat(8_000)}"]'`, /body.*8,?000/],
])('rejects %s', (_what, body, message) => {
  expect(() => load(withBody(body))).toThrow(message)
})

it('treats the path of the URL as a secret', async () => {
  const { url, responses } = await startHttpReceiver()
  const target = { kind: 'webhook', url: `${url}/hook/${token}`, body: '{}' } as const
  const { shown, secrets } = splitTarget(target)
  expect([shown.url, secrets.url]).toEqual([`${url}/…`, target.url])
  expect(keepSecrets(shown, target)).toEqual({ target, moved: null })
  expect(keepSecrets({ ...shown, body: undefined }, target).moved).toBe('url')
  responses.push({ body: `{"code": 19001, "msg": "${token} is invalid"}` })
  expect((await deliver(fakeChannel('c', { target }), deliveryOf([alertOf('a')]))).detail).toContain('"… is invalid"')
})
