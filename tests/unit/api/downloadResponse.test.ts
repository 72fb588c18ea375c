import { expect, it } from 'vitest'
import { downloadResponse } from '@/lib/api/http/downloadResponse'

it.each(['ends', 'fails'])('sends the start of a download while the rest is slow, and then %s', async (end) => {
  const rest = Promise.withResolvers<string>()
  async function* pieces() {
    yield 'head,'
    yield 'row,'
    yield await rest.promise
  }
  const file = { fileName: 'a.csv', mediaType: 'text/csv', pieces: pieces(), caveats: [] }
  const reader = downloadResponse(file, async () => true).body.getReader()
  const next = async () => new TextDecoder().decode((await reader.read()).value)
  expect(await next()).toBe('head,row,')
  if (end === 'fails') {
    rest.reject(new Error('the database is gone'))
    await expect(next()).rejects.toThrow('the database is gone')
  } else {
    rest.resolve('foot')
    expect(await next()).toBe('foot')
    expect((await reader.read()).done).toBe(true)
  }
})
