import { expect, it } from 'vitest'
import { keepSecrets, splitTarget } from '@/lib/alerts/notify/channels/channelSecrets'
import { channelTarget } from '@/lib/contract'
import { startHttpReceiver } from '@/tests/support/alerts/httpReceiver'
import { startSmtpSink } from '@/tests/support/alerts/smtpSink'
import { alertOf, changeOf, deliver, deliveryOf } from './messageFixture'
import { fakeChannel } from './notifyFixture'

async function send(target: object, responses = [], alerts = [alertOf('a', { brief: { next: 'Start m1.' } })]) {
  const receiver = await startHttpReceiver()
  receiver.responses.push(...responses)
  const channel = fakeChannel('c', { target: { kind: 'webhook', url: `${receiver.url}/?thread_id=7`, ...target } })
  return { channel, requests: receiver.requests, outcome: await deliver(channel, deliveryOf(alerts)) }
}

it.each([
  [{ bearerToken: 'pear-tree-70\n' }, 'Bearer pear-tree-70'],
  [{ bearerToken: 'Bearer pear-tree-70' }, 'Bearer pear-tree-70'],
  [{ authorization: 'Authorization: Token pear-tree-70' }, 'Token pear-tree-70'],
  // This is the example of RFC 7617.
  [{ user: 'Aladdin', password: 'open sesame' }, 'Basic QWxhZGRpbjpvcGVuIHNlc2FtZQ=='],
])('a webhook sends %j as a header, which stays secret where its echo is cut', async (fields, header) => {
  const { channel, requests, outcome } = await send(fields, [{ status: 401, body: `${'x'.repeat(185)} ${header}` }])
  expect(requests[0].headers.authorization).toBe(header)
  expect(JSON.stringify([outcome, splitTarget(channel.target).shown])).not.toMatch(/pear|sesame|QWxh/)
})

it.each([[{ 'X-Api-Key': 'Key pear-tree-70', 'X-Org': 4711 }], ['X-Api-Key: Key pear-tree-70\r\n\nx-org:4711\n']])(
  'a webhook sends the headers %j, which stay secret',
  async (headers) => {
    const { channel, requests, outcome } = await send({ headers }, [
      { status: 401, body: 'pear-tree-70 is not of 4711' },
    ])
    expect(requests[0].headers).toMatchObject({ 'x-api-key': 'Key pear-tree-70', 'x-org': '4711' })
    expect(outcome.detail).toContain('… is not of …')
    const { shown } = splitTarget(channel.target)
    expect(JSON.stringify(shown)).not.toMatch(/pear|x-org/i)
    expect(keepSecrets(shown, channel.target)).toEqual({ target: channel.target, moved: null })
    expect(keepSecrets({ ...shown, url: 'https://b.example/' }, channel.target).moved).toBe('headers')
  },
)

it.each([[{}], ['']])('removes the stored headers of a webhook with %j', (headers) => {
  const target = { kind: 'webhook', url: 'https://b.example/' }
  const stored = { kind: 'webhook', url: 'https://a.example/', headers: 'X-Key: pear' }
  const kept = keepSecrets(channelTarget.parse({ ...target, headers }), stored)
  expect(kept.moved).toBeNull()
  expect(splitTarget(channelTarget.parse(kept.target))).toEqual({ shown: target, secrets: {} })
})

it.each([
  ['pear/tree', String.raw`pear\/tree`],
  ['pear<tree>', String.raw`pear\u003ctree\u003E`],
  [String.raw`pear\tree+(7)`, String.raw`pear\\tree\u002B(7)`],
  [String.raw`pear\tree+(7)`, String.raw`pear\tree+(7)`],
])('redacts the header value %s where JSON echoes it as %s', async (value, echo) => {
  const { outcome } = await send({ headers: { 'X-Key': value } }, [{ status: 401, body: `{"bad":"${echo}"}` }])
  expect(outcome.detail).toContain('{"bad":"…"}')
})

it.each([
  ['pear-tree-70', 'header 1 must have the form'],
  ['X-Key: pear-é', 'header 1 must have the form'],
  ['X-Key: pear\rX-Other: a', 'header 1 must have the form'],
  ['X-Key: pear\nHost: b.example', 'header 2 is set by etcdscope'],
  ['X-Key: pear\nx-key: pear', 'header 2 repeats'],
  [{ 'X-Key': 'pear\nX-Other: a' }, 'a mapping of names to text'],
  [{ 'X-Key': null }, 'a mapping of names to text'],
])('rejects the headers %j without quoting them', (headers, problem) => {
  const { error } = channelTarget.safeParse({ kind: 'webhook', url: 'https://a.example/', headers })
  expect(error.message).toContain(problem)
  expect(error.message).not.toContain('pear')
})

