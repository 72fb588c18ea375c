// @module-tag slow

import { readFileSync } from 'node:fs'
import { gunzipSync } from 'node:zlib'
import { describe, expect, it } from 'vitest'
import { reportPage } from '@/lib/query/report/reportPage'
import { checksOf } from '../../support/product/runDoctor'
import { readText } from '../../support/readText'
import { analyze, fixture, saved, titlesOf } from './savedFiles'

const unzipped = (name: string) => gunzipSync(readFileSync(fixture(`${name}.gz`))).toString()
const textOf = (name: string) => unzipped(`saved/${name}`)
const grep = (text: string, pattern: RegExp, keeps = true) =>
  text.replace(/[^\n]*\n/g, (line) => (pattern.test(line) === keeps ? line : ''))
const namesOf = ({ members }) => members.map(({ name }) => name)
async function report(files: Record<string, string | Buffer>) {
  const data = await analyze(saved(files))
  const results = data.input.files.map(({ result }) => result).join(' ')
  return { ...data, data, results, checks: checksOf(data.input.checks) }
}

describe('a saved /metrics page', () => {
  const page = textOf('solo-metrics.txt')
  const buckets = grep(page, /^etcd_disk_wal_fsync_duration_seconds_bucket/)
  const withValue = (text: string, name: string, value: number) =>
    text.replace(new RegExp(`^${name} .*`, 'm'), `${name} ${value}`)

  it.each([
    ['with HTTP headers', page],
    ['on Windows', Buffer.from(`\ufeff${page.replace(/\r?\n/g, '\r\n')}`, 'utf16le')],
    ['through grep', grep(page, /fsync/)],
    ['as sorted buckets without a last line break', buckets.trimEnd().split('\n').sort().join('\n')],
    ['in a message', `\`\`\`\n$ curl -s localhost:2381/metrics | grep fsync\n${buckets.replace(/^/gm, '    ')}\`\`\``],
    ['from /federate', grep(page, /^etcd_/).replaceAll('\n', ' 1799414092000\n')],
  ])('shows the slow disk if it was saved %s', async (_how, metrics) => {
    // The 402nd of 406 fsyncs is 73% into the bucket from 512 to 1,024 ms.
    expect((await report({ metrics })).checks.disks).toMatchObject({
      status: 'failed',
      text: expect.stringMatching(/WAL fsync on \S+ is 885 ms since it started/),
    })
  })

  it('has no verdict from lines that it lacks, or that were cut off', async () => {
    const { checks } = await report({ metrics: grep(page, /^(process_|etcd_debugging_mvcc_current|etcd_server_id)/) })
    for (const id of ['health', 'disks', 'compaction', 'backup', 'defragmentation'])
      expect(checks[id].status, id).toBe('unknown')
    const cut = await report({ metrics: buckets.slice(0, -2) })
    expect([cut.checks.disks.status, cut.results]).toEqual(['unknown', expect.stringContaining('Skipped 1 histogram')])
    const quota = await report({ metrics: `${grep(page, /^etcd_mvcc_db_total/)}etcd_server_quota_backend_bytes 2.14` })
    expect([quota.checks['database-size'].status, quota.results]).toEqual([
      'unknown',
      expect.stringContaining('truncated'),
    ])
  })

  it('says that a member has too few fsyncs', async () => {
    const { checks } = await report({ metrics: grep(unzipped('metrics/etcd-3.7.1-member1.txt'), /wal_fsync/) })
    expect(checks.disks.text).toBe('Fewer than 200 WAL fsyncs were measured.')
  })

  it.each([
    [1, 'passed', 'unknown'],
    [72, 'warning', 'warning'],
  ])(
    'measures %i hours without compaction and backup up to the time of the page',
    async (hours, compaction, backup) => {
      const savedAt = 1_700_000_000
      const metrics = Object.entries({
        go_memstats_last_gc_time_seconds: savedAt,
        process_start_time_seconds: savedAt - hours * 3_600,
        etcd_debugging_mvcc_db_compaction_last: savedAt - hours * 3_600 + 60,
        etcd_debugging_mvcc_current_revision: 9_000,
        etcd_debugging_mvcc_compact_revision: 5,
      }).reduce((text, [name, value]) => withValue(text, name, value), page)
      const { checks } = await report({ metrics })
      expect([checks.compaction.status, checks.backup.status]).toEqual([compaction, backup])
    },
  )

  it('shows free space, a missing leader and an alarm', async () => {
    const alarm = 'etcd_debugging_server_alarms{alarm_type="NOSPACE",server_id="a1"} 1\n'
    const metrics = withValue(withValue(page, 'etcd_mvcc_db_total_size_in_bytes', 1e9), 'etcd_server_has_leader', 0)
    const { checks } = await report({ metrics: metrics + alarm })
    expect([checks.defragmentation.status, checks.health.text]).toEqual([
      'warning',
      expect.stringMatching(/NOSPACE alarm.*has no leader/),
    ])
  })

  it('tells the pages in one file apart, and passes no check for a peer without a page', async () => {
    const other = unzipped('metrics/etcd-3.6.13-member1.txt')
    expect((await report({ other })).checks.quota.text).toMatch(/^There is no data from \w+ and \w+\./)
    const { members, checks } = await report({ both: page + other })
    expect([members.flatMap(({ version }) => version ?? []).sort(), checks.disks.details.length]).toEqual([
      ['3.5.30', '3.6.13'],
      1,
    ])
  })

  it('reports the slow disk of an unknown member without counting it as a voter', async () => {
    const { checks, data } = await report({ dump: textOf('cluster-info.txt'), fsync: buckets })
    expect([namesOf(data), checks.disks.status, checks.voters.status]).toEqual([['cp1', 'cp2'], 'failed', 'failed'])
  })
})

