import { expect, it } from 'vitest'
import { estimatedPointNote } from '@/lib/format/estimatedTime'
import { runCli } from '../../support/product/runCli'
import { change, testDatabase } from '../store/testDatabase'

/** An estimated time is a lower bound, so the change may have happened after the requested time. */

it('says when the version at a time rests on estimated times', async () => {
  const { append, databaseUrl } = await testDatabase()
  const startMs = Date.now() - 600_000
  const key = (name: string) => Buffer.from(`/app/${name}`)
  const at = (seconds: number, atSource: string) => ({ atMs: startMs + seconds * 1000, atSource })
  await append([
    change({ revision: 1n, key: key('found'), origin: 'resync', ...at(0, 'bound') }),
    change({ revision: 2n, key: key('kept'), ...at(10, 'bound') }),
    change({ revision: 3n, key: key('gone'), ...at(10, 'bound') }),
    change({ revision: 4n, key: key('gone'), op: 'delete', value: null, ...at(10, 'bound') }),
    change({ revision: 5n, ...at(60, 'observed') }),
    change({ revision: 6n, ...at(120, 'observed') }),
  ])
  async function warnings(point: string, ...flags: string[]) {
    const results = []
    for (const name of ['found', 'kept', 'gone'])
      results.push(
        await runCli(['get', `/app/${name}`, '--at', point, ...flags], { env: { DATABASE_URL: databaseUrl } }),
      )
    expect(results.map(({ out }) => out.trim())).toEqual(['value 1', 'value 2', ''])
    return results.map(({ err }) => err.includes(estimatedPointNote))
  }
  expect(await warnings(new Date(startMs + 30_000).toISOString())).toEqual([false, true, true])
  expect(await warnings(new Date(startMs + 30_000).toISOString(), '--raw')).toEqual([false, true, true])
  expect(await warnings(new Date(startMs + 90_000).toISOString())).toEqual([false, false, false])
  expect(await warnings('4')).toEqual([false, false, false])
})
