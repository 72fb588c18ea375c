// @module-tag slow

import { readFileSync } from 'node:fs'
import { gzipSync } from 'node:zlib'
import { describe, expect, it, vi } from 'vitest'
import { etcdctlFacts } from '@/lib/archive/offline/etcdctlOutput'
import { placeOf } from '@/lib/archive/offline/logIdentity'
import { combineFacts } from '@/lib/archive/offline/memberFacts'
import { reportPage } from '@/lib/query/report/reportPage'
import { checksOf } from '../../support/product/runDoctor'
import { analyze, fixture, recording, saved, titlesOf } from './savedFiles'

const bundle = (name: string) => fixture(`bundles/${name}.tar.gz`)
const namesOf = ({ members }) => members.map(({ name }) => name)
const output = (name: string) => readFileSync(fixture(`etcdctl/formats/${name}`), 'utf8')
const line = (atMs: number, msg: string, fields = {}) =>
  `${JSON.stringify({ level: 'warn', ts: new Date(atMs), caller: 'etcdserver/util.go:1', msg, ...fields })}\n`
const slowLines = (fromMs: number, count = 60) =>
  Array.from({ length: count }, (_, at) =>
    line(fromMs + at * 1_000, 'apply request took too long', { took: '1s' }),
  ).join('')

describe('support bundles', () => {
  it('reports one fatal exit as one crash', async () => {
    expect(titlesOf(await analyze(bundle('one-fatal')))).toEqual(['m2 exited with an error'])
  })

  it('names a removal as the cause of an election, and stops counting the removed member', async () => {
    const data = await analyze(bundle('replaced-member'))
    expect(titlesOf(data)).toEqual(['Suspected: quorum lost', 'n1 was removed from the cluster'])
    expect(reportPage(data)).toMatch(/A quorum needs 2 of 3 voting members.*n3 was re-elected/s)
  })

  it('does not count a learner as a voter, or as a sign that the cluster has a leader', async () => {
    const data = await analyze(bundle('learner-quorum'))
    expect(titlesOf(data)).toEqual(['Suspected: quorum lost', expect.stringMatching(/^m5 down/)])
    const page = reportPage(data)
    expect(page).toMatch(/m6 was added as a learner.*m6 was promoted to a voter/s)
    expect(page).toContain('The leader changed from m2 to m4 in term 4')
    expect(page).toContain('m2 had no leader for 1 min while m4 was the leader.')
    expect(page).not.toContain('m5 was removed from the cluster')
  })

  it('counts a voter that never started, and does not report a replacement as a restart', async () => {
    const data = await analyze(bundle('replaced-in-place'))
    expect(titlesOf(data)).toEqual([
      'm3 possibly crashed',
      'Suspected: quorum lost',
      expect.stringMatching(/^m1 has no leader/),
    ])
    const page = reportPage(data)
    expect(page).toContain('A quorum needs 3 of 4 voting members.')
    expect(page).toMatch(/Member m2 was removed.*Member m2 was added as a voter/s)
    expect(page).not.toContain('m2 restarted')
  })

  it('quotes the reason of a panic at the start', async () => {
    const [{ causes }] = (await analyze(bundle('unreadable-database'))).listed.items
    expect(causes[0].summary).toMatch(/^m1 exits with an error while it starts: .*permission denied/)
  })

  it('quotes the connection error of members that run but cannot elect a leader', async () => {
    const { items } = (await analyze(bundle('failed-dns'))).listed
    const { nextStep } = items.flatMap(({ causes }) => causes).find(({ kind }) => kind === 'quorum-lost')
    expect(nextStep).toMatch(/ m\d logged: .*lookup m\d.etcd.test/)
  })

  it('joins rotated logs, and names a peer from the logs of the others', async () => {
    const data = await analyze(bundle('rotated-quorum'))
    expect(namesOf(data)).toEqual(['n1', 'n2', 'n3', 'n4'])
    expect(data.listed.items[0]).toMatchObject({ title: 'Suspected: quorum lost', severity: 'critical' })
    expect(reportPage(data)).toContain('<td>n1 (removed)')
    const checks = checksOf(data.input.checks)
    expect(JSON.stringify(checks)).not.toContain('n1')
    expect(titlesOf(data).join()).not.toContain('crashes')
    expect(checks['next-upgrade'].details).toEqual([
      'An upgrade to 3.6 needs 3.5.32 or later, but 3.5.30 runs on n2, n3 and n4.',
      '3.6 will ignore ETCD_PROXY, which is set on n2, n3 and n4.',
    ])
  })

  it('reads histograms without a sum from a must-gather', async () => {
    const data = await analyze(bundle('must-gather'))
    expect([namesOf(data), titlesOf(data)]).toEqual([
      ['m1', 'm2', 'm3'],
      ['m2 possibly crashed', 'Suspected: slow disk on m2'],
    ])
    expect(reportPage(data)).toMatch(/<b>WAL fsync.*estimated from the buckets/s)
  })

  it.each([
    ['k3s-bundle', 'unknown', 'do not show whether'],
    ['rke2-bundle', 'failed', 'm1 has the NOSPACE alarm'],
  ])('reads %s, and states the outage once', async (name, status, text) => {
    const data = await analyze(bundle(name))
    expect(namesOf(data)).toEqual(['m1', 'm2', 'm3'])
    expect(checksOf(data.input.checks).health).toMatchObject({ status, text: expect.stringContaining(text) })
    expect(reportPage(data).match(/m2 did not respond for 1 min 50 s/g)).toHaveLength(1)
  })
})

