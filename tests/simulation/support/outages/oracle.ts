import { groupBy } from '@/lib/core/groupBy'
import { acceptedBy, type ChatMessage, chatMessages } from './messages'
import { type Run, startMs } from './runOutages'
import type { Period, Schedule } from './schedule'
import { overlaps, type Subject, secondsOf, subjectOf, truthOf } from './truth'

/** Compares the received messages with the injected faults. It uses no code of the product, and none of its data. */

/** The manual's limits, in seconds. */
const detection = 60
const unmarkedDelay = 60
const namedWithin = detection + 75
const endedWithin = detection + 300 + 60

export const requirements = {
  falseAllClears,
  falseStates,
  unnamedFaults,
  unsentEnds,
  unsafeSteps,
  extraPages,
  hastyUpdates,
  falseForecasts,
  wrongReceiverStates,
}

export const violationsOf = (run: Run): string[] => Object.values(requirements).flatMap((check) => check(run))

/** The period in which a statement of this time can have been true. etcdscope sees nothing while it is stopped. */
function knownDuring({ restarts }: Schedule, period: Period): Period {
  const restart = restarts.find((one) => overlaps(one, { from: period.from - detection, to: period.to }))
  return { from: Math.min(period.from, restart?.from ?? Infinity) - detection, to: period.to }
}

/** A message is about its time of arrival, unless it says how old it is. */
function periodOf(truth: Schedule, { at, text }: ChatMessage): Period {
  const [, minutes] = /^Delayed: .*?(\d+) min/m.exec(text) ?? []
  if (minutes !== undefined) return knownDuring(truth, { from: at - 60 * (+minutes + 1), to: at - 60 * (+minutes - 1) })
  const mayBeDelayed = truth.receiverOutages.some((one) => overlaps(one, { from: at - unmarkedDelay, to: at }))
  return knownDuring(truth, { from: at - (mayBeDelayed ? unmarkedDelay : 0), to: at })
}

const sentencesOf = (text: string) => text.split(/\n|(?<=[.;]) /)

function subjectsIn(sentence: string): Subject[] {
  if (/quota exceeded|NOSPACE|Writes work/.test(sentence)) return ['quota']
  if (/quorum (lost|is)/i.test(sentence)) return ['quorum']
  if (/cannot tolerate/.test(sentence)) return ['tolerance']
  return sentence.match(/\bm\d\b/g) ?? []
}

const saysOver = (sentence: string) =>
  /^\[RESOLVED\]|^Resolved: |already over|is back|works? again|leader again|is cleared/.test(sentence)
const saysBroken = (sentence: string) =>
  !saysOver(sentence) &&
  !/^\[CLOSED\]|^Closed: |This (adds to|corrects)/.test(sentence) &&
  /down|crash|no leader|not respond|without a leader|cannot elect|quota exceeded|NOSPACE/.test(sentence)

const endedIn = ({ text }: ChatMessage) => sentencesOf(text).filter(saysOver).flatMap(subjectsIn)
const namedIn = ({ text }: ChatMessage) => sentencesOf(text).filter(saysBroken).flatMap(subjectsIn)

function falseAllClears({ truth, requests }: Run): string[] {
  const { isBrokenThroughout } = truthOf(truth)
  return chatMessages(requests).flatMap((message) => {
    const isBroken = (subject: Subject) => isBrokenThroughout(subject, periodOf(truth, message))
    const isGreen = message.title.startsWith('[RESOLVED]')
    const omitted = truth.faults.map(subjectOf).filter((one) => isGreen && !namedIn(message).includes(one))
    // A delayed message lists what still fires when it arrives.
    const isDelayed = /^Delayed: /m.test(message.text)
    const arrival = knownDuring(truth, { from: message.at, to: message.at })
    const isOmitted = (subject: Subject) => (isDelayed ? isBrokenThroughout(subject, arrival) : isBroken(subject))
    // One line has room for three faults, and the lost quorum can be a fourth.
    const isCounted = /^Still firing: .* more/m.test(message.text)
    return [
      ...endedIn(message)
        .filter(isBroken)
        .map((subject) => `${message.at}: ${subject} is called resolved`),
      ...omitted
        .filter((subject) => isOmitted(subject) && !isCounted)
        .map((subject) => `${message.at}: a resolution omits ${subject}`),
    ]
  })
}