describe('a file with several logs', () => {
  const dump = textOf('cluster-info.txt')
  const logs = ['cp1', 'cp2'].map((name) => ({
    name,
    log: new RegExp(`/etcd-${name} ====\n(.*?)==== END`, 's').exec(dump)[1],
  }))
  const each = (write: (name: string, line: string) => string) =>
    logs.map(({ name, log }) => log.replace(/.+/g, (line) => write(name, line))).join('')

  it.each([
    ['kubectl cluster-info dump', dump],
    ['the same as YAML on Windows', textOf('cluster-info.yaml').replaceAll('\n', '\r\n')],
    ['a dump whose logs have no last line break', dump.replaceAll('\n==== END', '==== END')],
    ['a terminal that pads its lines', dump.replaceAll('\n', '  \n')],
    ['tail', logs.map(({ name, log }) => `==> ${name}/etcd.log <==\n${log}`).join('\n')],
    ['grep', each((name, line) => `${name}.log:${line}`)],
    ['stern', each((name, line) => `etcd-${name} etcd ${line}`)],
    ['a syslog server', each((name, line) => `Jan  8 13:15:00 host-${name} etcd[7]: ${line}`)],
    ['journalctl --merge', each((_HOSTNAME, MESSAGE) => JSON.stringify({ _HOSTNAME, _COMM: 'etcd', MESSAGE }))],
    ['Fluent Bit', each((name, log) => JSON.stringify({ log, kubernetes: { pod_name: `etcd-${name}` } }))],
  ])('gives the report of the separate logs if it comes from %s', async (_tool, all) => {
    const facts = ({ members, leaderChanges, listed, checks }) => [
      namesOf({ members }),
      leaderChanges,
      titlesOf({ listed }),
      checks.voters,
    ]
    const separate = await report(Object.fromEntries(logs.map(({ name, log }) => [name, log])))
    expect(facts(await report({ all }))).toEqual(facts(separate))
    expect(namesOf(separate)).toEqual(['cp1', 'cp2'])
  })

  it("says that it left out an application's etcd", async () => {
    expect((await report({ dump })).results).toContain("Skipped 1 log of Pods outside the control plane's namespace.")
  })

  it('is rejected if nothing says whose each line is', async () => {
    const { results } = await report({ all: each((_, line) => line), other: logs[0].log })
    expect(results).toContain('It mixes the lines of several members.')
  })

  const [first] = logs
  const joinedMs = Date.parse(/"ts":"([^"]+)".*"peer became active"/.exec(first.log)[1])
  const joiningEarlier = (byMs: number) =>
    dump.replace(/"ts":"([^"]+)"/g, (all, ts) => {
      const atMs = Date.parse(ts)
      return atMs < joinedMs - byMs ? all : `"ts":"${new Date(Math.max(joinedMs - byMs, atMs - byMs)).toISOString()}"`
    })

  it.each([0, 4_500])('names the added voter as the cause of the time without a leader, less %i ms', async (byMs) => {
    const { data } = await report({ dump: joiningEarlier(byMs) })
    expect(titlesOf(data)).toEqual([expect.stringMatching(/no quorum until the added voter cp2 joined/i)])
  })

  it('does not blame a voter that was added long before the leader was lost', async () => {
    const earlier = dump.replace(/.+/g, (line) => {
      const atMs = Date.parse(/"ts":"([^"]+)"/.exec(line)?.[1])
      const lostMs = Date.parse(/"ts":"([^"]+)".*stepped down to follower/.exec(first.log)[1])
      return atMs < lostMs - 200
        ? line.replace(/"ts":"[^"]+"/, `"ts":"${new Date(atMs - 60_000).toISOString()}"`)
        : line
    })
    expect(titlesOf(await report({ earlier }))).toEqual([expect.not.stringContaining('added voter')])
  })
})

