import { describe, expect, it } from 'vitest'
import { checksOf } from '../../support/product/runDoctor'
import { analyze, saved } from './savedFiles'
import { repeated, textLine } from './writtenLogs'

// The messages are those of etcd 3.4.23, where s2 lists s1, which has formed a cluster alone.
const [id1, id2] = ['1ae2b2e8795841ff', 'ba5f0cd88d88ea26']
const [cluster1, cluster2] = ['c3972a3cf65492e8', '7de7f3518fc33239']

const start = (seconds: number, name: string, id: string, cluster: string, voters: string[]) => [
  textLine(seconds, 'I', 'etcdmain: etcd Version: 3.4.23'),
  textLine(seconds, 'I', `embed: name = ${name}`),
  textLine(seconds, 'I', `etcdserver: starting member ${id} in cluster ${cluster}`),
  textLine(
    seconds,
    'I',
    `raft: ${id} switched to configuration voters=(${voters.map((one) => BigInt(`0x${one}`)).join(' ')})`,
  ),
]
const elected = (seconds: number, id: string) => [
  textLine(seconds, 'I', `raft: raft.node: ${id} elected leader ${id1} at term 2`),
  textLine(seconds, 'I', 'embed: ready to serve client requests'),
]
const s1 = (seconds: number) => [
  ...start(0, 's1', id1, cluster1, [id1]),
  ...elected(1, id1),
  ...repeated(seconds, (at) =>
    textLine(4 + at, 'E', `rafthttp: request cluster ID mismatch (got ${cluster2} want ${cluster1})`),
  ),
]
const s2 = (seconds: number) => [
  ...start(3, 's2', id2, cluster2, [id1, id2]),
  ...repeated(seconds, (at) => [
    textLine(4 + at, 'I', `raft: ${id2} is starting a new election at term ${at + 1}`),
    textLine(
      4 + at,
      'E',
      `rafthttp: request sent was ignored (cluster ID mismatch: peer[${id1}]=${cluster1}, local=${cluster2})`,
    ),
  ]),
]
const analyzeLogs = (logs: Record<string, string[]>) =>
  analyze(saved(Object.fromEntries(Object.entries(logs).map(([name, lines]) => [name, lines.join('\n')]))))

describe('members with different cluster IDs', () => {
  it.each([
    [6, 'info'],
    [45, 'warning'],
  ])('are the cause in an excerpt of %i seconds', async (seconds, severity) => {
    const { described } = await analyzeLogs({ s1: s1(seconds), s2: s2(seconds) })
    expect(described).toMatchObject([{ severity, causes: [{ kind: 'cluster-mismatch', members: ['s2'] }] }])
    expect(described[0].causes[0].summary).toContain(`s2 started ${seconds} elections`)
  })

  it.each([
    ['both logs', { s1: s1(6), s2: s2(6) }],
    ['the log of the ignored member', { s2: [...s2(6), textLine(10, 'I', `rafthttp: peer ${id1} became inactive`)] }],
    ['the starts and the log of the other member', { s1: s1(6), s2: s2(0) }],
  ])('are not counted as the voters of one cluster, given %s', async (_given, logs) => {
    expect(checksOf((await analyzeLogs(logs)).input.checks).voters.status).toBe('unknown')
  })

  it('are counted once they are in the same cluster', async () => {
    const joined = [...start(20, 's2', id2, cluster1, [id1, id2]), ...elected(21, id2)]
    const { input } = await analyzeLogs({ s1: s1(6), s2: [...s2(6), ...joined] })
    expect(checksOf(input.checks).voters.text).toContain('2 voters: s1 and s2')
  })
})
