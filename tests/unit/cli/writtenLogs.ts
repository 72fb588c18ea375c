/** Writes log lines with the messages and fields of etcd 3.5. Times and durations are in seconds. */

export const startMs = Date.UTC(2026, 0, 1)

export const line = (seconds: number, level: string, msg: string, fields: object = {}) => ({
  seconds,
  text: JSON.stringify({
    level,
    ts: new Date(startMs + seconds * 1000),
    caller: 'etcdserver/util.go:170',
    msg,
    ...fields,
  }),
})

export const slowRead = (seconds: number, took: number, size = 500) =>
  line(seconds, 'warn', 'apply request took too long', {
    took: `${took}s`,
    'expected-duration': '100ms',
    prefix: 'read-only range ',
    request: 'key:"/registry/health" ',
    response: `range_response_count:1 size:${size}`,
  })

export const lateHeartbeat = (seconds: number, late: number) =>
  line(
    seconds,
    'warn',
    'leader failed to send out heartbeat on time; took too long, leader is overloaded likely from slow disk',
    {
      to: 'cb2fc5dc90c58243',
      'heartbeat-interval': '100ms',
      'expected-duration': '200ms',
      'exceeded-duration': `${late}s`,
    },
  )

export const compaction = (seconds: number, took: number) =>
  line(seconds, 'info', 'finished scheduled compaction', { 'compact-revision': 61, took: `${took}s` })

export const repeated = <T>(count: number, make: (index: number) => T) =>
  Array.from({ length: count }, (_, index) => make(index)).flat()

/** Twelve requests over 22 seconds. */
export const episode = (seconds: number, took: number) => repeated(12, (at) => slowRead(seconds + 2 * at, took))

export const logOf = (name: string, ...lines: ReturnType<typeof line>[]) =>
  [line(0, 'info', 'starting an etcd server', { name }), line(0.5, 'info', 'ready to serve client requests'), ...lines]
    .sort((a, b) => a.seconds - b.seconds)
    .map(({ text }) => text)
    .join('\n')

/** Writes a line in the text format of etcd 3.4. */
export const textLine = (seconds: number, level: string, text: string) =>
  `${new Date(startMs + seconds * 1000).toISOString().replace('T', ' ').replace('Z', '000')} ${level} | ${text}`
