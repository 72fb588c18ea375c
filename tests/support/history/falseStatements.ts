import type { Incident, IncidentCause, IncidentFact } from '../../../lib/contract'
import type { Evidence } from './faultEvidence'
import type { Truth } from './faultRecording'

/** Checks what incidents state against the injected fault and the raw recording. It reads none of their prose. */

/** Returns the titles of the confirmed causes, at any rank, that name something other than what was injected. */
export function falseConfirmations(found: readonly Incident[], ...truths: readonly Truth[]): string[] {
  const isInjected = ({ kind, members }: IncidentCause) =>
    truths.some(
      (truth) =>
        truth.kinds.includes(kind) &&
        (truth.members.length === 0 || members.every((one) => truth.members.includes(one))),
    )
  const isVague = ({ kind }: IncidentCause) => truths.some(({ vagueKinds }) => vagueKinds.includes(kind))
  return found.flatMap(({ causes }) => {
    // A true but vague cause misleads if it is confirmed ahead of the injected one. Of two faults, it can be the other.
    const mayLead = truths.length > 1 || !causes.some(isInjected)
    return causes
      .filter(
        (one, rank) => one.confidence === 'confirmed' && !isInjected(one) && !(isVague(one) && (rank > 0 || mayLead)),
      )
      .map(({ title }) => title)
  })
}

/** States and samples are placed on steps of five seconds. */
const slackMs = 5_000

/** A change that no stored line dates has the time of the sample that showed it. A start and a poll can take this long. */
export const sampledWithinMs = 15_000
export const isChange = (kind: string) =>
  /^(setting-changed|version-changed|member-(added|removed|promoted))$/.test(kind)

type Check = (fact: IncidentFact, evidence: Evidence) => boolean

const isNear = ({ kind, from, to }: IncidentFact, fromMs: number, toMs = fromMs) =>
  fromMs <= Date.parse(to) + slackMs && toMs >= Date.parse(from) - (isChange(kind) ? sampledWithinMs : slackMs)

/** etcd 3.4 logs text, and later versions log JSON. The recordings were made in UTC. */
function timeOfLine(line: string): number {
  const [, day, time] = /(\d{4}-\d\d-\d\d)[T ](\d\d:\d\d:[\d.]+)/.exec(line) ?? []
  return Date.parse(`${day}T${time}Z`)
}

const matchingTimes = new WeakMap<object, Map<string, number[]>>()

/** Returns the times of a member's raw lines that match. A line without a time, such as a panic's, has NaN. */
function timesOf({ rawLogs }: Evidence, member: string, pattern: RegExp): number[] {
  const known = matchingTimes.get(rawLogs) ?? new Map<string, number[]>()
  const key = `${member} ${pattern}`
  const times =
    known.get(key) ??
    (rawLogs[member] ?? '')
      .split('\n')
      .filter((line) => pattern.test(line))
      .map((line) => timeOfLine(line))
  matchingTimes.set(rawLogs, known.set(key, times))
  return times
}

const loggedBy = (fact: IncidentFact, evidence: Evidence, member: string, pattern: RegExp) =>
  timesOf(evidence, member, pattern).some((atMs) => Number.isNaN(atMs) || isNear(fact, atMs))

const logged =
  (pattern: RegExp): Check =>
  (fact, evidence) =>
    fact.members.length > 0 && fact.members.every((member) => loggedBy(fact, evidence, member, pattern))

const loggedByAny =
  (pattern: RegExp): Check =>
  (fact, evidence) =>
    Object.keys(evidence.rawLogs).some((member) => loggedBy(fact, evidence, member, pattern))

const polledAs =
  (state: string): Check =>
  (fact, { states }) =>
    fact.members.every((member) =>
      states.some((one) => one.name === member && one.state === state && isNear(fact, one.fromMs, one.toMs)),
    )

const injected =
  (...kinds: readonly string[]): Check =>
  (fact, { truth }) =>
    truth.kinds.some((kind) => kinds.includes(kind)) && Date.parse(fact.to) >= truth.faultFromMs - slackMs

