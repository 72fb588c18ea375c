import { describe, expect, it, onTestFinished } from 'vitest'
import type { Member } from '@/lib/contract'
import { maintenanceProcedures } from '@/lib/format/maintenance'
import { recovery } from '@/lib/query/recovery/recovery'
import { eventsOf, recordPlain } from '../../support/history/plainHistory'
import { clusterOf, type Letter, member, unreachableMember } from '../ui/membersFixtures'

/** Members that have the same name or client URL, as after a start on a copy of another's data directory. */

const listed = (letter: Letter, name: string, host: string, isUp = true): Member => ({
  ...(isUp ? member(letter) : unreachableMember(letter)),
  name,
  clientUrls: [`http://${host}:2379`],
  peerUrls: [`http://peer-${letter}:2380`],
})

async function planOf(members: Member[], input = {}) {
  const history = await recordPlain(eventsOf([['/app/a', '1']]))
  onTestFinished(() => history.dispose())
  const { reader } = history.scope
  const healthy = members.filter((one) => one.healthy).length > 1
  const cluster = async (name: string) => {
    const row = await reader.cluster(name)
    return { ...row, snapshot: { ...row.snapshot, document: { ...row.snapshot.document, members, healthy } } }
  }
  return recovery({ ...history.scope, reader: { ...reader, cluster } }, { cluster: 'plain', all: 'false', ...input })
}

describe('with a quorum', () => {
  const repairOf = (members: Member[]) => maintenanceProcedures(clusterOf(members), members)[0]

  it.each([
    ['m2', 'h2', 'the name m2 and the client URL http://h2:2379'],
    ['m2', 'h3', 'the name m2.'],
    ['m3', 'h2', 'the client URL http://h2:2379'],
  ])('does not replace %s at %s while a voter responds as m2 at h2', (name, host, shared) => {
    const { steps } = repairOf([listed('a', 'm0', 'h0'), listed('b', 'm2', 'h2'), listed('c', name, host, false)])
    expect(steps[0].text).toContain(
      `1c (peer URL http://peer-c:2380) and 1b (peer URL http://peer-b:2380) both have ${shared}`,
    )
    expect(JSON.stringify(steps)).not.toMatch(/Stop etcd|member remove|move its data/)
  })

  it('replaces a member if all advertise the same URL', () => {
    const members = [listed('a', 'm0', 'lb'), listed('b', 'm1', 'lb'), listed('c', 'm2', 'lb', false)]
    expect(repairOf(members).title).toBe('Replace m2 if it cannot be restarted')
  })
})

describe('without a quorum', () => {
  const silent = [listed('a', 'm0', 'h0'), listed('b', 'm2', 'h2', false), listed('c', 'm2', 'h2', false)]

  it('gives the members, options and archives distinct names', async () => {
    const { members, options } = await planOf(silent)
    expect(members.map(({ name }) => name)).toEqual(['m0', 'm2-1b', 'm2-1c'])
    expect(options.map(({ id }) => id)).toEqual(expect.arrayContaining(['rebuild:m2-1b', 'rebuild:m2-1c']))
    const steps = JSON.stringify(options.find(({ id }) => id === 'rebuild')?.steps)
    expect(new Set(steps.match(/[\w-]+\.tar\.gz/g)).size).toBe(3)
  })

  it('rejects a name that two members have, and accepts an ID', async () => {
    await expect(planOf(silent, { gone: 'm2' })).rejects.toThrow('m2-1b, m2-1c')
    expect((await planOf(silent, { gone: '1c' })).members.at(-1)).toMatchObject({ id: '1c', state: 'gone' })
  })

  it('stops no member while its namesake responds, unless its host is gone', async () => {
    const members = [listed('a', 'm0', 'h0', false), listed('b', 'm2', 'h2'), listed('c', 'm2', 'h2', false)]
    const { options, notes } = await planOf(members)
    expect(options.map(({ id }) => id)).toEqual(['start'])
    expect(notes.join(' ')).toContain('both have the name m2')
    expect((await planOf(members, { gone: '1c' })).options.map(({ id }) => id)).toContain('rebuild:m2-1b')
  })
})
