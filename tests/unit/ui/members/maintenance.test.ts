import { execFileSync } from 'node:child_process'
import { describe, expect, it } from 'vitest'
import type { Cluster, Member } from '@/lib/contract'
import { maintenanceProcedures } from '@/lib/format/maintenance'
import { isPosix } from '../../../support/isPosix'
import { clusterOf, member, threeMembers, unreachableMember } from '../membersFixtures'

function proceduresOf(baseMembers: readonly Member[], cluster: Partial<Cluster> = {}) {
  const members = baseMembers.map((one) => ({
    ...one,
    clientUrls: ['http://127.0.0.1:2379', `http://${one.id}`],
    peerUrls: ['http://[fd00::1]:2380'],
  }))
  return maintenanceProcedures(clusterOf(members, cluster), members).map(({ title, steps }) => {
    return { title, commands: steps.flatMap(({ command }) => command ?? []) }
  })
}

describe('maintenance procedures', () => {
  const alarms: Cluster['alarms'] = [{ memberId: '1a', type: 'NOSPACE' }]
  const corrupt: Partial<Cluster> = { alarms: [{ memberId: '0', type: 'CORRUPT' }] }
  const disarm = 'etcdctl --endpoints=http://1a,http://1c,http://1b alarm disarm'

  it('backs up, compacts only recorded revisions, defragments the leader last, then disarms', () => {
    expect(proceduresOf(threeMembers(), { alarms, dbSizeBytes: 2000, storedRevision: '850' })[0]?.commands).toEqual([
      expect.stringContaining('--endpoints=http://1a snapshot save'),
      'etcdctl --endpoints=http://1a --command-timeout=10m compaction --physical 850',
      ...['1a', '1c', '1b'].map((id) => `etcdctl --endpoints=http://${id} --command-timeout=10m defrag`),
      expect.stringContaining('endpoint status'),
      disarm,
    ])
  })

  it.each([
    [{ quotaBytes: 8000 }, '8000'],
    [{ quotaBytes: null, noQuota: true }, '-1'],
  ])('raises a quota that is smaller than the others (%o), and discards nothing', (quota, value) => {
    const members = [member('a', quota), member('b', quota), member('c', { quotaBytes: 500 })]
    const [{ steps }] = maintenanceProcedures(clusterOf(members, { alarms, quotaBytes: 500 }), members)
    expect(steps.map(({ text, command }) => command ?? text)).toEqual([
      expect.stringMatching(`^etcd-c has a quota of 500 B.*--quota-backend-bytes=${value} on etcd-c`),
      expect.stringContaining('endpoint status'),
      expect.stringContaining('alarm disarm'),
    ])
  })

  it('lists unread alarms before it disarms them', () => {
    const [{ commands }] = proceduresOf(threeMembers(), { alarmsKnown: false, dbSizeBytes: 2000 })
    expect([commands[0], commands.at(-1)]).toEqual([disarm.replace('disarm', 'list'), disarm])
  })

  it('suggests no step besides disarming the alarm if space is available', () => {
    expect(proceduresOf(threeMembers(), { alarms })[0]?.commands).toEqual([disarm])
  })

  it('does not defragment while a member is down, and offers nothing without quorum', () => {
    expect(proceduresOf([member('a'), member('b'), unreachableMember('c')])).toContainEqual({
      title: 'Compact and defragment',
      commands: [],
    })
    expect(proceduresOf([unreachableMember('a'), member('b'), unreachableMember('c')])).toEqual([])
  })

  it('suggests checking the peer network, not a replacement, for a member without a leader', () => {
    const titles = proceduresOf([member('a'), member('b'), member('c', { healthy: false })]).map(({ title }) => title)
    expect(titles).toEqual(['Reconnect etcd-c to its peers', 'Compact and defragment', 'Back up'])
  })

  it('replaces a diverged member and sends it no command that changes the membership', () => {
    const [first] = proceduresOf([member('a', { agrees: false }), member('b'), member('c')], corrupt)
    expect(first?.title).toBe('Replace etcd-a')
    expect(first?.commands.join(' ')).toMatch(/snapshot save.*member remove 1a.*member add.*promote.*disarm$/)
    expect(first?.commands.filter((one) => / (member|alarm) /.test(one)).join(' ')).not.toContain('http://1a')
  })

  it.each([
    ['http://1c', 'Replace etcd-c'],
    ['http://elsewhere', 'Replace etcd-c if it cannot be restarted'],
  ])('titles the procedure for a foreign cluster at %s as "%s"', (endpoint, title) => {
    const foreign = [{ endpoint, clusterId: 'c2' }]
    expect(proceduresOf([member('a'), member('b'), unreachableMember('c')], { foreign })[0]?.title).toBe(title)
  })

  it('removes no member unless the others form a healthy majority', () => {
    const [{ commands }] = proceduresOf([
      member('a', { agrees: false }),
      member('b'),
      { ...unreachableMember('c'), hash: null },
    ])
    expect(commands.join()).not.toContain('member remove')
    const split = proceduresOf([member('a', { agrees: false }), member('b', { agrees: false })])
    expect(split.map(({ title }) => title)).toEqual(['Compare the members'])
  })

  it.runIf(isPosix).each(["it's", 'a b; echo c', '$(echo x)', '--help', '~*'])(
    'passes the name %s as one shell argument',
    (name) => {
      const [first] = proceduresOf([member('a'), member('b'), { ...unreachableMember('c'), name }])
      const add = first?.commands.find((command) => command.includes('member add'))
      const args = execFileSync('sh', ['-c', `printf '%s\\n' ${add}`], { encoding: 'utf8' })
        .trim()
        .split('\n')
      expect(args.slice(-3)).toEqual(['--peer-urls=http://[fd00::1]:2380', '--', name])
    },
  )
})