function falseStates({ truth, requests }: Run): string[] {
  const { healthyAt, isEverBroken } = truthOf(truth)
  return chatMessages(requests).flatMap((message) => {
    const { at, text } = message
    const counts = [...text.matchAll(/(?:Now|At (\d\d):(\d\d)): (\d) of \d members healthy/g)]
    const wrong = counts.flatMap(([statement, hour, minute, count]) => {
      const from = (new Date(startMs).setUTCHours(+hour, +minute) - startMs) / 1_000
      const period = hour ? knownDuring(truth, { from, to: from + 60 }) : periodOf(truth, message)
      return secondsOf(period).some((second) => healthyAt(second) >= +count) ? [] : `${at}: "${statement}" is false`
    })
    const claims = sentencesOf(text.replace(/^Delayed: .*/m, '')).flatMap((sentence) => {
      if (/^The cluster rejects writes|alarm (still )?rejects writes/.test(sentence)) return ['quota']
      return /\bis (still )?down/.test(sentence) ? subjectsIn(sentence) : []
    })
    const outdated = claims.filter((subject) => !isEverBroken(subject, periodOf(truth, message)))
    return [...wrong, ...outdated.map((subject) => `${at}: ${subject} is called broken after its repair`)]
  })
}

/** Returns the end of the first period of this length in which nothing prevents a message. */
function deadline(truth: Schedule, from: number, length: number): number {
  const obstacles = [...truth.silences, ...truth.receiverOutages, ...truth.restarts]
  const next = obstacles.find((one) => one.to > from && one.from <= from + length)
  return next === undefined ? from + length : deadline(truth, next.to, length)
}

function unnamedFaults({ truth, requests }: Run): string[] {
  const messages = chatMessages(requests)
  return truth.faults.flatMap((fault) => {
    const due = deadline(truth, fault.from, namedWithin)
    const isNamed = messages.some((one) => one.at <= due && namedIn(one).includes(subjectOf(fault)))
    // Without a quorum, no member has a leader, so nothing shows which of them is cut off.
    const isHidden = fault.kind === 'partition' && truthOf(truth).isEverBroken('quorum', { from: fault.from, to: due })
    return isNamed || isHidden || fault.to < due ? [] : `${subjectOf(fault)} is not named by ${due}`
  })
}

function unsentEnds({ truth, requests }: Run): string[] {
  const messages = chatMessages(requests)
  const allHealthy = `${truth.members.length} of ${truth.members.length} members healthy`
  const { isEverBroken } = truthOf(truth)
  return truth.faults.flatMap((fault) => {
    const subject = subjectOf(fault)
    if (!messages.some((one) => one.at < fault.to && namedIn(one).includes(subject))) return []
    // A member that returns to a cluster without a quorum does not work yet.
    let end = fault.to
    while (isEverBroken('quorum', { from: end, to: end + detection })) end++
    const due = deadline(truth, end, endedWithin)
    const tells = (one: ChatMessage) =>
      endedIn(one).includes(subject) || (fault.member && one.text.includes(allHealthy))
    const isSent = messages.some((one) => one.at >= fault.to && one.at <= due && tells(one))
    return isSent ? [] : `the end of ${subject} is not sent by ${due}`
  })
}

/** A member serves nothing while it is defragmented, so a failed member has to be restored first. */
function unsafeSteps({ truth, requests }: Run): string[] {
  return chatMessages(requests).flatMap((message) => {
    const [, step = ''] = /^Next: (.*)/m.exec(message.text) ?? []
    const pausesFirst = /defrag|restart it/.test(step) && !/^(First restore|Restore .*? first)/.test(step)
    const isUnsafe = pausesFirst && truthOf(truth).isBrokenThroughout('tolerance', periodOf(truth, message))
    return isUnsafe ? `${message.at}: the step takes the quorum away` : []
  })
}