describe("etcdctl's output", () => {
  const read = (...texts: string[]) => combineFacts(texts.flatMap((text) => etcdctlFacts(text)))
  const ids = ['c26a512158ed9b4c', '62acb3395d82c96f', 'e2a7e7aacbd48172', '3670da47c2cc68a4']

  it.each([
    ...['simple', 'table', 'json.txt', 'hex'].map((format) => `3.5-member-list.${format}`),
    '3.4-member-list.table',
    'gateway-members.txt',
  ])('has the members in %s', (name) => {
    const members = read(output(name))
    expect(members.map((one) => [one.name, ...one.ids])).toEqual(
      ['a', 'b', ids[2], 'l'].map((one, at) => [one, ids[at]]),
    )
    expect(members.map(({ isLearner }) => isLearner)).toEqual(
      name.endsWith('hex') ? Array(4).fill(undefined) : [false, false, false, true],
    )
    expect(members[0].clientUrls).toEqual(['http://127.0.0.1:48661'])
    expect(members[2].problem).toBe('was added but has not started')
  })

  it.each([
    ['3.5-endpoint-status.simple', 111_000],
    ['3.5-endpoint-status.table', 111_000],
    ['3.4-endpoint-status.table', 111_000],
    ['3.5-endpoint-status.json.txt', 110_592],
  ])('has the status in %s', (name, dbSizeBytes) => {
    expect(read(output(name), output('3.5-member-list.hex'))).toMatchObject([
      { name: 'a', version: '3.5.30', dbSizeBytes, problem: 'has the NOSPACE alarm' },
      { name: 'b', problem: '' },
      { name: ids[2] },
      { name: 'http://127.0.0.1:39889', isMember: false, problem: 'did not report its status' },
      { name: 'l', isLearner: true },
    ])
  })

  it.each(['3.5-alarm-list.simple', '3.5-alarm-list.json.txt', 'gateway-alarm.txt', 'gateway-status.txt'])(
    'has the alarm in %s',
    (name) => {
      expect(read(output(name))).toMatchObject([{ ids: [ids[0]], problem: 'has the NOSPACE alarm' }])
    },
  )

  it.each(['simple', 'table', 'json.txt'])('has the failed health checks of voters in %s', (format) => {
    const found = read(output(`3.5-endpoint-health.${format}`), output('3.5-member-list.simple'))
    expect(
      found.filter(({ problem }) => problem.includes('health')).map(({ name, isMember }) => [name, isMember]),
    ).toEqual([
      ['a', true],
      ['b', true],
      ['http://127.0.0.1:39889', false],
    ])
  })

  it('accepts sorted keys and the IDs that jq has rounded', () => {
    const status = JSON.parse(/^\[.*/m.exec(output('3.5-endpoint-status.json.txt'))[0])
    const sorted = JSON.stringify(
      status.map(({ Status }) => ({ Status, Endpoint: 'lb:2379' })),
      null,
      2,
    )
    const members = read(sorted, output('3.5-member-list.simple'))
    expect(members.map(({ version }) => version)).toEqual(['3.5.30', '3.5.30', undefined, '3.5.30'])
    expect(members.flatMap((one) => one.ids)).toEqual(ids)
  })

  it.each(['simple', 'table', 'json.txt'])('accepts %s as it is pasted into a message', (format) => {
    const text = output(`3.5-member-list.${format}`)
    expect(read(`\`\`\`\n$ etcdctl member list\n${text}\`\`\`\n`.replaceAll('\n', '\r'))).toEqual(read(text))
  })

  it('prefers exact sizes, and refuses what it cannot read', () => {
    expect(read(output('gateway-status.txt'), output('3.5-endpoint-status.table'))).toContainEqual(
      expect.objectContaining({ dbSizeBytes: 110_592 }),
    )
    expect(() => read(output('3.5-member-list.fields'))).toThrow('-w json')
    expect(() => read(output('3.5-member-list.json.txt').slice(0, 200))).toThrow('not complete JSON')
    expect(etcdctlFacts('{"kind":"Pod"}')).toBeNull()
    expect(etcdctlFacts('E0101 status: memberID:1 alarm:NOSPACE')).toBeNull()
  })

  it('does not hide the log that follows it', async () => {
    const log = output('3.5-member-list.simple') + recording('killed-member-1').logs.m2
    expect((await analyze(saved({ log }))).input.hasTimes).toBe(true)
  })
})

describe('log files', () => {
  it.each([
    [
      'etcd.log',
      ['etcd-2026-12-29T03-08-00.000.log', 'etcd-2026-12-29T03-08-00.000.log.gz', 'etcd.log.1', 'etcd.log.2.gz'],
    ],
    ['etcd.log', ['etcd.log-20261229', 'etcd.log-2026-12-29.gz', 'etcd-20261229.log', 'etcd.1.log', 'etcd.log.old']],
    ['messages', ['messages-20261229', 'messages.1', 'messages.2.gz']],
    ['etcd-10.0.0.1.log', ['etcd-10.0.0.1.log.1']],
  ])('knows the rotated names of %s', (name, rotated) => {
    for (const one of rotated) expect(placeOf(`logs/${one}`).path, one).toBe(`logs/${name.replace('.log', '')}`)
  })

  it.each([
    ['var/log/pods/kube-system_etcd-cp1_0123456789abcdef0123456789abcdef/etcd/3.log.20261229-030800.gz', 'etcd-cp1'],
    [`var/log/containers/etcd-cp1_kube-system_etcd-${'a'.repeat(64)}.log`, 'etcd-cp1'],
    ['namespaces/openshift-etcd/pods/etcd-cp1/etcd/etcd/logs/rotated/0.log.20261229-030800', 'etcd-cp1'],
    ['rke2/podlogs/kube-system-etcd-cp1-previous', 'etcd-cp1'],
    ['my_etcd-logs/a.log', undefined],
  ])('finds the Pod in %s', (name, pod) => expect(placeOf(name).pod).toBe(pod))

  const { logs, truth } = recording('two-members-killed-1')
  const before = slowLines(truth.faultFromMs - 7_200_000, 1)

  it('never counts a log without an identity as a voter', async () => {
    const data = await analyze(
      saved({ ...logs, 'x.log': before, 'y.log': before, 'z.log': slowLines(truth.faultFromMs, 9) }),
    )
    expect([namesOf(data), titlesOf(data)]).toEqual([
      ['m0', 'm1', 'm2'],
      ['Suspected: quorum lost', 'Problem on unidentified-1 and unidentified-2 with an unknown cause'],
    ])
    expect(reportPage(data)).toMatch(/unidentified-1, unidentified-2, unidentified-3 could not be matched/)
  })

  it('adds no former member whose addition and removal a starting member replays', async () => {
    const atMs = truth.faultFromMs - 1_000
    const replay =
      line(atMs, 'added member', { 'added-peer-id': 'f1' }) +
      line(atMs, 'removed member', { 'removed-remote-peer-id': 'f1' })
    expect(namesOf(await analyze(saved({ ...logs, 'm0.log.1': replay })))).toEqual(['m0', 'm1', 'm2'])
  })

  it('joins files by rotation, Pod and name', async () => {
    const pod = 'pods/kube-system_etcd-m1_0123456789abcdef0123456789abcdef/etcd'
    const files = { 'a/etcd.log': logs.m0, 'a/etcd.log-20260101.gz': gzipSync(before), [`${pod}/0.log`]: before }
    const data = await analyze(saved({ ...files, b: logs.m1, c: logs.m2, 'old/etcd-m2.log': before }))
    expect([namesOf(data), data.input.unmatched]).toEqual([['m0', 'm1', 'm2'], []])
  })

  it('shows the slow requests of a log that belongs to no known member', async () => {
    const files = { list: output('3.5-member-list.simple'), 'x.log': slowLines(truth.faultFromMs) }
    const data = await analyze(saved(files))
    expect([data.members.length, data.requests.unsized]).toEqual([4, 60])
  })

  it('tells logs without IDs apart only if they were written at the same time', async () => {
    const [early, late] = [slowLines(truth.faultFromMs), slowLines(truth.faultFromMs + 600_000)]
    expect((await analyze(saved({ x: early, y: early }))).members).toHaveLength(2)
    expect((await analyze(saved({ x: early, y: late }))).members).toHaveLength(1)
  })

  it('names the peers of etcd 3.5 from one log', async () => {
    expect(namesOf(await analyze(fixture('logs/3.5-m0.log.gz')))).toEqual(['m0', 'm1', 'm2'])
  })

  it('reports its progress within a large file', async () => {
    const progress = vi.fn()
    await analyze(saved({ log: `${before}${' '.repeat(1_000)}\n`.repeat(2_000) }), { progress })
    expect(progress.mock.calls.join('\n')).toMatch(/Reading .*: \d\d%.*Importing .*: \d\d%/s)
  })
})

describe('metrics files', () => {
  const { logs, truth } = recording('two-members-killed-1')
  const samples = (labels: string) =>
    [0, 15_000].map((ms) => `etcd_server_has_leader{${labels}} 1 ${truth.faultFromMs + ms}\n`).join('')

  it('matches a target by its Pod or host, and counts no other target as a member', async () => {
    const metrics = [
      'instance="10.0.0.1:9979",pod="etcd-m0"',
      'instance="m1.example.com:2381"',
      'instance="secret-host"',
    ]
    const folder = saved({ ...logs, metrics: metrics.map(samples).join('') })
    const data = await analyze(folder)
    expect([namesOf(data), data.input.unmatched]).toEqual([['m0', 'm1', 'm2'], ['secret-host']])
    expect(reportPage(await analyze(folder, { mask: true }))).not.toContain('secret-host')
  })

  it('gives the number of a bad line', async () => {
    const { files } = (await analyze(saved({ ...logs, metrics: `${samples('instance="a"')}etcd_x{ 1\n` }))).input
    expect(files.find(({ isRead }) => !isRead).result).toBe('Line 3: the labels cannot be parsed.')
  })
})
