// @module-tag exhaustive
// @module-tag replay

import { readFileSync } from 'node:fs'
import { afterAll, describe, expect, it } from 'vitest'
import type { Incident } from '@/lib/contract'
import { severityRank } from '@/lib/format/severity'
import { groupIncidents } from '@/lib/incidents/groupIncidents'
import { signals } from '@/lib/incidents/timeline/signals'
import {
  joined,
  membersOf,
  moved,
  noises,
  partOf,
  withNoise,
  withoutInfoUntilRestart,
  withoutKinds,
  withoutLines,
  withoutLogs,
  withoutMetrics,
} from '../../support/history/changeEvidence'
import { analysisOf, incidentsOf, replayLive } from '../../support/history/diagnoseEvidence'
import {
  falseConfirmations,
  falseStatements,
  isChange,
  sampledWithinMs,
  wholeTruthOf,
} from '../../support/history/falseStatements'
import { type Evidence, storeAllFaults } from '../../support/history/faultEvidence'
import { faultFixtures } from '../../support/history/faultRecording'
import { judge } from '../../support/history/scoreFaults'
import { isLongRun } from '../../support/longRun'

/** Each test changes every recording in a way whose effect is known, and lists the violations, one per line. */

const { all, close } = await storeAllFaults()
afterAll(close)

async function diagnosed(evidence: Evidence) {
  const analysis = await analysisOf(evidence)
  return { evidence, analysis, incidents: await incidentsOf(evidence, analysis) }
}
type Diagnosed = Awaited<ReturnType<typeof diagnosed>>

async function mapInTurn<T, R>(items: readonly T[], map: (item: T, at: number) => Promise<R>): Promise<R[]> {
  const results: R[] = []
  for (const [at, item] of items.entries()) results.push(await map(item, at))
  return results
}

function once<T>(compute: () => Promise<T>): () => Promise<T> {
  let result: Promise<T> | undefined
  return () => (result ??= compute())
}

const expectNone = (violations: readonly unknown[]) => expect([...new Set(violations.flat(3))].join('\n')).toBe('')
const about = ({ name }: Evidence, problems: readonly string[]) => problems.map((text) => `${name}: ${text}`)
const without = (all: Set<string>, known: Set<string>) => [...all].filter((one) => !known.has(one))
const isOutOfService = ({ states, truth }: Evidence, member: string) =>
  states.some(({ name, state, toMs }) => name === member && state === 'down' && toMs > truth.faultFromMs) ||
  !states.some(({ name, toMs }) => name === member && toMs >= truth.faultToMs)
const isFault = ({ truth }: Evidence) => truth.kinds.length > 0
const levelOf = (incidents: readonly Incident[]) =>
  Math.max(0, ...incidents.map(({ severity }) => severityRank[severity] - severityRank.info))
const pages = (incidents: readonly Incident[]) => levelOf(incidents) > 0

function firstCauseOf({ truth }: Evidence, incidents: readonly Incident[]): string {
  // New warnings and rejected clients get an incident of their own, which notifies nobody.
  const relevant = incidents.filter((one) => pages([one]) || !['unknown', 'client-tls'].includes(one.causes[0].kind))
  const { found, members } = judge(truth, relevant)
  return `${found} [${members.toSorted()}]`
}

const complete = await mapInTurn(all, diagnosed)
const faults = complete.filter(({ evidence }) => isFault(evidence))

