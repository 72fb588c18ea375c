import { builtInRules } from '@/lib/alerts/builtin'
import { endedAlert, openAlert } from '@/lib/alerts/engine/alertRows'
import { advanceRuleState } from '@/lib/alerts/evaluation/stateMachine'
import { notSent, sent } from '@/lib/alerts/notify/sendOutcome'
import { startNotifier } from '@/lib/alerts/notify/startNotifier'
import { effectiveRules } from '@/lib/alerts/rules/effectiveRules'
import { channelInput } from '@/lib/contract'
import { FakeClock } from '@/tests/support/fakes/fakeClock'
import { seededRandom } from '@/tests/support/generators/seededRandom'
import { memoryStore } from './memoryStore'
import { churn, type Scenario, type Span } from './scenarios'

/** Takes a scenario through the real state machine, planner and channel workers. The incidents are scripted. */

export const tick = 5
export const channels = [
  { name: 'all' },
  { name: 'terse', sendResolved: false },
  { name: 'pager', minSeverity: 'critical' },
].map((one) => ({
  ...channelInput.parse({ ...one, target: { kind: 'webhook', url: 'http://receiver.test/' } }),
  id: one.name,
  fault: null,
}))
// Without an epoch, a message has nothing to quote.
const cluster = { id: 1, name: 'prod', epochs: [] }
export const isWithin = (spans: Span[], at: number) => spans.some(({ from, to }) => from <= at && at < to)

function ruleRows({ edited, switched, hasOwnRules }: Scenario) {
  const builtIn = (name: string) => builtInRules.find((rule) => rule.name === name)
  const row = (source: string, document) => ({ id: `${source}-${document.name}`, source, document, updatedMs: 0 })
  const thresholds = ['warning', 'critical'].map((severity, value) => ({ severity, value, forMs: 0 }))
  const own = [
    { ...builtIn(churn), name: 'Own churn' },
    { ...builtIn('etcdMemberLagging'), name: 'Own lag', thresholds },
  ]
  return [
    ...edited.map((name) => row('builtin', { ...builtIn(name), labels: { team: 'storage' } })),
    ...switched.map((name) => row('builtin', builtIn(name))),
    ...(hasOwnRules ? own.map((rule) => row('database', rule)) : []),
  ]
}

const phasesAt = ({ phases }: Scenario, at: number) => [
  ...new Map(
    phases.filter(({ from }) => from <= at).map((one) => [one.incident, { ...one, end: one.to + (one.hold ?? 0) }]),
  ).values(),
]

function measure(scenario: Scenario, rule: string, at: number) {
  if (rule === 'etcdIncident')
    return phasesAt(scenario, at)
      .filter(({ to, end, severity }) => at < Math.max(end, to + (severity === 'critical' ? 30 : 60)))
      .map(({ incident, severity }) => ({ labels: { incident }, value: severity === 'critical' ? 2 : 1 }))
  if (rule === churn || rule === 'Own churn')
    return [{ labels: {}, value: scenario.elections.filter((one) => one.at <= at && one.at > at - 900).length }]
  return scenario.conditions
    .filter((one) => one.rule === rule && isWithin([one], at))
    .map(({ labels, value, problem }) => ({ labels, value, details: { problem } }))
}

function incidentsAt(scenario: Scenario, at: number, timeOf: (seconds: number) => string) {
  return phasesAt(scenario, at)
    .filter(({ to, end }) => at < Math.max(end, to + 120))
    .map(({ incident: id, kind, member, severity, to, end }) => ({
      id,
      severity,
      to: at > Math.max(end, to + 20) ? timeOf(to) : null,
      quietSince: at > end + 10 ? timeOf(to) : undefined,
      causes: [{ kind, members: [member], title: kind, nextStep: '' }],
      impact: { level: 'none', members: [] },
      leaderChanges: scenario.elections
        .filter((one) => one.incidents.includes(id) && one.at <= Math.min(to, at - scenario.analysisLag))
        .map((one) => ({ planned: false, at: timeOf(one.at) })),
    }))
}

