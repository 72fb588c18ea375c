import { groupBy } from '@/lib/core/groupBy'
import {
  falseAllClears,
  falseForecasts,
  falseStates,
  falseSteps,
  outdatedTitles,
  unsafeSteps,
  wrongTimes,
} from './claims'
import { earlyResolutions, earlyStandDowns, unannouncedEnds, unreportedFaults, wrongClosures } from './ends'
import { acceptedBy, chatMessages, owedEnds } from './messages'
import type { Run } from './runOutages'
import type { Fault, Schedule } from './schedule'
import {
  deadline,
  detection,
  endedWithin,
  type Message,
  messagesOf,
  namedWithin,
  notice,
  retryDelay,
  sight,
} from './statements'
import { subjectOf, truthOf } from './truth'

/**
 * Compares the received messages with the injected faults. It uses no code of the product, and none of its data.
 * `outageOracle.test.ts` has a transcript that breaks each requirement.
 */

export const requirements = {
  earlyStandDowns,
  earlyResolutions,
  unannouncedEnds,
  wrongClosures,
  unreportedFaults,
  falseAllClears,
  falseStates,
  outdatedTitles,
  falseSteps,
  unsafeSteps,
  wrongTimes,
  falseForecasts,
  unnamedFaults,
  unpagedFailures,
  unsentEnds,
  unsentQuorums,
  extraPages,
  hastyUpdates,
  wrongReceiverStates,
  differingChats,
  loggedFailures: ({ failures }: Run) => failures,
}

export const violationsOf = (run: Run): string[] =>
  Object.entries(requirements).flatMap(([name, check]) => check(run).map((text) => `${name}: ${text}`))

/** Returns by when a fault must be named, or null if it ends sooner or cannot be seen. */
function dueOf(truth: Schedule, fault: Fault): number | null {
  const { isEverBroken, conditionAt } = truthOf(truth)
  const due = deadline(truth, fault.from, namedWithin(truth, fault))
  // Without a quorum, no member has a leader, so nothing shows which of them is cut off.
  const isHidden = fault.kind === 'partition' && isEverBroken('quorum', { from: fault.from, to: due })
  // Members that all fall silent together look like a fault of etcdscope's own network.
  const isBlind = truth.members.every((member) => conditionAt(member, fault.from + 10) === 'frozen')
  return isHidden || isBlind || fault.to < due ? null : due
}

function unnamedFaults({ truth, requests }: Run): string[] {
  const messages = messagesOf(requests)
  return truth.faults.flatMap((fault) => {
    const due = dueOf(truth, fault)
    const isNamed = due === null || messages.some((one) => one.at <= due && one.named.includes(subjectOf(fault)))
    return isNamed ? [] : `${subjectOf(fault)} is not named by ${due}`
  })
}

/** A member that fails for the first time pages, whatever is open. */
function unpagedFailures(run: Run): string[] {
  const { truth } = run
  const pages = pagerEvents(run).filter((event) => event.pages)
  return truth.faults.flatMap((fault) => {
    const due = dueOf(truth, fault)
    const isFirst = !truth.faults.some(
      (one) => one.member === fault.member && one.from < fault.from && one.kind !== 'stop',
    )
    const isOwed = due !== null && isFirst && truthOf(truth).conditionAt(fault.member, due) !== 'removed'
    const isPaged = pages.some(({ at }) => fault.from <= at && at <= due)
    return isOwed && !isPaged ? `${subjectOf(fault)} does not page by ${due}` : []
  })
}

function unsentEnds({ truth, requests }: Run): string[] {
  const messages = messagesOf(requests)
  const { isBrokenThroughout, isEverBroken, votersAt } = truthOf(truth)
  return truth.faults.flatMap((fault) => {
    const subject = subjectOf(fault)
    // The end of a removed member has its own requirement, and a member that fails again has not come to an end.
    const isOpenEnded = (one) => subjectOf(one) === subject && (one.isRemoved || (one !== fault && one.to > fault.to))
    if (truth.faults.some(isOpenEnded)) return []
    const reportsIt = (one: Message) =>
      one.reported.includes(subject) && isBrokenThroughout(subject, { from: one.at, to: fault.to - 1 })
    if (!messages.some((one) => one.at < fault.to && reportsIt(one))) return []
    // A member that returns to a cluster without a quorum does not work yet.
    let end = fault.to
    while (isEverBroken('quorum', { from: end, to: end + detection })) end++
    const due = deadline(truth, end, endedWithin)
    const tells = (one: Message) =>
      one.ended.includes(subject) || (fault.member && one.healthyCounts.includes(votersAt(one.at)))
    const isSent = messages.some((one) => one.at >= fault.to && one.at <= due && tells(one))
    return isSent ? [] : `the end of ${subject} is not sent by ${due}`
  })
}

/** The page about a lost quorum advises a recovery that can lose data, so its end does not wait for other faults. */
function unsentQuorums({ truth, requests }: Run): string[] {
  const messages = messagesOf(requests)
  const { isEverBroken } = truthOf(truth)
  return [...new Set(truth.faults.map(({ to }) => to))].flatMap((end) => {
    const due = deadline(truth, end, detection + 45)
    const isLoss = (at: number) => isEverBroken('quorum', { from: at, to: at })
    if (!isLoss(end - 1) || isEverBroken('quorum', { from: end, to: due })) return []
    if (
      !messages.some(
        ({ at, reported }) => at < end + sight && isLoss(Math.min(at, end - 1)) && reported.includes('quorum'),
      )
    )
      return []
    const isSent = messages.some((one) => one.at >= end && one.at <= due && one.ended.includes('quorum'))
    return isSent ? [] : `the return of the quorum is not sent by ${due}`
  })
}