describe('a recording that is cut off every five seconds', () => {
  const replays = once(() =>
    mapInTurn([...all, ...all.map(withoutLogs)], async (evidence) => ({
      evidence,
      moments: await replayLive(evidence),
    })),
  )

  it('gives no false statement', async () => {
    expectNone(
      (await replays()).map(({ evidence, moments }) =>
        moments.map(({ nowMs, incidents }) => about(evidence, falseStatements(evidence, incidents, nowMs))),
      ),
    )
  })

  it('pages nobody if it is harmless', async () => {
    const harmless = (await replays()).filter(({ evidence }) => !isFault(evidence))
    expect(harmless.length).toBeGreaterThanOrEqual(14)
    expectNone(
      harmless.filter(({ moments }) => moments.some((one) => pages(one.incidents))).map((one) => one.evidence.name),
    )
  })

  it('loses no right first cause and no page that an earlier release achieved', async () => {
    const achieved = JSON.parse(readFileSync(`${faultFixtures}/achieved.json`, 'utf8'))
    const byName = new Map((await replays()).map((one) => [one.evidence.name, one]))
    expectNone(
      Object.entries(achieved).map(([name, { isRight, severity = 'info', afterSeconds }]) => {
        const { evidence, moments } = byName.get(name)
        const { incidents } = moments.at(-1)
        const dueMs = evidence.truth.faultFromMs + (afterSeconds + 11) * 1_000
        const isInTime = moments.some((one) => one.nowMs <= dueMs && pages(one.incidents))
        return about(evidence, [
          ...(isRight && judge(evidence.truth, incidents).grade !== 'right' ? [firstCauseOf(evidence, incidents)] : []),
          ...(levelOf(incidents) < levelOf([{ severity }]) ? [`no longer ${severity}`] : []),
          ...(severity !== 'info' && !isInTime ? ['pages over ten seconds later'] : []),
        ])
      }),
    )
  })
})

describe('a harmless operation', () => {
  /** Cuts single operations out of the harmless recordings. Each ends at `toMs`, and is about `member`. */
  function operations() {
    const rolling = complete.filter(({ evidence }) => evidence.truth.scenario === 'rolling-restart')
    const restarts = rolling.flatMap(({ analysis }) =>
      analysis.operations
        .filter(({ kind }) => kind === 'restart')
        .sort((a, b) => a.toMs - b.toMs)
        .map(({ toMs, members: [member] }, at, sorted) => {
          const part = partOf(analysis, (sorted[at - 1]?.toMs ?? 0) + 2_000, toMs + 2_000)
          return {
            name: `a restart of ${part.leaderChanges.length > 0 ? 'the leader' : 'a follower'}`,
            part,
            toMs,
            member,
          }
        }),
    )
    const change = rolling.flatMap(({ analysis }) => analysis.leaderChanges).find(({ planned }) => planned)
    const { analysis: routine } = complete.find(({ evidence }) => evidence.name === 'routine-compaction-1')
    const { toMs } = routine.operations.find(({ kind }) => kind === 'compaction')
    const handover = { ...partOf(routine, 0, 0), leaderChanges: [change] }
    return [
      ...new Map(restarts.map((one) => [one.name, one])).values(),
      { name: 'a handover', part: handover, toMs: change.atMs, member: change.fromName },
      { name: 'a compaction', part: routine, toMs, member: 'm0' },
    ]
  }

  it('before or during a fault changes neither its first cause nor its severity', async () => {
    const harmless = operations()
    expect(harmless).toHaveLength(4)
    const violations = []
    for (const { evidence, analysis, incidents } of faults) {
      const before = `${firstCauseOf(evidence, incidents)} at level ${levelOf(incidents)}`
      for (const { name, part, toMs, member } of harmless) {
        for (const subject of membersOf(evidence).slice(0, 3)) {
          // A member that the fault takes out of service cannot also be restarted cleanly.
          for (const seconds of isOutOfService(evidence, subject) ? [-15] : [-15, 0, 15]) {
            // The removal of a leader is routine too. Only one member leads, so no other can hand over in that second.
            if (seconds === 0 && part.leaderChanges.length > 0 && evidence.truth.scenario === 'removed-member') continue
            const overlay = moved(part, evidence.truth.faultFromMs + seconds * 1_000 - toMs, [member, subject])
            const found = await incidentsOf(evidence, joined(analysis, overlay))
            const after = `${firstCauseOf(evidence, found)} at level ${levelOf(found)}`
            if (after !== before)
              violations.push(about(evidence, [`${name} (${subject}, ${seconds} s): ${before} became ${after}`]))
          }
        }
      }
    }
    expectNone(violations)
  })
})

