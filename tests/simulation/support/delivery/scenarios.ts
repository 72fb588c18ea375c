import { seededRandom } from '@/tests/support/generators/seededRandom'

/** Generates what happens to a cluster and to its notifier. All times are in seconds. */

export interface Span {
  from: number
  to: number
}

/** From `from` on, the incident has this cause and severity. Its trouble ends at `to`, and is expected back for `hold`. */
export interface Phase extends Span {
  incident: string
  member: string
  kind: string
  severity: 'warning' | 'critical'
  hold?: number
}

/** A period in which the condition of a rule holds. `incident` and `problem` name the fault behind it. */
export interface Condition extends Span {
  rule: string
  labels: Record<string, string>
  value: number
  incident?: string
  problem?: string
}

export function emptyScenario() {
  return {
    length: 2_400,
    /** How long after an election the incident lists it. */
    analysisLag: 0,
    phases: [] as Phase[],
    elections: [] as { at: number; incidents: string[] }[],
    conditions: [] as Condition[],
    hasOwnRules: false,
    edited: [] as string[],
    switched: [] as string[],
    silences: [] as (Span & { name: string; value: string })[],
    notifierDown: [] as Span[],
    receiverDown: [] as Span[],
  }
}
export type Scenario = ReturnType<typeof emptyScenario>

export const churn = 'etcdUnexplainedLeaderChurn'
const [atRisk, slowCommits] = ['etcdQuorumAtRisk', 'etcdHighCommitDurations']
const problemRules = ['ServiceLostEndpoints', 'RouteUnavailable', 'AutoscalerFailing']

/** As in the incident engine, the third crash in a row reopens the incident of the first as a restart loop. */
export function addCrashes(scenario: Scenario, member: string, crashes: (Span & { isLeader: boolean })[]): Scenario {
  let chain: Phase[] = []
  for (const { from, to, isLeader } of crashes) {
    const gap = from - (chain.at(-1)?.to ?? -Infinity)
    if (gap > 360) chain = []
    const isLoop = chain.length >= 2
    const incident = isLoop || gap <= 60 ? chain[0].incident : `${member}-${from}`
    const cause = isLoop
      ? { kind: 'restart-loop', hold: (from - chain[0].from) / chain.length }
      : { kind: 'member-crash' }
    chain.push({ from, to, incident, member, severity: 'warning', ...cause })
    scenario.phases.push(chain.at(-1))
    scenario.conditions.push({ from, to, rule: atRisk, labels: {}, value: 0, incident })
    if (isLeader) scenario.elections.push({ at: from, incidents: [incident, chain[0].incident] })
  }
  return scenario
}

function addSlowDisk(scenario: Scenario, member: string, { from, to }: Span) {
  const incident = `disk-${from}`
  scenario.phases.push({ from, to, incident, member, kind: 'slow-disk', severity: 'warning' })
  // The rule's window of five minutes keeps its condition true after the repair.
  scenario.conditions.push({ from, to: to + 300, rule: slowCommits, labels: { member }, value: 9, incident })
}

function addQuorumLoss(scenario: Scenario, { from, to }: Span, warningBefore: number, warningAfter: number) {
  const warning = { incident: `quorum-${from}`, member: 'm3', kind: 'member-down', severity: 'warning' as const }
  scenario.phases.push(
    { ...warning, from: from - warningBefore, to },
    { ...warning, from, to, kind: 'quorum-lost', severity: 'critical' },
    { ...warning, from: to + 30, to: to + warningAfter },
  )
}

function dice(seed: number) {
  const random = seededRandom(seed)
  const between = (min: number, max: number) => min + 5 * Math.floor((random() * (max - min + 5)) / 5)
  return {
    between,
    chance: (share: number) => random() < share,
    pick: <T>(items: T[]) => items[Math.floor(random() * items.length)],
    /** Returns up to `max` periods in order. */
    spans(max: number, maxGap: number, maxLength: number): Span[] {
      let to = between(0, 300)
      return Array.from({ length: Math.floor(random() * (max + 1)) }, () => {
        const from = to + between(20, maxGap)
        to = from + between(5, maxLength)
        return { from, to }
      })
    },
  }
}

export function mixedScenario(seed: number): Scenario {
  const { between, chance, pick, spans } = dice(seed)
  const scenario = { ...emptyScenario(), analysisLag: between(0, 20), hasOwnRules: chance(0.5) }
  for (const member of chance(0.3) ? ['m1', 'm2'] : ['m1']) {
    const crashes = spans(6, pick([150, 400]), pick([15, 15, 260])).map((one) => ({ ...one, isLeader: chance(0.8) }))
    addCrashes(scenario, member, crashes)
  }
  for (const span of spans(1, 400, 900)) addSlowDisk(scenario, 'm2', span)
  for (const span of spans(1, 900, 400)) addQuorumLoss(scenario, span, between(0, 20), pick([0, 100, 400]))
  // This incident ends and returns with any cause, which also uses up its corrections.
  for (const span of spans(6, 90, 120)) {
    const kind = pick(['unknown', 'peer-latency', 'cpu-starvation', 'link-cut', 'disk-full'])
    scenario.phases.push({
      ...span,
      incident: 'vague',
      member: 'm3',
      kind,
      severity: chance(0.15) ? 'critical' : 'warning',
    })
  }
  for (const name of ['a', 'b']) {
    for (const span of spans(3, 400, 300)) {
      const problem = `object/Service/shop/${pick(['web', 'cart'])}`
      scenario.conditions.push({ ...span, rule: pick(problemRules), labels: { name, problem }, value: 900, problem })
    }
    for (const span of spans(4, 300, 200))
      scenario.conditions.push({ ...span, rule: 'Own lag', labels: { member: name }, value: pick([1, 1, 2]) })
  }
  for (const rule of [churn, atRisk, slowCommits]) pick([scenario.edited, scenario.switched, [], []]).push(rule)
  scenario.silences = spans(2, 900, 300).map((span) => ({
    ...span,
    ...pick([
      { name: 'cluster', value: 'prod' },
      ...['etcdIncident', churn].map((value) => ({ name: 'alertname', value })),
    ]),
  }))
  return { ...scenario, notifierDown: spans(3, 600, 30), receiverDown: spans(2, 900, 200) }
}

/** One fault under the built-in rules, some of which were switched off and on again. */
export function singleFault(seed: number): Scenario {
  const { between, chance, pick, spans } = dice(seed)
  const switched = [atRisk, slowCommits, ...problemRules].filter(() => chance(0.5))
  const scenario = { ...emptyScenario(), length: 1_800, switched, notifierDown: spans(3, 400, 5) }
  const span = { from: 60, to: 60 + between(20, 900) }
  const symptom = (rule: string) => ({
    ...span,
    from: between(60, span.to - 15),
    rule,
    labels: {},
    value: 900,
    problem: 'change/1/42',
  })
  pick([
    () => addCrashes(scenario, 'm1', [{ ...span, isLeader: chance(0.5) }]),
    () => addSlowDisk(scenario, 'm2', span),
    () => addQuorumLoss(scenario, span, between(0, 10), 0),
    () => scenario.conditions.push(...problemRules.map(symptom)),
  ])()
  return scenario
}

/** A member crashes again and again for an hour. */
export function flapping(every: number, down: number, isLeader: boolean): Scenario {
  const starts = Array.from({ length: Math.floor(3_600 / every) }, (_, at) => 30 + at * every)
  return addCrashes(
    { ...emptyScenario(), length: 5_000 },
    'm1',
    starts.map((from) => ({ from, to: from + down, isLeader })),
  )
}
