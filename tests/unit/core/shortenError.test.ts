import { expect, it } from 'vitest'
import { prefixOfKey } from '@/lib/core/text/prefixOfKey'
import { shortenError } from '@/lib/core/text/shortenError'
import { createLogParser } from '@/lib/logs/parse/logParser'
import { rescrub, scrub } from '@/lib/logs/parse/scrub'

const memberList = (size: number) =>
  Array.from({ length: size }, (_, index) => `&{ID:${index} PeerURLs:[https://etcd-${index}.example.com:2380]}`)
const errorOf = (size: number) => `error validating peerURLs ${memberList(size).join(' ')}: member count is unequal`

it('keeps both ends of an error, and cuts no address in two', () => {
  const words = errorOf(9).split(' ')
  for (let length = 70; length < 400; length++) {
    const short = shortenError(errorOf(9), length)
    expect(short.length).toBeLessThanOrEqual(length)
    expect(short).toMatch(/^error validating .*… .*member count is unequal$/)
    expect(short.split(' ').filter((word) => !words.includes(word))).toEqual(['…'])
  }
  expect(shortenError(errorOf(1))).toBe(errorOf(1))
})

it.each([20, 21, 22, 23])('cuts a text without spaces to %i, but not inside a character', (length) => {
  const short = shortenError('🙂'.repeat(50), length)
  expect(short).toMatch(/^(🙂)+ … (🙂)+$/u)
  expect(short.length).toBeLessThanOrEqual(length)
})

it.each([13, 16, 60])('stores the reason of a logged error that lists %i members', (size) => {
  const line = { level: 'fatal', ts: new Date(0), caller: 'etcdmain/etcd.go:204', msg: 'discovery failed' }
  const { entries } = createLogParser({ member: 'm0' }).parse([JSON.stringify({ ...line, error: errorOf(size) })], 0)
  const stored = entries[0]?.fields.error ?? ''
  expect(stored).toMatch(/^error validating .* member count is unequal$/)
  expect(stored.length).toBeLessThanOrEqual(800)
  expect(rescrub(stored)).toBe(stored)
})

it.each([1_000, 4_790, 6_000])('stores no end of a secret that begins after %i characters', (offset) => {
  const padding = 'word '.repeat(offset / 5)
  for (const secret of ['password=', 'http://user:'])
    expect(scrub(`${padding}${secret}${'C4nary'.repeat(400)}@host`)).not.toContain('C4nary')
})

it.each([
  ['/etcdctl-check-perf/\xff\x01', '/etcdctl-check-perf/'],
  ['/etcdctl-check-perf/\x02/\xff', '/etcdctl-check-perf/'],
  ['/etcdctl-check-perf/\xff/a', '/etcdctl-check-perf/'],
  ['/app/users/\xff/a', '/app/users/'],
  ['\xff/app/', '(keys that are not text)'],
  ['/\xff', '(keys that are not text)'],
])('names the readable prefix of the binary key %j', (key, prefix) => {
  expect(prefixOfKey(Buffer.from(key, 'latin1'))).toBe(prefix)
})