it('two faults at once confirm nothing else, hide no observation and lower no severity', async () => {
  const factsIn = (incidents: readonly Incident[], sinceMs = 0) =>
    incidents
      .flatMap(({ facts }) => facts)
      .filter(({ to }) => Date.parse(to) >= sinceMs)
      .map(({ kind, members }) => `${kind} [${members}]`)
  const factsOfFault = (incidents: readonly Incident[], { faultFromMs }: Evidence['truth']) =>
    factsIn(
      incidents.filter((one) => pages([one])),
      faultFromMs,
    )
  const subjectsOf = ({ evidence, incidents }: Diagnosed) => judge(evidence.truth, incidents).members
  const truths = faults.map(({ evidence }) => wholeTruthOf(evidence))
  const violations = []
  for (const [at, a] of faults.entries()) {
    for (const [step, b] of faults.slice(at + 1).entries()) {
      const lateMs = [0, 10_000, -10_000][step % 3]
      const byMs = a.evidence.truth.faultFromMs + lateMs - b.evidence.truth.faultFromMs
      // One member cannot be both killed and removed, so the second fault moves to another member if there is one.
      const [taken, wanted] = [subjectsOf(a), subjectsOf(b)]
      const shared = wanted.find((one) => taken.includes(one))
      const free = membersOf(a.evidence).find((one) => !taken.includes(one) && !wanted.includes(one))
      const swapped = shared && free && ([shared, free] as const)
      const second = moved(
        { analysis: b.analysis, incidents: b.incidents, truth: truths[at + 1 + step] },
        byMs,
        swapped,
      )
      const found = await incidentsOf(a.evidence, joined(a.analysis, second.analysis))
      const alone = [...a.incidents, ...second.incidents].filter((one) => pages([one]))
      const stated = new Set(factsIn(found))
      const expected = new Set([
        ...factsOfFault(a.incidents, a.evidence.truth),
        ...factsOfFault(second.incidents, b.evidence.truth),
      ])
      const problems = [
        ...falseConfirmations(found, truths[at], second.truth).map((title) => `confirmed ${title}`),
        ...(found.some(({ omittedFacts }) => omittedFacts) ? [] : without(expected, stated)).map((one) => `hid ${one}`),
        ...(levelOf(found) < levelOf(alone) ? ['has a lower severity'] : []),
      ]
      violations.push(problems.map((text) => `${a.evidence.name} and ${b.evidence.name}: ${text}`))
    }
  }
  expectNone(violations)
})

it.each(Object.keys(noises))('the log lines of %s change no first cause, and page nobody', async (noise) => {
  expectNone(
    await mapInTurn(complete, ({ evidence, incidents }) =>
      mapInTurn(['fromMs', 'faultFromMs'], async (since) => {
        const noisy = await diagnosed(withNoise(evidence, noise, since))
        const [before, after] = [incidents, noisy.incidents].map((one) => firstCauseOf(evidence, one))
        return about(noisy.evidence, [
          ...(after === before ? [] : [`${before} became ${after}`]),
          ...falseStatements(noisy.evidence, noisy.incidents),
        ])
      }),
    ),
  )
})

