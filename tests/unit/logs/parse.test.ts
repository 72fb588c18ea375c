import { describe, expect, it } from 'vitest'
import { logFields } from '@/lib/contract'
import { createLogParser } from '@/lib/logs/parse/logParser'
import { rescrub, scrub } from '@/lib/logs/parse/scrub'
import { afterLogsMs, parseLog, recordedLog, zapLine } from '../../support/history/recordedLogs'

const formats = ['3.4-capnslog', '3.4-zap', '3.5']
const entryOf = (line: string) => parseLog([line]).entries[0]
const at = Date.parse('2026-12-26T16:00:00.123Z')
const secrets = /SECRETVALUE|hunter2|password\d|BADTOKEN|simple_token/

describe.each(formats)('the log of real etcd %s', (format) => {
  const logs = ['m0', 'm1', 'm2'].map((member) => parseLog(recordedLog(`${format}-${member}`), member))
  const entries = logs.flatMap((log) => log.entries)
  const first = (kind: string) => entries.find((entry) => entry.kind === kind)

  it('has no unrecognized line', () => {
    expect(logs.map(({ unrecognized }) => unrecognized)).toEqual([0, 0, 0])
  })

  it('yields the typed fields of known messages', () => {
    expect(first('starting').fields.version).toBe(format === '3.5' ? '3.5.30' : '3.4.23')
    expect(first('compaction').fields.revision).toBe('5')
    expect(first('signal').fields.signal).toBe('terminated')
    expect(first('auth-failed').fields.user).toBe('root')
    expect(first('leader-elected').fields).toMatchObject({ term: 2, peer: expect.stringMatching(/^[0-9a-f]{16}$/) })
    expect(first('apply-failed').fields).toMatchObject({ user: 'root', error: 'auth: user not found' })
    expect(entries.find(({ fields }) => fields.error === 'auth: invalid auth token')).toMatchObject({
      kind: 'slow-apply',
      fields: { operation: 'range', key: 'a', tookMs: expect.closeTo(2_950, -3) },
    })
  })

  it('keeps the reason for each crash and failed start', () => {
    const fatal = entries.filter(({ level }) => level === 'fatal')
    expect(fatal.map(({ member, message, fields }) => `${member} ${fields.error ?? message}`)).toEqual([
      expect.stringMatching(/^m0 panic: (freepages|assertion failed)/),
      'm1 walpb: crc mismatch',
      'm2 SIGABRT: abort',
    ])
    expect(fatal[0].fields).toMatchObject({ isTimeEstimated: true, stack: expect.stringMatching(/^go.etcd.io\/bbolt/) })
  })

  it('keeps no token, password or value', () => {
    expect(JSON.stringify(entries.map(({ fields: { stack, ...fields }, message }) => [message, fields]))).not.toMatch(
      secrets,
    )
  })
})

describe('the log of real etcd 3.7', () => {
  const { entries, unrecognized } = parseLog(recordedLog('3.7-m0'))
  const last = (kind: string) => entries.findLast((entry) => entry.kind === kind)

  it('has no unrecognized line, and keeps no password or value', () => {
    expect(unrecognized).toBe(0)
    expect(JSON.stringify(entries)).not.toMatch(secrets)
  })

  it('yields the typed fields of known messages', () => {
    expect(last('starting').fields).toMatchObject({ version: '3.7.1', name: 'm0' })
    expect(last('configuration').fields.voters).toEqual(['33dfc3586cc93287', '3e02e228a84ba447', '8aa2134a41136923'])
    expect(last('compaction').fields.revision).toBe('5')
    expect(last('defrag-finished').fields.tookMs).toBeCloseTo(426, 0)
    expect(last('auth-failed').fields.user).toBe('root')
    expect(last('apply-failed').fields).toMatchObject({ operation: 'auth_user_delete', user: 'root' })
    expect(last('signal').fields.signal).toBe('terminated')
  })

  it('has the list that was one response, and none of the streamed ones', () => {
    expect(
      entries.filter(({ kind, fields }) => kind === 'slow-call' && fields.operation?.startsWith('range')),
    ).toMatchObject([{ fields: { prefix: '/app/pods/', responseCount: 3_000 } }])
  })
})