it('keeps a credential for its own receiver, until another one replaces it', () => {
  const target = { kind: 'webhook', url: 'https://a.example/' }
  const stored = { ...target, authorization: 'Token old' }
  expect(keepSecrets(target, stored)).toEqual({ target: stored, moved: null })
  expect(keepSecrets({ ...target, url: 'https://b.example/' }, stored).moved).toBe('authorization')
  expect(keepSecrets({ ...target, bearerToken: 'new' }, stored).target).toEqual({ ...target, bearerToken: 'new' })
})

it.each([
  ['{"errcode":300001}', false],
  ['{"code":19024,"msg":"Key Words Not Found"}', false],
  ['{"ok":false,"error":"channel_not_found"}', false],
  ['Webhook message delivery failed with error: Microsoft Teams endpoint returned HTTP error 429', false],
  ['{"errcode":0,"errmsg":"ok"}', true],
  ['{"code":20000,"msg":"success"}', true],
  ['{"ok":true}', true],
  ['', true],
])('HTTP 200 with %s is a success: %s', async (body, ok) => {
  for (const target of [{}, { body: { text: '{{ text }}' } }])
    expect((await send(target, [{ body }])).outcome.ok).toBe(ok)
})

it('fits a body into its limit, and counts the rest', async () => {
  const changes = Array.from({ length: 25 }, (_, at) => changeOf(`c${at}`, 'ada', at))
  const [{ body }] = (await send({ body: { text: '{{ text }}' }, maxBodyBytes: 1_000 }, [], changes)).requests
  expect(Buffer.byteLength(body)).toBeLessThanOrEqual(1_000)
  expect(body.match(/Diff: /g).length + Number(/and (\d+) more/.exec(body)[1])).toBe(25)
})

it('waits until Discord has saved the message', async () => {
  expect((await send({ kind: 'discord' })).requests[0].path).toBe('/?thread_id=7&wait=true')
})

it('follows a Telegram group to its new ID, but only once', async () => {
  const moved = { status: 400, body: '{"ok":false,"parameters":{"migrate_to_chat_id":-1001234567890}}' }
  const target = { kind: 'telegram', botToken: '1:a', chat: '-5' }
  const { outcome, requests } = await send(target, [moved])
  expect([outcome.ok, ...requests.map(({ body }) => JSON.parse(body).chat_id)]).toEqual([true, '-5', '-1001234567890'])
  expect((await send(target, [moved, moved])).outcome.ok).toBe(false)
})

it.each([
  ['slack', /\*Next:\* Start m1.\\n<https:\S+\|Details>/],
  ['discord', /\*\*Next:\*\* Start m1.\\n\[Details\]\(<https:/],
  ['teams', /"Next: ","weight":"bolder".*"selectAction":\{"type":"Action.OpenUrl"/],
])('uses the emphasis and the links of %s', async (kind, markup) => {
  expect((await send({ kind })).requests[0].body).toMatch(markup)
})

it('greets a mail server with a domain name, and quotes its rejection', async () => {
  const { port, greetings, refusals } = await startSmtpSink()
  const target = { kind: 'email', host: '127.0.0.1', port, tls: 'none', from: 'a@example.org', to: ['b@example.org'] }
  const mail = (fields = {}) =>
    deliver(fakeChannel('c', { target: { ...target, ...fields } }), deliveryOf([alertOf('a')]))
  await mail()
  await mail({ hello: 'scope.example.org' })
  expect(greetings).toEqual([expect.stringMatching(/^[\w.-]+\.[a-z]+$/i), 'scope.example.org'])
  refusals.set('AUTH', `535 5.7.139 Authentication is disabled for ${btoa('\0ada\0pear-tree')}`)
  expect((await mail({ user: 'ada', password: 'pear-tree' })).detail).toContain(
    '(535 5.7.139 Authentication is disabled for)',
  )
  refusals.set('EHLO', '421 4.7.0 Try again later')
  expect((await mail()).detail).toContain('421 4.7.0 Try again later')
})

it.each([{ bearerToken: 't', user: 'ada' }, { password: 'p' }])('rejects the credentials %j', (fields) => {
  expect(() => fakeChannel('c', { target: { kind: 'webhook', url: 'https://a.example/', ...fields } })).toThrow(
    'only one of',
  )
})
