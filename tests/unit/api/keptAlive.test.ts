import { expect, it } from 'vitest'
import { encodedCaveats } from '@/lib/api/http/encodedCaveats'
import { keptAlive } from '@/lib/api/http/keptAlive'
import { openingOf } from '@/lib/api/http/openings'
import { caveat, caveats, caveatsHeader, endpoints } from '@/lib/contract'
import { completeText, pendingHeader } from '@/lib/contract/api/lateFailure'
import { AppError } from '@/lib/core/errors'
import { problemOf } from '@/lib/http/problem'
import { csvStart, requestsCsvStart } from '@/lib/query/evidence/csvColumns'
import { zipStart } from '@/lib/query/evidence/zipArchive'
// A late export loads this module, which takes real time.
import '@/lib/query/restore/exportLines'
import { FakeClock } from '../../support/fakes/fakeClock'

const minuteMs = 60_000

/** Responds after `waits[0]`, and sends each piece after the next wait. Returns what a client saw, and when. */
async function served(name: string, input: object, waits: number[], pieces: (string | Error)[], found = []) {
  const clock = new FakeClock()
  async function* body() {
    for (const [at, piece] of pieces.entries()) {
      await clock.sleep(waits[at + 1] ?? 0)
      if (piece instanceof Error) throw piece
      yield Buffer.from(piece)
    }
  }
  const responding = clock.sleep(waits[0]).then(() => {
    if (pieces[0] instanceof Error) throw pieces[0]
    return new Response(ReadableStream.from(body()), {
      headers: { own: 'yes', [caveatsHeader]: encodedCaveats(found) },
    })
  })
  const times = [clock.nowMs()]
  const seen = keptAlive(responding, { clock, opening: openingOf(name, input), describe: problemOf })
    .then(async ({ body, headers }) => {
      const timed = new TransformStream({
        transform(chunk, controller) {
          times.push(clock.nowMs())
          controller.enqueue(chunk)
        },
      })
      return { headers, text: await completeText(new Response(body.pipeThrough(timed))) }
    })
    .catch((error) => ({ error }))
  await clock.advance(waits.reduce((sum, ms) => sum + ms, minuteMs))
  const silenceMs = Math.max(...times.slice(1).map((ms, at) => ms - times[at]))
  return { ...(await seen), silenceMs, timers: clock.sleepers }
}

it.each([
  ['verify', {}, '{"ok":true}', / /],
  ['export', { format: 'yaml' }, '# note\n', /\n/],
  ['export', { format: 'txn' }, 'mod("a") = "1"\n', / /],
  ['reportOfAll', {}, '# Report\n', /\n/],
])('precedes a late answer of %s %j with what its readers ignore', async (name, input, content, filler) => {
  const { text, silenceMs, timers } = await served(name, input, [10 * minuteMs + 1], [content])
  expect(text).toBe(text[0].repeat(30) + content)
  expect(text[0]).toMatch(filler)
  expect({ silenceMs, timers }).toEqual({ silenceMs: 20_000, timers: 0 })
})

it('adds nothing to a CSV file that begins late and pauses twice for an hour', async () => {
  const pieces = [`${csvStart}export,ü\r\n${'gap,\r\n'.repeat(40)}`, 'change,é\r\n'.repeat(30), 'end\r\n']
  const waits = [5 * minuteMs, 0, 60 * minuteMs, 60 * minuteMs]
  const { text, silenceMs, headers } = await served('exportChanges', { cluster: 'prod', format: 'csv' }, waits, pieces)
  // A decoder removes the byte order mark.
  expect(`\ufeff${text}`).toBe(pieces.join(''))
  expect(silenceMs).toBe(20_000)
  expect(headers.get('content-disposition')).toBe('attachment; filename="prod-download.csv"')
  expect(headers.has(pendingHeader)).toBe(true)
  expect(JSON.parse(decodeURIComponent(headers.get(caveatsHeader)))).toMatchObject([{ kind: 'limit' }])
})

it.each([
  ['coverSheet', { format: 'csv' }, zipStart, 'prod-download.zip'],
  ['exportRequests', {}, requestsCsvStart, 'prod-download.csv'],
])('begins a late download of %s as its own type of file', async (name, input, start, fileName) => {
  const { text, headers } = await served(name, { cluster: 'prod', ...input }, [minuteMs], [`${start}rest`])
  expect(text).toBe(`${start.replace('\ufeff', '')}rest`)
  expect(headers.get('content-disposition')).toContain(fileName)
})

it.each(['yaml', 'txn', 'txn-script', 'ndjson'])('ends a late export as %s with its caveats', async (format) => {
  const found = [{ kind: 'outdated', from: null, to: null, text: 'Recording has stopped.\nrm x' }]
  const late = await served('export', { format }, [minuteMs], ['{}\n'], found)
  const [content, note, ...rest] = late.text.trim().split('\n')
  expect([content, rest]).toEqual(['{}', []])
  if (format === 'ndjson') expect(JSON.parse(note)).toMatchObject({ caveats: found })
  else expect(note).toMatch(/^# .*Recording has stopped/)
  expect((await served('export', { format }, [0], ['{}\n'], found)).text).toBe('{}\n')
})

it('leaves a prompt answer and a prompt failure as they are', async () => {
  const { text, headers, timers } = await served('verify', {}, [19_000], ['{}'])
  expect([text, headers.get('own'), timers]).toEqual(['{}', 'yes', 0])
  expect(headers.has(pendingHeader)).toBe(false)
  const error = new AppError('NOT_FOUND', 'No such key.')
  expect(await served('verify', {}, [19_000], [error])).toMatchObject({ error, timers: 0 })
})

it('gives the reason of a late failure, and fails a download that has begun', async () => {
  const error = new AppError('NOT_FOUND', 'No such key.')
  const late = await served('export', { format: 'yaml' }, [minuteMs], [error])
  expect(late.error.problem).toMatchObject({ status: 404, detail: 'No such key.' })
  const begun = await served('export', { format: 'yaml' }, [0, 0, minuteMs], ['a: 1\n', error])
  expect(begun).toMatchObject({ error: { name: 'InterruptedBody', problem: null }, timers: 0 })
})

it('never sends the status of a write before the write is done', () => {
  const early = Object.keys(endpoints).filter((name) => endpoints[name].method && openingOf(name, {}) !== null)
  expect(early.sort()).toEqual(['backtestAlertRule', 'checkConnection', 'previewRetention'])
})

it.each([0, 1, 3, 40, 2_000])('keeps every kind of %i long caveats in a header of 2,000 bytes', (count) => {
  const [kinds, at] = [caveat.shape.kind.options, '2027-01-05T10:00:00.000Z']
  const all = Array.from({ length: count }, (_, index) => ({
    kind: kinds[Math.floor((index * kinds.length) / count)],
    from: at,
    to: at,
    intervals: Array(100).fill({ from: at, to: at }),
    cluster: 'c'.repeat(63),
    text: (index % 2 ? '😀' : 'x').repeat(1_000),
  }))
  const header = encodedCaveats(all)
  const kindsOf = (list) => new Set(list.map(({ kind }) => kind))
  expect(header.length).toBeLessThanOrEqual(2_000)
  expect(kindsOf(caveats.parse(JSON.parse(decodeURIComponent(header))))).toEqual(kindsOf(all))
})