export async function runDelivery(scenario: Scenario) {
  const clock = new FakeClock()
  const startMs = clock.nowMs()
  const msOf = (seconds: number) => startMs + seconds * 1_000
  const now = () => (clock.nowMs() - startMs) / 1_000
  const incidents = (ms: number) =>
    incidentsAt(scenario, (ms - startMs) / 1_000, (at) => new Date(msOf(at)).toISOString())
  const store = memoryStore()
  const rows = ruleRows(scenario)
  const messages = []
  const errors: string[] = []
  const options = {
    clock,
    writer: store.writer,
    reader: {
      ...store.reader,
      alertRules: async () => rows,
      cluster: async () => cluster,
      purgeCount: async () => 0,
      memberStates: async () => [],
      leaderChanges: async (_, fromMs: number, toMs: number) =>
        scenario.elections
          .map(({ at }) => ({ atMs: msOf(at), planned: false }))
          .filter(({ atMs }) => atMs >= fromMs && atMs <= toMs),
      silences: async () =>
        scenario.silences.map(({ from, to, name, value }) => ({
          startsMs: msOf(from),
          endsMs: msOf(to),
          matchers: [{ name, op: '=', value }],
        })),
    },
    readIncidents: async (_reader, _cluster, ms: number) => incidents(ms),
    // Notes what the text about a firing incident would state.
    contextAt: (ms: number) => async (alert) => {
      const incident = alert.firing && incidents(ms).find(({ id }) => id === alert.labels.incident)
      const stated = incident && { cause: incident.causes[0].kind, elections: `${incident.leaderChanges.length}` }
      return { ...alert, annotations: { ...alert.annotations, ...stated } }
    },
    async deliver({ name }, { notification }) {
      if (name === 'all' && isWithin(scenario.receiverDown, now())) return notSent('The receiver is down.')
      messages.push({ at: now(), channel: name, ...notification })
      return sent(200, 'ok')
    },
    loadChannels: async () => channels,
    ownership: () => ({}),
    random: seededRandom(1),
    newKey: () => crypto.randomUUID(),
    log: (line: string) => errors.push(line),
  }
  const used = ['etcdIncident', churn, 'Own churn', ...scenario.conditions.map(({ rule }) => rule)]
  const rules = effectiveRules(builtInRules, rows).filter(({ rule }) => used.includes(rule.name))
  const states = new Map()
  /** Each tick at which an alert fired and was not superseded. */
  const sightings = []
  let notifier = null
  for (let at = 0; at < scenario.length; at += tick) {
    const known = store.transitions.length
    for (const effective of rules) {
      const measured = measure(scenario, effective.rule.name, at)
      const { state, steps } = advanceRuleState(effective.rule, measured, states.get(effective) ?? null, msOf(at), {
        maxStepMs: 30_000,
      })
      states.set(effective, state)
      if (steps.length === 0) continue
      const rowOf = (alert) => ({
        ...openAlert({ cluster, effective, unit: '' }, alert, state.alerts, msOf(at)),
        acknowledged: null,
      })
      const ended = steps.filter(({ kind }) => kind === 'resolved' || kind === 'cancelled')
      for (const row of [...state.alerts.map(rowOf), ...ended.map(({ alert }) => endedAlert(rowOf(alert), msOf(at)))])
        store.alerts.set(row.id, row)
      store.transitions.push(...steps.map(({ kind, alert }) => ({ kind, id: rowOf(alert).id })))
    }
    for (const alert of store.alerts.values()) {
      if (alert.phase !== 'firing' || alert.supersededBy !== null) continue
      sightings.push({
        at,
        alert,
        cause: phasesAt(scenario, at).find((one) => one.incident === alert.labels.incident)?.kind,
      })
    }
    if (isWithin(scenario.notifierDown, at)) {
      await notifier?.stop()
      notifier = null
    } else notifier ??= startNotifier(options)
    if (store.transitions.length > known) notifier?.wake()
    await clock.advance(tick * 1_000)
  }
  await notifier?.stop()
  if (errors.length > 0) throw new Error(errors[0])
  return { messages, sightings }
}
export type Run = Awaited<ReturnType<typeof runDelivery>>
