// @module-tag exhaustive
// @module-tag replay

import { describe, expect, it } from 'vitest'
import { falseStatements, findingsOf } from '../../support/history/sourceJudge'
import { loadSources, recordedScenarios } from '../../support/history/sourceRecording'
import { replaySource, type Statements, sources } from '../../support/history/sourceReplay'
import { truthOf } from '../../support/history/sourceTruth'

/** Replays each fault through every source. A weaker source may say less, or say it later, but nothing false. */

/** What each source can tell: direct, through the API server, from Prometheus and from saved logs. See `findingsOf`. */
const matrix: Record<string, readonly string[]> = {
  'blind-quorum': [
    'member 10 s, quorum 15 s, unplanned',
    'quorum 65 s, unplanned',
    'member 70 s, quorum 45 s, change',
    'quorum, unplanned',
  ],
  'crashed-follower': ['member 25 s', 'member 30 s', 'member 50 s', 'member'],
  'frozen-quorum': [
    'member 10 s, quorum 15 s, unplanned',
    'member 15 s, quorum 20 s, unplanned',
    'member 65 s, quorum 50 s, change',
    'member, quorum, unplanned',
  ],
  handover: ['planned', 'planned', 'planned', 'planned'],
  'isolated-leader': ['member 20 s, unplanned', 'member 25 s, unplanned', 'member 55 s, change', 'member, unplanned'],
  'replaced-member': ['member 21 s, unplanned', 'member 26 s, unplanned', 'member 56 s, change', 'member, unplanned'],
  'silent-leader': ['member 10 s, unplanned', 'member 15 s, unplanned', 'member 60 s, change', 'member, unplanned'],
  'silent-quorum': [
    'member 10 s, quorum 15 s, unplanned',
    'member 15 s, quorum 20 s, unplanned',
    'member 65 s, quorum 40 s, change',
    'quorum, unplanned',
  ],
  'slow-member': ['member 20 s', 'member 30 s', 'member 50 s', ''],
  'stopped-leader': ['member 25 s, planned', 'member 30 s, planned', 'member 80 s, change', 'member, planned'],
  'unreachable-metrics': ['', '', '', ''],
}

it('has a row for every recording', () => {
  expect(Object.keys(matrix).sort()).toEqual(recordedScenarios().sort())
})

describe.each(Object.entries(matrix))('%s', (scenario, row) => {
  it.each(sources)('is described truthfully by %s', async (source) => {
    const recording = loadSources(scenario)
    const [truth, timeline] = [truthOf(recording), await replaySource(recording, source)]
    expect.soft(falseStatements(truth, source, timeline)).toEqual([])
    expect(findingsOf(truth, source, timeline)).toBe(row[sources.indexOf(source)])
  })
})

describe('in a fleet, which stores every third scrape through the API server', () => {
  it.each(['crashed-follower', 'slow-member', 'handover'])('%s is found as early as otherwise', async (scenario) => {
    const recording = loadSources(scenario)
    const [truth, timeline] = [truthOf(recording), await replaySource(recording, 'apiserver', 3)]
    expect.soft(falseStatements(truth, 'apiserver', timeline)).toEqual([])
    expect(findingsOf(truth, 'apiserver', timeline)).toBe(matrix[scenario][sources.indexOf('apiserver')])
    const timesMs = timeline.at(-1).series[0].samples.map(({ atMs }) => atMs)
    const healthyMs = timesMs.filter((atMs) => atMs < recording.truth.faultFromMs)
    expect(Math.round((healthyMs.at(-1) - healthyMs.at(-2)) / 5_000)).toBe(3)
  })
})

it('finds every kind of false statement', async () => {
  const recording = loadSources('silent-leader')
  const truth = truthOf(recording)
  const said = (await replaySource(recording, 'direct')).at(-1) as Statements
  const down = said.states.find(({ state }) => state === 'down')
  const [[change], [incident]] = [said.leaderChanges, said.incidents]
  const healthy = { memberId: change.toMemberId, members: [change.toName] }
  const judged = (lie: Partial<Statements>, known = truth) =>
    falseStatements(known, 'direct', [{ ...said, ...lie }]).join('\n')
  const withCause = (lie: object) => ({ incidents: [{ ...incident, causes: [{ ...incident.causes[0], ...lie }] }] })
  const withSample = (metric: string, value: number) => ({
    series: [{ metric, samples: [{ atMs: truth.toMs, value }] }],
  })

  expect(judged({})).toBe('')
  expect(judged({ states: [{ ...down, ...healthy }] })).toMatch(/stored as down/)
  expect(judged({ states: [{ ...down, state: 'follower' }] })).toMatch(/stored as follower .* but was down/)
  expect(judged({ leaderChanges: [change, change] })).toMatch(/did not happen/)
  expect(judged({ leaderChanges: [{ ...change, transition: 'transfer' }] })).toMatch(/was not planned/)
  expect(judged({ leaderChanges: [{ ...change, leaderlessMs: 500 }] })).toMatch(/not for up to 500 ms/)
  expect(judged({ elections: [{ ...said.elections[0], causes: [{ kind: 'planned-move' }] }] })).toMatch(
    /cause planned-move/,
  )
  expect(judged(withSample('etcdscope_has_quorum', 0))).toMatch(/has_quorum is 0/)
  expect(judged(withSample('etcdscope_members', 4))).toMatch(/members is 4/)
  expect(judged(withCause({ kind: 'quorum-lost' }))).toMatch(/quorum was not lost/)
  expect(judged(withCause({ summary: 'A quorum needs 3 of 4 voting members.' }))).toMatch(/does not need 3 of 4/)
  expect(judged(withCause({ kind: 'slow-disk' }))).toMatch(/Wrong \w+ cause slow-disk/)
  expect(judged(withCause(healthy))).toMatch(/Wrong \w+ cause member-/)
  expect(judged({}, { ...truth, faults: [] })).toMatch(/harmless scenario notifies/)
})