describe('a saved configuration', () => {
  const [config, log] = [readText(fixture('saved/solo.conf.yml')), textOf('solo.log')]
  const variables = '# etcd\nexport ETCD_NAME="solo"\nETCD_ENABLE_V2=true\nETCD_STRICT_RECONFIG_CHECK=\'false\'\n'

  it.each([
    ['with its log', { config, log }],
    ['alone', { config }],
    ['with the booleans of YAML 1.1', { config: config.replace('check: false', 'check: no').replaceAll('\n', '\r\n') }],
    ['as JSON', { config: '{"name":"solo","enable-v2":true,"strict-reconfig-check":false}', log }],
    ['as variables', { variables, log }],
  ])('names the unsafe and the removed setting %s', async (_how, files) => {
    const { checks, data } = await report(files)
    expect(checks['unsafe-flags']).toMatchObject({
      status: 'warning',
      text: expect.stringContaining('--strict-reconfig-check=false is set in the saved configuration of solo.'),
    })
    expect(checks['next-upgrade'].details.filter((text) => text.includes('ignore'))).toEqual([
      expect.stringMatching(/^3\.6 will ignore (etcd_)?enable.v2, which is set .* solo\.$/i),
    ])
    expect(reportPage(data)).not.toContain('SECRETVALUE')
  })

  it('passes a file without them, but not variables, which flags can complete', async () => {
    const safe = config.replace('check: false', 'check: true').replace('v2: true', 'v2: false')
    const { checks } = await report({ safe, log })
    expect([checks['unsafe-flags'].status, checks['next-upgrade'].text]).toEqual([
      'passed',
      expect.not.stringContaining('ignore'),
    ])
    expect((await report({ variables: 'ETCD_NAME=solo\n' })).checks['unsafe-flags'].status).toBe('unknown')
  })

  it('passes no check that compares members from one file', async () => {
    const passed = Object.values((await report({ config })).checks).filter(({ status }) => status === 'passed')
    expect(passed.filter(({ topic, id }) => topic === 'Members' || id === 'equal-settings')).toEqual([])
  })

  it('fails for a setting that only the next start will use', async () => {
    const { checks } = await report({ config: `${config}force-new-cluster: true\n`, log })
    expect([checks['unsafe-flags'].status, checks['unsafe-flags'].details[0]]).toEqual([
      'failed',
      expect.stringContaining('--force-new-cluster is set in the saved configuration of solo.'),
    ])
  })

  it.each([
    ['at the top level, where etcd ignores it', 'client-cert-auth: true', /No client certificate is required/],
    ['in its section', 'client-transport-security: {client-cert-auth: true}', /^Every port/],
  ])('reads client-cert-auth %s', async (_where, line, expected) => {
    const { checks } = await report({ config: `listen-client-urls: https://10.0.0.1:2379\n${line}\n` })
    expect(checks.exposure.text).toMatch(expected)
  })

  it("reads kubeadm's static Pod", async () => {
    const { checks } = await report({ 'etcd.yaml': readText(fixture('saved/kubeadm-etcd.yaml')) })
    expect([checks['unsafe-flags'].text, checks.exposure.status]).toEqual([
      expect.stringContaining('--unsafe-no-fsync is set in the saved configuration of cp1.'),
      'passed',
    ])
  })

  it('gives the line of a syntax error without quoting it', async () => {
    const { results } = await report({ config: 'enable-v2: true\ninitial-cluster-token: a: SECRETVALUE\n', log })
    expect(results).toContain('line 2 is not valid YAML')
    expect(results).not.toContain('SECRETVALUE')
  })
})