/** Follows the incidents of the pager. Each event has those that are open after it. */
function pagerEvents({ requests }: Run) {
  const open = new Set<string>()
  return acceptedBy('pager', requests).map(({ at, event_action: action, dedup_key: key, payload }) => {
    const pages = action === 'trigger' && !open.has(key)
    const closes = action === 'resolve' && open.delete(key)
    if (pages) open.add(key)
    return { at, pages, closes, payload, open: [...open] }
  })
}

function extraPages(run: Run): string[] {
  const pages = pagerEvents(run).filter((event) => event.pages)
  const isMilder = ({ payload }, index: number) =>
    payload.severity === 'warning' &&
    pages.slice(0, index).some((one) => one.payload.group === payload.group && one.payload.severity === 'critical')
  const limit = run.truth.faults.length > 1 ? Infinity : 1
  return [
    ...(pages.length > limit ? [`one fault pages ${pages.length} times`] : []),
    ...pages.filter(isMilder).map(({ at }) => `${at}: a partial repair pages`),
  ]
}

/** Two updates about one incident are never seconds apart, unless they have waited for the receiver. */
function hastyUpdates({ truth, requests }: Run): string[] {
  const updates = acceptedBy('webhook', requests).filter(({ title }) => title.startsWith('[UPDATE]'))
  const hasWaited = (at: number) => truth.receiverOutages.some(({ from, to }) => from <= at && at < to + unmarkedDelay)
  return updates
    .filter(({ at, groupKey }, index) =>
      updates.slice(0, index).some((earlier) => earlier.groupKey === groupKey && at - earlier.at < 15),
    )
    .flatMap(({ at }) => (hasWaited(at) ? [] : `${at}: a second update follows within seconds`))
}

/** The database grows only when the quota is filled. A member that is away keeps its large file until it returns. */
function falseForecasts({ truth, requests }: Run): string[] {
  const repaired = Math.max(...truth.faults.map(({ to }) => to))
  return chatMessages(requests)
    .filter(({ title }) => !saysOver(title) && /growing toward its quota/.test(title))
    .flatMap((message) => (periodOf(truth, message).to > repaired ? `${message.at}: a repaired database grows` : []))
}

function wrongReceiverStates(run: Run): string[] {
  const { truth, requests } = run
  const found: string[] = []
  const events = pagerEvents(run)
  if (events.at(-1)?.open.length) found.push('an incident of the pager stays open')
  for (const { at } of events.filter(({ closes, open }) => closes && open.length === 0)) {
    // The page about a remaining fault can itself be held back.
    const period = { from: at - namedWithin, to: at }
    const isPrompt = deadline(truth, period.from, namedWithin) <= at + 0.001
    const lasting = truth.faults.map(subjectOf).filter((one) => truthOf(truth).isBrokenThroughout(one, period))
    if (isPrompt && lasting.length > 0) found.push(`${at}: the pager has no open incident for ${lasting}`)
  }
  const firing = new Map<string, string>()
  for (const { at, status, groupKey, alerts } of acceptedBy('webhook', requests)) {
    for (const alert of alerts) {
      if (alert.status === 'firing') firing.set(alert.id, groupKey)
      else firing.delete(alert.id)
    }
    if (status === 'resolved' && [...firing.values()].includes(groupKey))
      found.push(`${at}: a webhook resolves a group that still fires`)
  }
  if (firing.size > 0) found.push('an alert of the webhook stays open')
  const attempts = groupBy(
    requests.filter(({ channel }) => channel === 'webhook'),
    ({ key }) => key,
  )
  if ([...attempts.values()].some((same) => same.some(({ body }) => body !== same[0].body)))
    found.push('a retry of the webhook has another body')
  return found
}
