import { describe, expect, it } from 'vitest'
import { z } from 'zod'
import { parseBody } from '@/lib/api/http/parseBody'

const schema = z.strictObject({
  name: z.string(),
  thresholds: z.array(z.strictObject({ value: z.number() })).default([]),
})

function send(body: string | null) {
  return parseBody(schema, new Request('http://localhost/', { method: 'POST', body }))
}

describe('parseBody', () => {
  it('returns the parsed body with defaults applied', async () => {
    expect(await send('{"name":"a"}')).toEqual({ name: 'a', thresholds: [] })
  })

  it.each<[string, string | null, string]>([
    ['a missing body', null, 'body'],
    ['white space', '  ', 'body'],
    ['invalid JSON', '{"password": hunter2}', 'body'],
    ['very deep nesting', '['.repeat(100_000), 'body'],
    ['a body of the wrong type', '[]', 'body'],
    ['a field of the wrong type', '{"name":7}', 'name'],
    ['a missing field', '{}', 'name'],
    ['an invalid nested field', '{"name":"a","thresholds":[{"value":1},{"value":"x"}]}', 'thresholds.1.value'],
    ['an unknown field', '{"name":"a","nmae":"b"}', 'nmae'],
    ['an unknown nested field', '{"name":"a","thresholds":[{"value":1,"vlaue":2}]}', 'thresholds.0.vlaue'],
    ['more than a mebibyte', JSON.stringify({ name: 'x'.repeat(1024 * 1024) }), 'body'],
  ])('rejects %s, names the field and does not quote the input', async (_what, body, subject) => {
    const rejection = await send(body).catch((error: unknown) => error)
    expect(rejection).toMatchObject({ name: 'AppError', code: 'BAD_REQUEST', subject })
    expect(String(rejection)).not.toContain('hunter2')
  })
})
