// @module-tag slow

import { appendFileSync, mkdirSync, renameSync, utimesSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import path from 'node:path'
import { gzipSync } from 'node:zlib'
import { describe, expect, it, onTestFinished } from 'vitest'
import { importLog } from '@/lib/archive/importLog'
import { superviseLogs } from '@/lib/collector/logs/superviseLogs'
import { logSourcesOf } from '@/lib/config/clusters/logSettings'
import { systemClock } from '@/lib/core/clock'
import { withAddressMasking } from '@/lib/runtime/addressMasking'
import { openAuditStore } from '@/lib/store'
import { afterLogsMs, logFixture, parseLog, slowReadLine, zapLine } from '../../support/history/recordedLogs'
import { until } from '../../support/until'
import { temporaryFolder, testDatabase } from '../store/testDatabase'

/** Polls and retries happen at once. Longer timers do not fire during a test. */
const clock = { ...systemClock, sleep: (ms, signal) => systemClock.sleep(ms <= 5_005 ? 10 : ms, signal) }
const startMs = Date.now() - 60_000
const line = (nth: number) => `${zapLine(startMs + nth, `line ${nth}`)}\n`

async function setup() {
  const { databaseUrl, reader } = await testDatabase()
  const cluster = await reader.cluster('prod')
  const store = await openAuditStore({ databaseUrl, clock: systemClock })
  onTestFinished(() => store.close())
  const entries = () => reader.logEntries(cluster, { fromMs: 0, toMs: 4e12, limit: 1_000 })
  const sources = () => reader.logSources(cluster)
  function follow(settings: object, log: (line: string) => void = () => {}) {
    const abort = new AbortController()
    const clusters = [{ name: 'prod', kubernetesPrefixes: ['/registry'], ...settings }]
    const running = superviseLogs({ clusters, store, reader, clock, log, signal: abort.signal })
    const stop = () => {
      abort.abort()
      return running
    }
    onTestFinished(stop)
    return stop
  }
  const hasLines = (count: number) => until(`${count} lines`, async () => (await entries()).length === count)
  return { cluster, store, entries, sources, follow, hasLines, folder: temporaryFolder() }
}

describe('a followed file', () => {
  it('has its assumed time zone logged once', async () => {
    const { folder, follow, hasLines } = await setup()
    const file = path.join(folder, 'etcd.log')
    const local = (text: string) => `${new Date().toISOString().replace('T', ' ').slice(0, -1)} I | embed: ${text}\n`
    const logged: string[] = []
    writeFileSync(file, local('one'))
    const stop = follow({ logs: [{ member: 'm0', file }] }, (text) => logged.push(text))
    await hasLines(1)
    appendFileSync(file, local('two'))
    await hasLines(2)
    await stop()
    expect(logged).toEqual([expect.stringMatching(/etcd\.log .*no time zone.*set timeZone/)])
  })

  it('is read once across renaming, truncation and a restart', async () => {
    const { folder, follow, entries, sources, hasLines } = await setup()
    const file = path.join(folder, 'etcd.log')
    const logs = [{ member: 'm0', file }]
    writeFileSync(path.join(folder, 'etcd-2.log'), line(99))
    const stop = follow({ logs })
    await until('the missing file to be reported', async () => (await sources())[0]?.error?.includes('ENOENT'))
    writeFileSync(file, `${line(1)}not etcd\n`)
    await hasLines(1)
    // logrotate creates an empty file, and etcd keeps writing to the renamed one.
    renameSync(file, `${file}.1`)
    writeFileSync(file, '')
    appendFileSync(`${file}.1`, line(2))
    await hasLines(2)
    writeFileSync(file, line(3) + line(4))
    await hasLines(4)
    writeFileSync(file, line(5))
    await hasLines(5)
    await stop()
    expect(await sources()).toMatchObject([{ member: 'm0', name: file, lines: 6, unrecognized: 1, error: null }])
    writeFileSync(`${file}.2.gz`, gzipSync(line(5) + line(6)))
    writeFileSync(file, line(7))
    follow({ logs })
    await hasLines(7)
    expect((await entries()).map(({ message }) => message)).toEqual([1, 2, 3, 4, 5, 6, 7].map((nth) => `line ${nth}`))
  })

  it("switches to the file of a restarted container, and hides keys outside the cluster's scope", async () => {
    const { folder, follow, entries, hasLines } = await setup()
    const logOf = (restarts: number) => path.join(folder, `kube-system_etcd-cp1_9f/${restarts}.log`)
    mkdirSync(path.dirname(logOf(0)))
    writeFileSync(logOf(0), `${slowReadLine(startMs, '/registry/pods/shop/')}\n`)
    utimesSync(logOf(0), startMs / 1000, startMs / 1000)
    const scope = { include: [], exclude: [], namespaces: ['shop'], excludeNamespaces: [] }
    follow({ scope, logs: [{ member: 'm0', file: path.join(folder, 'kube-system_etcd-cp1_*/*.log') }] })
    await hasLines(1)
    writeFileSync(logOf(1), `${slowReadLine(startMs + 1, '/registry/secrets/bank/db')}\n`)
    await hasLines(2)
    const stored = await entries()
    expect(stored.map(({ fields }) => fields)).toMatchObject([
      { key: '/registry/pods/shop/', namespace: 'shop' },
      { isKeyHidden: true },
    ])
    expect(JSON.stringify(stored)).not.toMatch(/bank|secrets/)
  })
})

it('reads Pod logs once across a container restart, and reports a missing permission', async () => {
  const { folder, follow, entries, sources, hasLines } = await setup()
  const stamped = (nth: number, text = line(nth)) =>
    `${new Date(startMs + nth).toISOString().replace('Z', '000001Z')} ${text}`
  const pod = { isAllowed: false, previous: null, current: stamped(1), restart: {} }
  const server = createServer((request, response) => {
    const url = new URL(request.url, 'http://localhost')
    if (url.pathname.endsWith('/pods')) {
      const containers = [{ name: 'sidecar' }, { name: 'etcd', command: ['etcd', '--name=cp1'] }]
      return response.end(JSON.stringify({ items: [{ metadata: { name: 'etcd-cp1' }, spec: { containers } }] }))
    }
    // Applies a pending restart only when the previous log is requested. The reader requests the current log next, and
    // a restart between the two requests would hide a line.
    if (url.searchParams.has('previous')) Object.assign(pod, pod.restart)
    const text = url.searchParams.has('previous') ? pod.previous : pod.current
    response.statusCode = !pod.isAllowed
      ? 403
      : text === null || url.searchParams.get('container') !== 'etcd'
        ? 400
        : 200
    response.end(text)
  })
  await new Promise((resolve) => server.listen(0, '127.0.0.1', resolve))
  onTestFinished(() => void server.close())
  const kubeconfig = path.join(folder, 'kubeconfig')
  const cluster = { server: `http://127.0.0.1:${server.address().port}`, 'insecure-skip-tls-verify': true }
  const contexts = [{ name: 'c', context: { cluster: 'c', user: 'u' } }]
  writeFileSync(
    kubeconfig,
    JSON.stringify({
      clusters: [{ name: 'c', cluster }],
      users: [{ name: 'u', user: {} }],
      contexts,
      'current-context': 'c',
    }),
  )
  const stop = follow({
    kubernetes: { kubeconfig, context: null },
    logs: [{ namespace: 'kube-system', podSelector: 'component=etcd' }],
  })
  await until('the denial', async () => (await sources())[0]?.error?.includes('Grant get on pods/log in kube-system'))
  pod.isAllowed = true
  await hasLines(1)
  pod.restart = { previous: stamped(1) + stamped(2, 'panic: boom\n'), current: stamped(3) }
  await hasLines(3)
  await stop()
  expect((await entries()).map(({ atMs, message }) => [atMs - startMs, message])).toEqual([
    [1, 'line 1'],
    [2, 'panic: boom'],
    [3, 'line 3'],
  ])
  expect(await sources()).toMatchObject([{ member: 'cp1', name: 'kube-system/etcd-cp1', lines: 3, error: null }])
})

describe('an imported file', () => {
  async function importer() {
    const { store, cluster, folder } = await setup()
    const signal = new AbortController().signal
    const run = (file: string, member?: string) =>
      importLog({ store, cluster, scope: null, kubernetesPrefixes: [], file, member, nowMs: afterLogsMs, signal })
    const withText = (text: string, member?: string) => {
      writeFileSync(path.join(folder, 'saved.log'), text)
      return run(path.join(folder, 'saved.log'), member)
    }
    return { run, withText }
  }

  it('names its member, and is stored once', async () => {
    const { run } = await importer()
    expect(await run(logFixture('3.4-capnslog-m1'))).toMatchObject({ member: 'm1', unrecognized: 0, dropped: 0 })
    expect(await run(logFixture('3.4-capnslog-m1'))).toMatchObject({ stored: 0 })
  })

  it('reports that its time zone was assumed', async () => {
    const { run, withText } = await importer()
    expect((await run(logFixture('3.4-capnslog-m1'))).assumedZone).toBe(
      Intl.DateTimeFormat().resolvedOptions().timeZone,
    )
    expect((await withText(line(1), 'm1')).assumedZone).toBeNull()
  })

  it('yields only the lines of its member if it merges several logs', async () => {
    const { withText } = await importer()
    const merged = `etcd1-1  | ${line(1)}\netcd10-1 | ${line(2)}\netcd10-1 | ${line(3)}`
    expect(await withText(merged, 'etcd1')).toMatchObject({ stored: 1 })
    await expect(withText(merged, 'other')).rejects.toThrow('merges the logs of etcd1-1, etcd10-1')
  })

  it('yields only the lines of its member from a dump, and from the syslog of hosts with other names', async () => {
    const { run, withText } = await importer()
    const dump = path.join(logFixture('3.5-m0'), '../../saved/cluster-info.txt.gz')
    const { stored, duplicates, dropped, skipped } = await run(dump, 'cp2')
    expect([stored + duplicates + dropped, skipped]).toEqual([
      68,
      [expect.stringContaining("outside the member's log")],
    ])
    const starts = ['a', 'b'].map(
      (name, at) => `Dec 26 16:00:00 ip-${at} etcd[8]: ${zapLine(startMs, 'starting an etcd server', { name })}`,
    )
    expect(await withText(starts.join('\n'), 'b')).toMatchObject({ stored: 1 })
  })

  it('explains the messages that journalctl omitted', async () => {
    const { withText } = await importer()
    expect((await withText(`${line(1)}\n{"MESSAGE":null,"_COMM":"etcd"}`, 'a')).advice).toContain('--all')
  })

  it('is rejected if its member is unknown or ambiguous, or if it is not a log', async () => {
    const { withText } = await importer()
    const starts = ['a', 'b'].map((name) => zapLine(startMs, 'starting an etcd server', { name }))
    await expect(withText(line(1))).rejects.toThrow('Name the member with --member')
    await expect(withText(starts.join('\n'))).rejects.toThrow('contains lines of a, b')
    await expect(withText('a,b\n1,2\n')).rejects.toThrow(
      'no lines of an etcd member. Skipped 2 lines in no known format.',
    )
    await expect(withText(`Dec 26 16:00:00 cp1 sshd[8]: Accepted`, 'a')).rejects.toThrow(
      'Skipped 1 line of other programs.',
    )
  })
})

it("masks client addresses as the cluster's audit setting specifies", async () => {
  const { store, cluster, entries } = await setup()
  const masking = withAddressMasking([{ name: 'prod', audit: { addresses: 'network' } }], store)
  const rejected =
    '2026-12-26 16:00:00.123456 I | embed: rejected connection from "10.1.2.3:4100" (error "read 10.1.2.3: reset", ServerName "")'
  await masking.appendLog(cluster, parseLog([rejected]).entries)
  expect(await entries()).toMatchObject([{ fields: { remote: '10.1.2.0/24' } }])
  expect(JSON.stringify(await entries())).not.toContain('10.1.2.3')
})

it.each([
  [[{ member: 'a' }], 'exactly one of file, pod and podSelector'],
  [[{ file: 'a.log' }], 'must have a member'],
  [[{ member: 'a', podSelector: 'x=y' }], 'cannot have a member'],
  [[{ member: 'a', pod: 'etcd-a' }], "needs the cluster's kubernetes setting"],
  [
    [
      { member: 'a', file: 'a.log' },
      { member: 'b', file: './a.log' },
    ],
    'logs[1] repeats an earlier entry',
  ],
])('rejects the sources %j', (logs, message) => {
  expect(() => logSourcesOf({ name: 'prod', logs }, (index) => `logs[${index}]`, '/etc')).toThrow(message)
})