describe('less evidence', () => {
  const metrics = [...new Set(Object.values(signals).map(({ metric }) => metric))]
  /** The short run takes two items, and others for the next recording. */
  const someOf = <T>(items: readonly T[], turn: number) =>
    items.filter((_, at) => isLongRun || (at - 2 * turn + 2 * all.length * items.length) % items.length < 2)

  function reductionsOf(evidence: Evidence, turn: number): Evidence[] {
    const kinds = [...new Set(evidence.lines.map(({ kind }) => kind))]
    return [
      withoutLogs(evidence),
      ...membersOf(evidence).map((name) =>
        withoutLines(evidence, `the log of ${name}`, ({ member }) => member === name),
      ),
      withoutInfoUntilRestart(evidence),
      withoutKinds(evidence, 'signal', 'stopped'),
      withoutKinds(evidence, 'fatal', 'panic'),
      withoutKinds(evidence, 'defrag-finished'),
      ...someOf(kinds, turn).map((kind) => withoutKinds(evidence, kind)),
      withoutMetrics(evidence, 'scrapes', (metric) => !metric.startsWith('etcdscope_')),
      ...someOf(metrics, turn).map((name) => withoutMetrics(evidence, name, (metric) => metric === name)),
    ].filter(({ lines, series }) => lines.length < evidence.lines.length || series.length < evidence.series.length)
  }

  const reduced = once(async () =>
    (
      await mapInTurn(complete, (full, turn) =>
        mapInTurn(reductionsOf(full.evidence, turn), async (less) => ({ full, less: await diagnosed(less) })),
      )
    ).flat(),
  )

  it('adds no observation, and lengthens none', async () => {
    // The incident's times select its facts, and may differ, so all facts of the complete evidence count.
    const isKnown = ({ analysis }: Diagnosed, { kind, members, from, to }) => {
      const same = analysis.facts.filter((one) => one.kind === kind && `${one.members}` === `${members}`)
      return (
        same.some((one) => one.fromMs <= Date.parse(from) + 5_000) &&
        same.some((one) => one.toMs >= Date.parse(to) - (isChange(kind) ? sampledWithinMs : 5_000))
      )
    }
    expectNone(
      (await reduced()).map(({ full, less }) =>
        about(
          less.evidence,
          less.incidents.flatMap(({ facts }) => facts.filter((one) => !isKnown(full, one)).map(({ text }) => text)),
        ),
      ),
    )
  })

  it('adds no confirmation and no damaged member', async () => {
    // Without its fatal line, a member that fails to start has exactly the evidence of one that was only stopped, or
    // only added. A true finding that the complete evidence explains by a deeper cause may therefore become the cause.
    function explainedIn({ analysis, incidents }: Diagnosed): string[] {
      const effects = groupIncidents(analysis)
        .flatMap((one) => one.effects)
        .filter(({ kind }) => kind === 'member-stopped' || kind === 'quorum-lost')
      const failedJoins = incidents
        .filter(({ causes }) => causes[0].kind === 'failed-start')
        .flatMap(({ facts }) => facts.filter(({ kind }) => kind === 'member-unstarted'))
        .map(({ members }) => ({ kind: 'membership-change', members }))
      return [...effects, ...failedJoins].flatMap(({ kind, members }) =>
        members.map((one) => `confirmed ${kind} on ${one}`),
      )
    }
    const claimsOf = ({ incidents }: Diagnosed) =>
      new Set(
        incidents
          .flatMap(({ causes }) => causes)
          .flatMap(({ confidence, kind, members, damagedMemberIds = [] }) => [
            ...(confidence === 'confirmed'
              ? // The alarm of any member rejects the writes of all, and a log need not say whose it is.
                [...members, ...(members.length === 0 || kind === 'quota-exceeded' ? ['all'] : [])].map(
                  (one) => `confirmed ${kind} on ${one}`,
                )
              : []),
            ...damagedMemberIds.map((id) => `${id} is damaged`),
          ]),
      )
    expectNone(
      (await reduced()).map(({ full, less }) =>
        about(less.evidence, without(claimsOf(less), new Set([...claimsOf(full), ...explainedIn(full)]))),
      ),
    )
  })

  it('gives no false statement', async () => {
    expectNone(
      (await reduced()).map(({ less }) => about(less.evidence, falseStatements(less.evidence, less.incidents))),
    )
  })

  it('still pages for a member that was killed, or whose stop looks the same', async () => {
    const looksKilled = ({ evidence: { truth, lines } }: Diagnosed) =>
      truth.kinds.includes('member-crash') ||
      // A leader that stops hands over first, which polls show without any log.
      (truth.kinds.includes('member-stopped') &&
        truth.role === 'follower' &&
        !lines.some(({ kind }) => kind === 'signal' || kind === 'stopped'))
    const outages = (await reduced()).map(({ less }) => less).filter(looksKilled)
    expect(new Set(outages.map(({ evidence }) => evidence.truth.kinds[0]))).toContain('member-stopped')
    expectNone(outages.filter(({ incidents }) => !pages(incidents)).map(({ evidence }) => evidence.name))
  })

  it('claims no crash unless a member logged one', async () => {
    const crash = /\bcrash(ed|es)?\b|without shutting down|was killed/i
    const hedge = /\b(or|if|may|whether|possibly|suspected|also fits)\b/i
    const claimsIn = ({ title, impact, facts = [], causes }: Incident) =>
      [title, impact.summary, ...facts.map(({ text }) => text), ...causes.map(({ summary }) => summary)]
        .flatMap((text) => text.split(/(?<=\.) /))
        .filter((sentence) => crash.test(sentence) && !hedge.test(sentence))
    const unlogged = [...complete, ...(await reduced()).map(({ less }) => less)].filter(
      ({ evidence }) =>
        !evidence.lines.some(({ level, kind }) => level === 'fatal' || kind === 'panic' || kind === 'fatal'),
    )
    expectNone(unlogged.map(({ evidence, incidents }) => about(evidence, incidents.flatMap(claimsIn))))
  })
})