describe('corruption without the line "alarm raised", which etcd 3.6 removed', () => {
  // The messages of the leader's check are those of corrupt.go in 3.6.14 and 3.7.1.
  const signs = {
    check: /failed compaction hash/,
    write: /corrupt cluster/,
    health: /\/health (false|error)/,
    ready: /\/readyz/,
  }
  const logsWith = (kept: string[], message = 'Detected compaction hash mismatch') => {
    const removed = Object.entries(signs).flatMap(([name, pattern]) => (kept.includes(name) ? [] : pattern.source))
    const dropped = new RegExp(['alarm raised', ...removed].join('|'))
    const logOf = (name: string) => grep(textOf(`corrupt-${name}.log`), dropped, false)
    return Object.fromEntries(
      ['m1', 'm2', 'm3'].map((name) => [name, logOf(name).replaceAll('failed compaction hash check', message)]),
    )
  }
  const corruptionsIn = (data) =>
    data.listed.items
      .filter(({ causes }) => causes.some(({ kind }) => kind === 'corruption'))
      .map(({ severity }) => severity)

  it.each([Object.keys(signs), ...Object.keys(signs).map((one) => [one])].map((kept) => ({ kept })))(
    'is one critical incident if the logs have $kept',
    async ({ kept }) => {
      const { data } = await report(logsWith(kept))
      expect([corruptionsIn(data), titlesOf(data).join()]).toEqual([
        ['critical'],
        expect.stringMatching(/data corruption/i),
      ])
    },
  )

  it('is found by the periodic check, and beside metrics that lack the alarm', async () => {
    const fromMs = Date.parse('2027-01-08T13:14:30Z')
    const metrics = ['m1', 'm2', 'm3']
      .flatMap((name) =>
        Array.from(
          { length: 12 },
          (_, at) => `etcd_server_has_leader{instance="${name}:2381"} 1 ${fromMs + at * 15_000}\n`,
        ),
      )
      .join('')
    expect(corruptionsIn(await report({ ...logsWith(['check'], 'found hash mismatch'), metrics }))).toEqual([
      'critical',
    ])
  })

  it('is not concluded from members that have compacted to different revisions', async () => {
    const logs = logsWith(['check'], 'found different compact revision values from remote peer')
    expect(corruptionsIn(await report(logs))).toEqual([])
  })
})
