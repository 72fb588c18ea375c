import { expect, it } from 'vitest'
import { z } from 'zod'
import { parseBody } from '@/lib/api/http/parseBody'
import { channelInput, endpoints, silenceInput } from '@/lib/contract'

const faultOf = (schema, body: unknown) =>
  parseBody(schema, new Request('http://localhost/', { method: 'POST', body: JSON.stringify(body) })).then(
    () => '',
    ({ message }) => message,
  )
const channel = { name: 'a', target: { kind: 'webhook', url: 'https://a.example' } }

it.each([
  [{ groupIntervalMs: '5' }, /^groupIntervalMs is invalid: it has no unit: use a value such as /],
  [{ groupIntervalMs: 2 * 86_400_000 }, /: must be a duration of at most 24 h$/],
  [{ groupIntervalMs: '5m' }, /^$/],
  [{ name: ' ' }, /: a name is required$/],
  [{ name: 'x'.repeat(121) }, /: must have at most 120 characters$/],
  [{ timeZone: 'Berlin' }, /: must be a time zone such as Europe\/Berlin$/],
  [{ target: { kind: 'fax' } }, /: must be one of .*slack/],
])('says what is wrong with a channel that has %j', async (fields, fault) => {
  expect(await faultOf(channelInput, { ...channel, ...fields })).toMatch(fault)
})

it('asks a silence for a label', async () => {
  expect(await faultOf(silenceInput, { matchers: [] })).toBe('matchers is invalid: at least one label is required')
})

it("has none of the validator's words for any field of any request", async () => {
  const values = [
    undefined,
    null,
    '',
    ' ',
    'x'.repeat(5_000),
    -1,
    0.5,
    1e15,
    true,
    [],
    [''],
    Array(300).fill('a'),
    {},
    { '!': 1 },
  ]
  const faults = new Set<string>()
  for (const { body } of Object.values(endpoints)) {
    for (const [name, field] of Object.entries(body?.shape ?? {}))
      for (const value of values) faults.add(await faultOf(z.object({ [name]: field }), { [name]: value }))
  }
  expect(faults.size).toBeGreaterThan(100)
  expect(
    [...faults].filter((fault) => /Invalid|Too (big|small)|expected|received|Unrecognized|[<>]=\d/.test(fault)),
  ).toEqual([])
})