describe('messages', () => {
  const text = (message: string) => `2026-12-26 16:00:00.123456 W | etcdserver: ${message}`
  it.each([
    [text('sync duration of 1m2.5s, expected less than 1s'), 'slow-fsync', { tookMs: 62_500 }],
    [zapLine(at, 'slow fdatasync', { took: '708.114µs' }), 'slow-fsync', { tookMs: 0.708 }],
    [
      text('the clock difference against peer 8e9e05c5 is too high [3.2s > 1s]'),
      'clock-drift',
      { peer: '8e9e05c5', driftMs: 3_200 },
    ],
    [
      text('rejected connection from "10.0.0.9:4100" (error "tls: bad certificate", ServerName "")'),
      'connection-rejected',
      { remote: '10.0.0.9:4100', error: 'tls: bad certificate' },
    ],
    [
      zapLine(at, 'rejected connection on peer endpoint', { 'remote-addr': '10.0.0.9:4100', 'dns-names': ['a', 'b'] }),
      'connection-rejected',
      { endpoint: 'peer', remote: '10.0.0.9:4100', details: { 'dns-names': 'a, b' } },
    ],
    [zapLine(at, 'failed to purge', { error: 'write /x: no space left on device' }), 'disk-full', {}],
    [
      zapLine(at, 'trace', {
        trace_id: 7,
        operation: 'range',
        detail: '{range_begin:/a/; range_end:/a0; response_count:3; }',
        duration: '1.2s',
        steps: ["'agreement among raft nodes before linearized reading'  (duration: 1.1s)"],
      }),
      'slow-trace',
      { operation: 'range', prefix: '/a/', responseCount: 3, tookMs: 1_200, waitMs: 1_100 },
    ],
    [
      zapLine(at, 'apply request took too long', {
        request: 'header:{ID:1  username:"ada"}  put:{key:"/a/b/c"  value_size:9}',
      }),
      'slow-apply',
      { operation: 'put', user: 'ada', key: '/a/b/c', prefix: '/a/b/', requestBytes: 9 },
    ],
    [
      zapLine(at, 'request stats', {
        'request content': String.raw`key:"/registry/pods/shop/web\000" range_end:"/registry/pods0" limit:500 `,
      }),
      'slow-call',
      { key: '/registry/pods/', isRange: true, limit: 500 },
    ],
    [
      zapLine(at, 'request stats', { 'request content': String.raw`key:"/caf\303\251\000"` }),
      'slow-call',
      { key: '/café\\x00' },
    ],
    [zapLine(at, 'request stats', { 'request content': String.raw`key:"/k\377"` }), 'slow-call', { key: '/k\\xff' }],
    [
      '2026-12-26T17:00:00.123456+0100\twarn\twal/wal.go:805\tslow fdatasync\t{"took": "1.5s"}',
      'slow-fsync',
      { tookMs: 1_500 },
    ],
    [
      '2026-12-26T16:00:00.123456Z\tinfo\traft\tv3@v3.6.0/raft.go:970\tab became leader at term 7',
      'role-changed',
      { role: 'leader', term: 7 },
    ],
    [
      zapLine(at, '8e9e05c52164694d switched to configuration voters=(10276657743932975437) learners=(4096)'),
      'configuration',
      { voters: ['8e9e05c52164694d'], learners: ['1000'] },
    ],
    [
      zapLine(at, '8e9e05c52164694d switched to configuration voters=(8e9e05c52164694d) learners=(4096)'),
      'configuration',
      { voters: ['8e9e05c52164694d'], learners: ['4096'] },
    ],
    [
      zapLine(at, '1234567890123456 switched to configuration voters=(1234567890123456)'),
      'configuration',
      { voters: ['1234567890123456'] },
    ],
  ])('reads %s', (line, kind, fields) => {
    expect(entryOf(line)).toMatchObject({ atMs: at, kind, fields })
  })

  it.each([
    text('invalid auth token: C4nary'),
    text('deleting token C4nary for user root'),
    text('recognized and used environment variable ETCD_DISCOVERY=https://discovery.test/C4nary'),
    text('discovery URL= https://bootstrap.test/C4nary'),
    text('member with duplicated name has registered with discovery service token(https://bootstrap.test/C4nary).'),
    zapLine(at, 'discovery failed', { error: 'Get "https://bootstrap.test/C4nary": EOF', url: 'http://a/C4nary' }),
    zapLine(at, 'failed to start', { error: 'Get "https://discovery.test/C4nary": EOF' }),
    text('cannot watch "/private/C4nary"'),
    text('request "header:<ID:1 > put:<key:\\"/a\\" value:\\"C4nary'),
    text('unexpected entry header:<ID:1 > authenticate:<name:root password:C4nary>'),
    zapLine(at, 'invalid auth token', { token: 'C4nary' }),
    zapLine(at, 'Running: ', { args: ['etcd', '--discovery-password', 'C4nary'] }),
    zapLine(at, 'failed to parse a JWT token', { error: 'bad eyJhbGciOiJC4naryIn0.e30' }),
    zapLine(at, 'a future message', { key: 'C4nary', payload: 'C4nary', url: 'https://root:C4nary@etcd' }),
    zapLine(at, 'request stats', { 'request content': 'key:"/a" value:"C4nary"' }),
    zapLine(at, 'hook failed', { error: 'Post "https://hook.test/a?sig=C4nary&access_key=C4nary": EOF' }),
    zapLine(at, 'hook failed', { error: 'bad input {"password":"C4nary","token": "C4nary"}' }),
    zapLine(at, 'hook failed', { error: 'bad input "{\\"apiKey\\":\\"C4nary\\"}"' }),
    zapLine(at, 'hook failed', { error: 'token C4nary is malformed' }),
    zapLine(at, 'cannot decode entry "C4nary" of /registry/secrets/C4nary/C4nary', {}),
    zapLine(at, 'hook failed', { error: 'dial http://u:a@C4nary@host: refused' }),
    zapLine(at, 'starting an etcd server', {
      'initial-cluster': `${'a'.repeat(180)}=http://u:C4nary${'x'.repeat(30)}@h:2380`,
    }),
    'panic: bad entry key:"/a" value:"C4nary"',
  ])('removes the secret from %s', (line) => {
    expect(entryOf(line).message).not.toBe('')
    expect(JSON.stringify(entryOf(line))).not.toContain('C4nary')
  })
})

