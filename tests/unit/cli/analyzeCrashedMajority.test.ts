import { expect, it } from 'vitest'
import { analyze, saved } from './savedFiles'
import { line, logOf } from './writtenLogs'

const ids = ['a1a1a1a1a1a1a1a1', 'b2b2b2b2b2b2b2b2', 'c3c3c3c3c3c3c3c3']
type Lines = ReturnType<typeof line>[]

const vanished = (seconds: number) =>
  line(seconds, 'fatal', 'failed to purge wal file', { error: 'open /data/member/wal: no such file or directory' })
const crashed = (seconds: number) => line(seconds, 'fatal', 'failed to commit tx', { error: 'input/output error' })
const stopped = (seconds: number) => line(seconds, 'info', 'received signal; shutting down', { signal: 'terminated' })
const campaign = (seconds: number) => line(seconds, 'info', `${ids[2]} is starting a new election at term 2`)
const reached = (seconds: number, at: number) => line(seconds, 'info', 'peer became active', { 'peer-id': ids[at] })
const restarted = (seconds: number) => [
  line(seconds, 'info', 'starting an etcd server'),
  line(seconds + 1, 'info', 'ready to serve client requests'),
]

function analyzeEnds(ends: Lines[]) {
  const logs = ends.map((lines, at) => [
    `m${at}`,
    logOf(
      `m${at}`,
      line(0.2, 'info', `${ids[at]} switched to configuration voters=(${ids.join(' ')})`),
      line(0.4, 'info', `raft.node: ${ids[at]} elected leader ${ids[0]} at term 2`),
      ...lines,
    ),
  ])
  return analyze(saved(Object.fromEntries(logs)))
}

it.each<[string, Lines[], string]>([
  ['together', [[vanished(100)], [vanished(100.01)], [vanished(101)]], 'data of m0, m1 and m2 disappeared'],
  [
    'one by one',
    [[vanished(100)], [vanished(120)], [campaign(122), vanished(126)]],
    'data of m0, m1 and m2 disappeared',
  ],
  ['except one', [[vanished(100)], [vanished(101)], [campaign(103)]], 'data of m0 and m1 disappeared'],
  ['of another error', [[crashed(100)], [crashed(101)], [crashed(102)]], 'Quorum lost'],
])('reports a lost quorum if the logs end as the voters die %s', async (_how, ends, title) => {
  const { described } = await analyzeEnds(ends)
  expect(described).toMatchObject([
    { severity: 'critical', impact: { level: 'unavailable', summary: 'Writes stopped on all members.' } },
  ])
  expect(described[0].title).toMatch(/quorum lost/i)
  expect(described[0].title.toLowerCase()).toContain(title.toLowerCase())
  expect(described[0].impact.writePause).toEqual({ count: 1 })
})

it.each<[string, Lines[]]>([
  ['a minority dies', [[], [], [vanished(100)]]],
  ['all are stopped', [[stopped(100)], [stopped(100)], [stopped(100)]]],
  ['they fail while they stop', [[], [stopped(100), crashed(101)], [stopped(100), crashed(101)]]],
  ['the first has started again', [[], [crashed(100), ...restarted(103)], [crashed(120)]]],
  ['a peer has reached the first again', [[reached(105, 1)], [crashed(100)], [crashed(120)]]],
  ['the first has long been unobserved', [[], [crashed(100)], [crashed(900)]]],
])('reports no lost quorum if %s', async (_when, ends) => {
  const { listed } = await analyzeEnds(ends)
  expect(listed.items.filter(({ severity, impact }) => severity === 'critical' || impact.writePause)).toEqual([])
})
