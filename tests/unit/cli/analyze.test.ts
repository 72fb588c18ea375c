// @module-tag slow

import { execFileSync } from 'node:child_process'
import { readdirSync, readFileSync, truncateSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { gunzipSync, gzipSync } from 'node:zlib'
import { expect, it, onTestFinished, vi } from 'vitest'
import { analyze as command } from '@/lib/cli/commands/analyze'
import { parseCommandLine } from '@/lib/cli/parseCommandLine'
import { systemClock } from '@/lib/core/clock'
import { reviewDate } from '@/lib/core/cluster/etcdReleases'
import { dayMs } from '@/lib/core/time/lengths'
import { reportPage } from '@/lib/query/report/reportPage'
import { checksOf } from '../../support/product/runDoctor'
import { temporaryFolder } from '../store/testDatabase'
import { analyze, fixture, recording, saved, titlesOf } from './savedFiles'

async function fromLogs(name: string) {
  const { logs, truth, leaderChanges } = recording(name)
  const data = await analyze(saved(logs))
  expect(
    data.leaderChanges.map((one) => [one.term, one.fromName, one.toName, one.classification === 'planned']),
  ).toEqual(leaderChanges.map((one) => [String(one.term), one.fromName, one.toName, one.planned]))
  return { truth, incidents: data.listed.items }
}

it.each([
  'killed-member-2',
  'killed-leaders-1',
  'two-members-killed-1',
  'isolated-member-2',
  'stopped-member-1',
  'full-disk-2',
  'lowered-quota-1',
  'unpaginated-lists-2',
  'connection-leak-2',
])('finds the cause and the leader changes of %s in the logs alone', async (name) => {
  const { truth, incidents } = await fromLogs(name)
  expect(incidents).toHaveLength(1)
  expect(truth.kinds).toContain(incidents[0].causes[0].kind)
  expect(incidents[0].causes[0].members).toEqual(truth.members.toSorted())
  expect(Date.parse(incidents[0].from)).toBeGreaterThan(truth.faultFromMs - 2_000)
  // The lowered quota is never raised again, so writes fail until the logs end.
  const endMs = truth.scenario === 'lowered-quota' ? truth.toMs : truth.faultToMs
  expect(Date.parse(incidents[0].to)).toBeLessThan(endMs + 5_000)
})

it.each([
  ['rolling-restart-1', []],
  ['slow-follower-disk-2', ['unknown']],
])('invents no cause for %s', async (name, kinds) => {
  expect((await fromLogs(name)).incidents.map(({ causes }) => causes[0].kind)).toEqual(kinds)
})

it('does not conclude from the log of an isolated member that the quorum was lost', async () => {
  const data = await analyze(saved({ m0: recording('isolated-member-1').logs.m0 }))
  // The older one is a request of 1.2 s while the cluster started.
  expect(titlesOf(data)).toEqual(Array(2).fill('Problem on m0 with an unknown cause'))
  expect(data.listed.items.map(({ severity }) => severity)).toEqual(['warning', 'info'])
  expect(data.input.withoutLog).toHaveLength(2)
})

it('joins rotated logs, and splits the output of kubectl logs --prefix', async () => {
  const logs = Object.entries(recording('killed-member-1').logs).map(
    ([name, text]) => [name, text.split('\n')] as const,
  )
  const rotated = logs.flatMap(([name, lines]) => [
    [`${name}.log.1`, lines.slice(0, 30).join('\n')],
    [`${name}.log`, lines.slice(30).join('\n')],
  ])
  const merged = logs.flatMap(([name, lines]) => lines.map((line) => `[pod/etcd-${name}/etcd] ${line}`)).join('\n')
  for (const files of [Object.fromEntries(rotated), { merged }]) {
    const data = await analyze(saved(files))
    expect([titlesOf(data), data.members.map(({ name }) => name)]).toEqual([
      ['m2 possibly crashed'],
      ['m0', 'm1', 'm2'],
    ])
  }
})

it.each([
  ['wal: sync duration of 2.5s, expected less than 1s', 'Suspected: slow disk on m0'],
  ['etcdserver: alarm CORRUPT raised by peer 1f', 'Data corruption'],
])('opens an incident for "%s"', async (line, title) => {
  const log = `2026-01-01 10:00:00.100000 I | embed: name = m0\n2026-01-01 10:05:00.100000 W | ${line}`
  expect(titlesOf(await analyze(saved({ log })))).toEqual([title])
})

it('finds the early incidents of a busy log', async () => {
  const line = (at: number) => {
    const ts = new Date(Date.UTC(2026, 0, 1) + Math.floor(at / 500) * 1_200_000 + (at % 500) * 1_000)
    return JSON.stringify({
      level: 'warn',
      ts,
      caller: 'etcdserver/util.go:170',
      msg: 'apply request took too long',
      took: '1s',
    })
  }
  const data = await analyze(saved({ log: Array.from({ length: 4_000 }, (_, at) => line(at)).join('\n') }))
  expect(data.listed.items).toHaveLength(8)
})

// The fixtures come from one etcd 3.5.30 with --enable-v2, ETCD_PROXY_DIAL_TIMEOUT and an exceeded quota.
it('reads a must-gather as a directory and as an archive', async () => {
  const info = readdirSync(fixture('etcdctl')).filter((name) => name.endsWith('.json'))
  const log = gunzipSync(readFileSync(fixture('etcdctl/etcd.log.gz'))).toString()
  const folder = saved({
    ...Object.fromEntries(info.map((name) => [`image/etcd_info/${name}`, readFileSync(fixture(`etcdctl/${name}`))])),
    'image/namespaces/openshift-etcd/pods/etcd-master-0/etcd/etcd/logs/current.log': log.replace(
      /^.*?"ts":"(.*?)"/gm,
      '$1 $&',
    ),
    'image/namespaces/hosted/pods/etcd-0/etcd/etcd/logs/current.log': recording('killed-member-1').logs.m2,
    '<b>notes': 'Nothing of interest',
  })
  const archive = path.join(temporaryFolder(), 'must-gather.tar.gz')
  execFileSync('tar', ['czf', archive, '-C', folder, '.'])
  for (const input of [folder, archive]) {
    const data = await analyze(input)
    expect(data.members).toMatchObject([{ name: 'master-0', version: '3.5.30', dbSizeBytes: 20_480 }])
    expect(titlesOf(data)).toEqual(['Database quota exceeded'])
    const checks = checksOf(data.input.checks)
    expect(checks.health).toMatchObject({ status: 'failed', text: expect.stringContaining('NOSPACE') })
    expect(checks['next-upgrade'].details).toEqual([
      'An upgrade to 3.6 needs 3.5.32 or later, but 3.5.30 runs on master-0.',
      '3.6 has removed --enable-v2, which is set on master-0.',
      '3.6 will ignore ETCD_PROXY_DIAL_TIMEOUT, which is set on master-0.',
    ])
    expect(data.input.files.filter(({ isRead }) => !isRead)).toHaveLength(1)
    expect(reportPage(data)).toMatch(/Failed: Known bugs.*etcd 3.5.30.*&#60;b&#62;notes/s)
  }
  expect(reportPage(await analyze(archive, { mask: true }))).not.toMatch(/master-0|127\.0|notes/)
})

it.each([
  [90, 'passed'],
  [91, 'unknown'],
])(
  'judges a version %i days after the review of the releases as %s, however old the files are',
  async (days, status) => {
    const now = vi.spyOn(systemClock, 'nowMs').mockReturnValue(Date.parse(reviewDate) + days * dayMs)
    onTestFinished(() => now.mockRestore())
    const logs = Object.entries(recording('killed-member-1').logs)
    const files = logs.map(([name, text]) => [`${name}.log`, text.replaceAll('3.5.30', '3.5.37')])
    const data = await analyze(saved(Object.fromEntries(files)))
    expect(checksOf(data.input.checks)['known-bugs'].status).toBe(status)
  },
)

it('lists expensive requests, masks them on request and shows no secrets', async () => {
  const page = async (mask: boolean) => reportPage(await analyze(fixture('logs/3.5-lists.log.gz'), { mask }))
  expect(await page(false)).toMatch(/Expensive requests.*<td>\/app\/pods\//s)
  expect(await page(true)).not.toMatch(/\/app|127\.0/)
  const data = await analyze([0, 1, 2].map((at) => fixture(`logs/3.5-m${at}.log.gz`)))
  expect(titlesOf(data)).toContain('Suspected: quorum lost: the data of m0 and m1 is damaged')
  expect(reportPage(data)).not.toMatch(/SECRETVALUE|hunter2|BADTOKEN/)
})

it('takes the status and the peers from a single scrape', async () => {
  const data = await analyze(fixture('metrics/etcd-3.6.13-member1.txt.gz'))
  expect(data.members).toMatchObject([{ version: null }, { version: null }, { version: '3.6.13' }])
  expect(reportPage(data)).toMatch(/incidents are unknown.*unknown without a log.*Not checked.*Next minor version/s)
})

it('combines one metrics file per member, with or without their logs', async () => {
  const { logs, states } = recording('stopped-member-1')
  const files: Record<string, string> = {}
  for (const { atMs, members } of states) {
    for (const { memberId, name, state } of members) {
      const sample = (metric: string, value: boolean, labels = '') =>
        `${metric}{instance="host-${name}:2379"${labels}} ${Number(value)} ${atMs}\n`
      files[`${name}.txt`] ??= sample('etcd_server_id', true, `,server_id="${memberId}"`)
      files[`${name}.txt`] +=
        state === 'down' ? sample('up', false) : sample('etcd_server_is_leader', state === 'leader')
    }
  }
  const alone = await analyze(saved(files))
  expect(titlesOf(alone)).toEqual([expect.stringContaining('host-m1:2379 down')])
  expect(alone.leaderChanges).toMatchObject([{ toName: 'host-m0:2379', classification: 'unknown' }])
  const both = await analyze(saved({ ...files, ...logs }))
  expect(titlesOf(both)).toEqual(['m1 was stopped'])
  expect(both.leaderChanges).toMatchObject([{ toName: 'm0', classification: 'planned' }])
})

it('reports on metrics of several clusters only if --match selects one', async () => {
  const lines = ['prod', 'test'].flatMap((name) =>
    [0, 15_000].map(
      (ms) => `etcd_server_is_leader{cluster="${name}",instance="${name}:2379"} 1 ${Date.UTC(2026, 0) + ms}\n`,
    ),
  )
  const [folder, onFile] = [saved({ metrics: lines.join('') }), vi.fn()]
  await expect(analyze(folder, { onFile })).rejects.toThrow('None of the logs or metrics')
  const advice = /--match \w+=\w+/.exec(onFile.mock.lastCall[0].result)[0].split(' ')
  const { match } = parseCommandLine(['analyze', folder, ...advice], [command]).given
  expect(await analyze(folder, { match })).toMatchObject({
    members: [{ name: 'prod:2379' }],
    input: { hasTimes: true },
  })
  await expect(analyze(folder, { onFile, match: 'cluster=other' })).rejects.toThrow()
  expect(onFile.mock.lastCall[0].result).toContain('that --match selects')
})

it('reports every truncated gzip file, however early its error occurs', async () => {
  const log = fixture('logs/3.5-m0.log.gz')
  const cut = readFileSync(log).subarray(0, 500)
  const damaged = saved(Object.fromEntries(Array.from({ length: 100 }, (_, at) => [`cut-${at}`, cut])))
  const { files } = (await analyze([damaged, log])).input
  expect(files.filter(({ isRead }) => !isRead)).toHaveLength(100)
})

it('leaves nothing behind after a success, a failure or an interruption', async () => {
  const log = fixture('logs/3.5-m0.log.gz')
  const damaged = saved({ cut: readFileSync(log).subarray(0, 500), empty: '' })
  const [large, scratch] = [saved({ log: '' }), temporaryFolder()]
  truncateSync(path.join(large, 'log'), 2 * 1024 ** 3 + 1)
  vi.stubEnv('TMPDIR', scratch)
  onTestFinished(() => void vi.unstubAllEnvs())
  expect((await analyze([damaged, log])).input.files.map(({ isRead }) => isRead)).toEqual([false, false, true])
  await expect(analyze(damaged)).rejects.toThrow('No etcd log')
  await expect(analyze(large)).rejects.toThrow('exceeds 2 GiB')
  await expect(analyze([log, fixture('logs/3.5-lists.log.gz')])).rejects.toThrow('each cluster separately')
  const abort = new AbortController()
  const onFile = () => abort.abort(new Error(`stopped with ${readdirSync(scratch).length} directory`))
  await expect(analyze(log, { signal: abort.signal, onFile })).rejects.toThrow('stopped with 1 directory')
  expect(readdirSync(scratch)).toEqual([])
})

it('takes several paths, and does not write the report over a log', () => {
  expect(parseCommandLine(['analyze', 'a', '--mask', 'b'], [command])).toMatchObject({ given: { paths: ['a', 'b'] } })
  expect(() => parseCommandLine(['analyze', '-o', 'a.log', 'b.log'], [command])).toThrow('must end with .html')
})

it('rejects an archive by the size that it declares for an entry which would be skipped', async () => {
  const folder = temporaryFolder()
  const script = 'mkdir audit_logs && truncate -s 200G audit_logs/a && tar -cf - audit_logs/a | head -c 10240'
  const archive = path.join(folder, 'must-gather.tar.gz')
  writeFileSync(archive, gzipSync(execFileSync('sh', ['-c', script], { cwd: folder })))
  await expect(analyze(archive)).rejects.toThrow('exceed 16 GiB')
})