const signalLine = /received (\w+ )?signal/
const started = logged(/"msg":"(Running: |starting an etcd server)|etcd Version: /)

/** The member list is polled, so it can show an addition long after the log does. */
const wasAdded: Check = (fact, evidence) =>
  loggedByAny(/added member/)({ ...fact, from: new Date(evidence.truth.fromMs).toISOString() }, evidence)

/** A kind without a row fails, so a new kind of fact has to say how it can be checked. */
const checks: Partial<Record<IncidentFact['kind'], Check>> = {
  'fatal-line': logged(/"level":"(fatal|panic)"| C \| |^panic: |^fatal error: |^flag provided but not defined/),
  signal: logged(signalLine),
  'error-line': logged(/"level":"(warn|error|fatal|panic)"| [WEC] \| |data-dir used by/),
  'slow-sync': logged(/slow fdatasync|sync duration of/),
  'slow-request': logged(/took too long|request stats/),
  'slow-compaction': logged(/finished scheduled compaction/),
  'late-heartbeat': logged(/failed to send out heartbeat on time/),
  'handshake-rejected': logged(/rejected connection/),
  'process-started': started,
  // Only users and roles change without a restart.
  'setting-changed': (fact, evidence) => started(fact, evidence) || evidence.truth.kinds.includes('auth-required'),
  'version-changed': started,
  'leader-transfer': logged(/MsgTimeoutNow/),
  'no-response': polledAs('down'),
  'no-leader': polledAs('no-leader'),
  'nospace-alarm': injected('quota-exceeded'),
  'corrupt-alarm': injected('corruption'),
  'data-differs': injected('corruption'),
  'keys-deleted': injected('lease-expiry', 'mass-deletion'),
  'revision-fell': (_, { epochs = [] }) => epochs.length > 1,
  'other-cluster-id': injected('restore', 'cluster-mismatch'),
  'certificate-expired': injected('certificate-expired', 'client-tls'),
  'member-unstarted': wasAdded,
  'member-added': wasAdded,
  'member-removed': loggedByAny(/removed member|force-new-cluster/),
  'member-promoted': loggedByAny(/"msg":"promote member"/),
}

/** The lines with which etcd logs the events that samples show later. */
const eventLines: Partial<Record<IncidentFact['kind'], RegExp>> = {
  'nospace-alarm': /alarm.*raised/,
  'member-removed': /removed member/,
  'member-promoted': /"msg":"promote member"/,
}

/** Whether a fact is dated before the first line of its event. Stored times have no fraction of a millisecond. */
function isEarly({ kind, from }: IncidentFact, evidence: Evidence): boolean {
  const pattern = eventLines[kind]
  const times = pattern ? Object.keys(evidence.rawLogs).flatMap((member) => timesOf(evidence, member, pattern)) : []
  return times.length > 0 && times.every((atMs) => Date.parse(from) < atMs - 1)
}

/** A scenario lists the kinds that answer it. What the driver did and saw on the way there is true too, but vague. */
export function wholeTruthOf(evidence: Evidence): Truth {
  const { truth, rawLogs } = evidence
  const hasStop = Object.keys(rawLogs).some((member) => timesOf(evidence, member, signalLine).length > 0)
  const failedAll = Object.values(truth.clients).every(({ requests, failed }) => 2 * failed > requests)
  const hadNoLeader = evidence.states.some(({ state, fromMs, toMs }) => state === 'no-leader' && toMs - fromMs > 10_000)
  const seen = [...(hasStop ? ['member-stopped'] : []), ...(failedAll && hadNoLeader ? ['quorum-lost'] : [])]
  return { ...truth, vagueKinds: [...truth.vagueKinds, ...seen] }
}

/** Returns the false facts, confirmations and claims of damage in the incidents as they were at a time. */
export function falseStatements(evidence: Evidence, found: readonly Incident[], nowMs = evidence.truth.toMs): string[] {
  const { truth, states } = evidence
  const views = found.flatMap((one) => (one.remainder ? [one, { ...one, ...one.remainder }] : [one]))
  const causes = views.flatMap((one) => one.causes)
  const facts = [...found.flatMap((one) => one.facts ?? []), ...causes.flatMap((one) => one.fact ?? [])]
  const isTrue = (fact: IncidentFact) => Date.parse(fact.to) <= nowMs + slackMs && checks[fact.kind]?.(fact, evidence)
  const isDamaged = (id: string) =>
    truth.kinds.some((kind) => kind === 'corruption' || kind === 'data-loss') &&
    (truth.members.length === 0 || states.some(({ memberId, name }) => memberId === id && truth.members.includes(name)))
  return [
    ...facts.filter((one) => !isTrue(one)).map(({ kind, text }) => `observed (${kind}) ${text}`),
    ...facts.filter((one) => isEarly(one, evidence)).map(({ from, text }) => `too early (${from}): ${text}`),
    ...falseConfirmations(views, wholeTruthOf(evidence)).map((title) => `confirmed ${title}`),
    ...causes
      .filter((one) => one.confidence === 'confirmed' && !one.fact)
      .map(({ title }) => `confirmed without a fact: ${title}`),
    ...causes
      .filter((one) => one.damagedMemberIds?.some((id) => !isDamaged(id)))
      .map(({ title }) => `damaged: ${title}`),
  ]
}