/** Follows the incidents of the pager. */
function pagerEvents({ requests }: Run) {
  const open = new Set<string>()
  return acceptedBy('pager', requests).map(({ at, event_action: action, dedup_key: key, payload }) => {
    const pages = action === 'trigger' && !open.has(key)
    if (action === 'resolve') open.delete(key)
    if (pages) open.add(key)
    return { at, pages, payload }
  })
}

function extraPages(run: Run): string[] {
  const pages = pagerEvents(run).filter((event) => event.pages)
  const failsAnew = (at: number, index: number) =>
    run.truth.faults.some(({ member, from }) => member && from < at && from > pages[index - 1]?.at - notice)
  const isMilder = ({ at, payload }, index: number) =>
    payload.severity === 'warning' &&
    !failsAnew(at, index) &&
    pages.slice(0, index).some((one) => one.payload.group === payload.group && one.payload.severity === 'critical')
  const { faults } = run.truth
  const failures = faults.filter(({ kind }) => kind !== 'stop' && kind !== 'removal')
  const isQuiet = faults.every(({ kind }) => kind === 'stop')
  const pagesAt = (severity: string) => pages.filter(({ payload }) => payload.severity === severity).length
  // A cluster that is left with two members for five minutes has a warning of its own.
  const { conditionAt, isEverBroken } = truthOf(run.truth)
  // A member that returns without a leader has a critical alert of its own.
  const returnsCutOff = (one) =>
    one.kind === 'partition' && failures.some((other) => other.member === one.member && other.to < one.to)
  const criticals = failures.filter(
    (one) => one.kind === 'quota' || returnsCutOff(one) || isEverBroken('quorum', { from: one.from, to: one.from }),
  )
  // A member that is cut off during the repair of the quota keeps its full database, which needs a repair of its own.
  const keepsFullDatabase = faults.some(
    ({ kind, to }) => kind === 'quota' && run.truth.members.some((member) => conditionAt(member, to) === 'partitioned'),
  )
  const limitAt = (severity: string) =>
    severity === 'critical'
      ? criticals.length + Number(keepsFullDatabase)
      : failures.length + Number(faults.some((one) => one.isRemoved))
  return [
    ...(isQuiet && run.requests.length > 0 ? ['a cluster without a failure notifies'] : []),
    ...['critical', 'warning']
      .filter((severity) => pagesAt(severity) > limitAt(severity))
      .map((severity) => `${failures.length} faults page ${pagesAt(severity)} times as ${severity}`),
    ...pages.filter(isMilder).map(({ at }) => `${at}: a partial repair pages`),
  ]
}

/** Two updates about one incident are never seconds apart, unless they have waited for the receiver. */
function hastyUpdates({ truth, requests }: Run): string[] {
  const updates = acceptedBy('webhook', requests).filter(({ reason }) => reason === 'updated' || reason === 'changed')
  const hasWaited = (at: number) => truth.receiverOutages.some(({ from, to }) => from <= at && at < to + retryDelay)
  return updates
    .filter(({ at, groupKey }, index) =>
      updates.slice(0, index).some((earlier) => earlier.groupKey === groupKey && at - earlier.at < 15),
    )
    .flatMap(({ at }) => (hasWaited(at) ? [] : `${at}: a second update follows within seconds`))
}

function wrongReceiverStates(run: Run): string[] {
  const { requests } = run
  const found = owedEnds(requests).map(({ receiver, labels }) => `${labels.alertname} stays open at the ${receiver}`)
  const firing = new Map<string, string>()
  for (const { at, status, groupKey, alerts } of acceptedBy('webhook', requests)) {
    for (const alert of alerts) {
      if (alert.status === 'firing') firing.set(alert.id, groupKey)
      else firing.delete(alert.id)
    }
    if (status === 'resolved' && [...firing.values()].includes(groupKey))
      found.push(`${at}: a webhook resolves a group that still fires`)
  }
  const attempts = groupBy(
    requests.filter(({ channel }) => channel === 'webhook'),
    ({ key }) => key,
  )
  if ([...attempts.values()].some((same) => same.some(({ body }) => body !== same[0].body)))
    found.push('a retry of the webhook has another body')
  return found
}

/** The other requirements read the webhook's fields. They hold for a chat if it gets the same titles at the same times. */
function differingChats({ truth, requests }: Run): string[] {
  const isRetried = (at: number) => truth.receiverOutages.some(({ from, to }) => from <= at && at < to + retryDelay)
  const subjectIn = ({ title }) => title.replace(/^\[(FIRING:\d+|critical|warning)\]/, '').slice(0, 60)
  // A program's resolution waits for the page of a successor, which is checked every five seconds.
  const isAmong = (one, others) =>
    others.some((other) => Math.abs(other.at - one.at) < 7 && subjectIn(other) === subjectIn(one))
  const [chat, hook] = [chatMessages(requests), messagesOf(requests)]
  // A program gets an end later while its successor is still to be sent, which divides the message.
  const isSplit = ({ reason, alerts }: Message) =>
    reason === 'changed' && alerts.every(({ status }) => status === 'resolved')
  // People who have read that it is over get no resolution.
  const isSpared = ({ at, groupKey, status }: Message) =>
    status === 'resolved' &&
    hook.some((one) => one.at < at && one.groupKey === groupKey && one.status === 'firing' && one.reported.length === 0)
  return [
    ...chat.filter((one) => !isAmong(one, hook)).map((one) => ({ ...one, of: 'chat' })),
    ...hook
      .filter((one) => !isAmong(one, chat) && !isSpared(one) && !isSplit(one))
      .map((one) => ({ ...one, of: 'webhook' })),
  ].flatMap(({ at, of, title }) => (isRetried(at) ? [] : `${at}: only the ${of} gets "${title}"`))
}
