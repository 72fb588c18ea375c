// @module-tag slow

import { describe, expect, it } from 'vitest'
import { createLuaSandbox } from '@/lib/workloads/scripts/luaSandbox'

let nowMs = 0
const clock = { nowMs: () => nowMs, sleep: async () => {} }
// The long time limit keeps a busy machine from changing which limit a script reaches.
const sandbox = createLuaSandbox(clock, 60_000)
const run = async (source: string, object = {}, using = sandbox) =>
  (await using([{ source, object, atMs: 1_709_168_523_900 }]))[0]
const evaluate = async (expression: string, object = {}) =>
  (await run(`return { status = "Degraded", message = tostring((${expression})) }`, object))?.message
const failure = (message: string) => ({
  health: 'Unknown',
  reason: 'HealthCheckFailed',
  message: expect.stringContaining(message),
})

describe('a health script', () => {
  // The expected values are the output of gopher-lua, which Argo CD uses.
  it.each([
    ['4 / 2', '2'],
    ['string.format("%d of %s", 5 / 2, 4 / 2)', '2 of 2'],
    ['string.format("%v %.1f%%", "a", 2.25)', 'a 2.2%'],
    ['table.getn({1, 2})', '2'],
    ['select("#", unpack({1, 2}))', '2'],
    ['math.pow(2, 3) .. ""', '8'],
    ['tonumber("3.0") .. ""', '3'],
    [String.raw`"\d\/\x41\\."`, String.raw`d/x41\.`],
    [String.raw`[[\d]] .. '\'"' --[[ it's ]]`, String.raw`\d'"`],
    ['pcall(ipairs, "text")', 'false'],
    [
      '(function() local t = {{1, "a"}, {1, "b"}, {0, "c"}, {1, "d"}} table.sort(t, function(a, b) return a[1] <= b[1] end) return t[1][2] .. t[2][2] .. t[3][2] .. t[4][2] end)()',
      'cdba',
    ],
    ['os.time({year = "2024", month = "02", day = "29", hour = "01", min = "02", sec = "03"})', '1709168523'],
    ['require("os").time({year = 2025, month = 1, day = 1})', '1735732800'],
  ])('evaluates %s as Argo CD does', async (expression, expected) => {
    expect(await evaluate(expression)).toBe(expected)
  })

  it('sees the time of the change as the current time', async () => {
    expect(await evaluate('os.time() .. os.date(" %Y-%m-%dT%H:%M:%S")')).toBe('1709168523 2024-02-29T01:02:03')
  })

  it('sees the object as data, without its nulls', async () => {
    const text = '"]] error("x") --\\\n\r9 é 🙂'
    const object = { [text]: text, list: [1, null, 2.5], none: null, big: 2n ** 60n, no: false }
    expect(await evaluate('#obj.list .. obj.list[2] .. type(obj.none) .. obj.big .. tostring(obj.no)', object)).toBe(
      '22.5nil1152921504606846976false',
    )
    expect(await evaluate('table.concat({ next(obj) })', { [text]: text })).toBe(text + text)
  })

  it.each([
    ['return { status = "Healthy" }', { health: 'Healthy', reason: null, message: null }],
    ['return { Status = "Missing", Message = "gone" }', { health: 'Degraded', reason: 'HealthCheck', message: 'gone' }],
    ['return nil', null],
    ['return {}', null],
    ['return { status = "healthy" }', failure('invalid status "healthy"')],
    ['return "Healthy"', failure('a string instead of a table')],
    ['\nreturn obj.status.phase', failure("health.lua:2: attempt to index a nil value (field 'status')")],
    ['x = = 1', failure('health.lua:1: unexpected symbol')],
    ['error({})', failure('without a message')],
    ['while true do pcall(function() while true do end end) end', failure('5,000,000 instructions')],
    ['local s = "x" while true do s = s .. s end', failure('32 MiB')],
    ['local function f() return 1 + f() end f()', failure('32 MiB')],
  ])('has the right result for %j', async (source, expected) => {
    expect(await run(source)).toEqual(expected)
  })

  it('has no function that reaches files, processes or the runtime', async () => {
    const names = 'io debug package load loadfile dofile coroutine os.execute os.getenv os.remove os.exit string.dump'
    expect(await evaluate(names.replaceAll(' ', ' or '))).toBe('nil')
    expect(await run('require("io")')).toEqual(failure('module io is not available'))
  })

  it('cannot affect the next script', async () => {
    await run('left = 1 string.upper = nil pcall(function() getmetatable("").__index.lower = nil end)')
    expect(await evaluate('type(left) .. string.upper("a") .. ("B"):lower()')).toBe('nilAb')
  })

  it('is stopped inside a library call, and the next script runs', async () => {
    const quick = createLuaSandbox(clock, 50)
    expect(await run('("a"):rep(200):find(("a*"):rep(20) .. "b")', {}, quick)).toEqual(failure('time limit'))
    await expect
      .poll(() => run(`return { status = "Healthy" } -- ${nowMs++}`, {}, quick))
      .toMatchObject({ health: 'Healthy' })
  })

  it('is skipped for a minute if it keeps exceeding a limit', async () => {
    const source = 'if obj.large then local s = ("x"):rep(1e8) end return { status = "Healthy" }'
    for (let count = 0; count < 5; count++) expect(await run(source, { large: true })).toEqual(failure('it needed'))
    expect(await run(source)).toEqual(failure('it was skipped'))
    expect(await run('return { status = "Healthy" }')).toMatchObject({ health: 'Healthy' })
    nowMs += 60_000
    expect(await run(source)).toMatchObject({ health: 'Healthy' })
  })
})
