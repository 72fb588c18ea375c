import { expect, it } from 'vitest'
import { ResourceError } from '@/lib/apiserver/failureCause'
import { apiLimits } from '@/lib/apiserver/limits'
import { ResourceFailures } from '@/lib/apiserver/resourceFailures'
import { ResourceFollower } from '@/lib/apiserver/resourceFollower'
import { AppError } from '@/lib/core/errors'

const down = new AppError('UNREACHABLE', 'The connection was refused.')
const forbidden = new AppError('PERMISSION_DENIED', 'Forbidden.')

it.each([
  ['a brief 403', 'together', [[2_000, forbidden]]],
  [
    'a long outage and a brief 403',
    'together',
    [
      [60_000, down],
      [70_000, forbidden],
    ],
  ],
  ['a lasting 403', 'alone', [[60_000, forbidden]]],
  ['a brief failure of a webhook', 'alone', [[2_000, new ResourceError('conversion', 'The webhook fails.')]]],
])('after %s, lists an expired resource %s', async (_name, expected, errorsUntil) => {
  const [stop, failures] = [new AbortController(), new ResourceFailures(() => {})]
  let nowMs = 0
  const clock = {
    nowMs: () => nowMs,
    async sleep(ms: number) {
      nowMs += ms
    },
  }
  const open = async () => {
    throw errorsUntil.find(([untilMs]) => nowMs < untilMs)?.[1] ?? new AppError('NOT_COVERED', 'Expired.')
  }
  const lists: string[] = []
  const list = (how: string) => async () => {
    lists.push(how)
    stop.abort()
    return null
  }
  const relists = { together: list('together'), alone: list('alone') }
  const context = { clock, failures, relists, limits: apiLimits, signal: stop.signal, random: () => 0.5 }
  const server = { client: { open, server: () => 'https://127.0.0.1' }, newest: () => 5n, hasOpenWatch: () => false }
  const stream = { resource: { group: '', version: 'v1', plural: 'pods' }, frontier: 5n }
  await new ResourceFollower(stream, { ...context, ...server, changed() {}, advanced() {} }).run()
  expect(failures.get('pods')).toBeDefined()
  expect(lists).toEqual([expected])
})