it.each([
  'invalid auth token',
  'token provider is not configured',
  'the token is expired',
  'open /var/lib/registry/member/wal: permission denied',
  'dial http://10.0.0.1:2380/raft/stream',
])('keeps the harmless text %s', (text) => {
  expect(scrub(text)).toBe(text)
})

it('removes the start of a password that an earlier release stored in a cut detail', () => {
  const cutAt = (end: string) => `m0=http://${end}`.padStart(200, 'a')
  expect(rescrub(cutAt('u:C4na'))).not.toContain('C4na')
  expect(rescrub(cutAt('host:23'))).toBe(cutAt('host:23'))
})

describe('wrappers', () => {
  const time = '2026-12-26T16:00:00.124000000Z'
  const halves = (line: string) => [line.slice(0, 40), line.slice(40)]
  const wrappers: Record<string, (line: string) => string[]> = {
    'CRLF and a BOM': (line) => [`\ufeff${line}\r`],
    CRI: (line) => [`${time} stderr F ${line}`],
    'CRI in parts': (line) => [
      `${time} stderr P ${halves(line)[0]}`,
      `${time} stdout F `,
      `${time} stderr F ${halves(line)[1]}`,
    ],
    'Docker in parts': (line) => halves(`${line}\n`).map((log) => JSON.stringify({ log, stream: 'stderr', time })),
    kubectl: (line) => [`[pod/etcd-cp1/etcd] ${time} ${line}`],
    'journald text': (line) => ['-- Boot 1f --', `Dec 26 16:00:00 cp1 etcd[820]: ${line}`],
    'journald with ISO times': (line) => [`2026-12-26T17:00:00+0100 cp1 etcd[820]: ${line}`],
    'journald JSON': (line) => [JSON.stringify({ MESSAGE: [...Buffer.from(line)], __REALTIME_TIMESTAMP: `${at}000` })],
    k3s: (line) =>
      ['I1226 16:00:00.1 1 a.go:1] x', 'time="x" level=info', line].map((one) => `Dec 26 16:00:00 cp1 k3s[9]: ${one}`),
    'Fluent Bit': (line) => [JSON.stringify({ date: at / 1000, log: `${time} stderr F ${line}` })],
    Vector: (line) => [JSON.stringify({ message: line, timestamp: time, source_type: 'file' })],
  }
  const lines = [
    zapLine(at, 'slow fdatasync', { took: '1.5s' }),
    '2026-12-26 16:00:00.123456 W | wal: sync duration of 1.5s, expected less than 1s',
  ]

  it.each(Object.keys(wrappers))('gives the same entry for a line in %s', (name) => {
    for (const line of lines)
      expect(parseLog(wrappers[name](line))).toMatchObject({ entries: [entryOf(line)], unrecognized: 0 })
  })

  it("takes the zone of a local time from the wrapper, or else from the source's setting", () => {
    const local = '2026-12-26 21:30:00.123456 I | embed: ready to serve client requests'
    expect(entryOf(`${time} stderr F ${local}`).atMs).toBe(at)
    expect(createLogParser({ member: 'a', timeZone: 'Asia/Kolkata' }).parse([local], at).entries[0].atMs).toBe(at)
  })

  it('names the zone that it assumes, but only if the time of an entry depends on it', () => {
    const local = '2026-12-26 21:30:00.123456 I | embed: ready to serve client requests'
    const journal = 'Dec 26 21:30:00 cp1 etcd[820]: '
    function assumedFor(line: string, timeZone?: string) {
      const parser = createLogParser({ member: 'a', timeZone })
      const { entries } = parser.parse([line], at)
      expect(entries.map(({ fields }) => fields.isTimeEstimated ?? false)).toEqual([parser.assumedZone() !== null])
      return parser.assumedZone()
    }
    const own = Intl.DateTimeFormat().resolvedOptions().timeZone
    for (const line of [local, journal + local, `${journal}ready to serve client requests`]) {
      expect(assumedFor(line), line).toBe(own)
      expect(assumedFor(line, 'Asia/Kolkata'), line).toBeNull()
    }
    for (const line of [lines[0], journal + lines[0], `${time} stderr F ${local}`])
      expect(assumedFor(line), line).toBeNull()
  })

  it('recognizes a line again if its zone is given later', () => {
    const line = '2026-12-26 21:30:00.123456 I | embed: ready to serve client requests'
    const digestIn = (timeZone?: string) =>
      createLogParser({ member: 'a', timeZone }).parse([line], at).entries[0].digest
    expect(digestIn()).toBe(digestIn('Asia/Kolkata'))
  })

  it('chooses the year of a journal line so that its time is in the past', () => {
    expect(entryOf('Dec 31 07:55:33 cp1 etcd[820]: sync duration of 2s, expected less than 1s')).toMatchObject({
      atMs: Date.parse('2025-12-31T07:55:33Z'),
      kind: 'slow-fsync',
    })
  })

  it("keeps systemd's note about a killed process", () => {
    const line = 'Dec 26 16:00:00 cp1 systemd[1]: etcd.service: Main process exited, code=killed, status=9/KILL'
    expect(entryOf(line)).toMatchObject({ kind: 'process-exited', message: expect.stringContaining('9/KILL') })
  })

  it('gives a panic that is read live the current time, and the same digest as when it is read later', () => {
    const log = [lines[0], 'panic: boom']
    const [live, later] = [createLogParser({ member: 'm0' }).parse(log, afterLogsMs, true), parseLog(log)].map(
      ({ entries }) => entries[1],
    )
    expect([live.atMs, later.atMs, live.digest]).toEqual([afterLogsMs, at, later.digest])
  })

  it("counts unknown lines, and skips clients' and debug lines", () => {
    const skipped = [
      zapLine(at, 'retrying', { logger: 'etcd-client' }),
      zapLine(at, 'request stats', { level: 'debug', 'time spent': '1ms' }),
    ]
    expect(parseLog(['GET / 200', '{"level":"warn","msg":', 'x'.repeat(2 ** 20 + 1), ...skipped])).toEqual({
      entries: [],
      lines: 5,
      unrecognized: 3,
      withoutMessage: 0,
    })
  })
})

it('yields only bounded, storable entries for mutated lines', () => {
  let seed = 46
  const random = (below: number) => {
    seed = (Math.imul(seed, 1_664_525) + 1_013_904_223) >>> 0
    return Math.floor((seed / 2 ** 32) * below)
  }
  const originals = formats.flatMap((format) => recordedLog(`${format}-m0`))
  const pieces = [
    '"',
    '\\',
    '\\u0000',
    '\0',
    '\\ud800',
    '\t',
    '{',
    '<',
    '1e999',
    '-1',
    '9'.repeat(30),
    'null',
    'é',
    ' stderr P ',
    'a:"'.repeat(3_000),
  ]
  const lines = Array.from({ length: 5_000 }, () => {
    const line = originals[random(originals.length)]
    const from = random(line.length)
    return line.slice(0, from) + pieces[random(pieces.length)] + line.slice(from + random(3) ** 4)
  })
  const { entries, unrecognized } = parseLog(lines)
  expect([entries.length > 1_000, unrecognized > 500]).toEqual([true, true])
  const isStorable = (entry) =>
    Number.isSafeInteger(entry.atMs) &&
    !/[\p{Cc}\p{Cs}]/u.test(entry.message) &&
    JSON.stringify(entry).length < 8_000 &&
    logFields.safeParse(entry.fields).success
  expect(entries.filter((entry) => !isStorable(entry))).toEqual([])
})
