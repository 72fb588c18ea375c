import { alertEvents, openAfter } from './messages'
import type { Run } from './runOutages'
import { deadline, type Message, messagesOf, namedWithin, subjectsOfFault, titleFaultsOf } from './statements'
import { overlaps, type Subject, secondsOf, subjectOf, truthOf } from './truth'

/** What each kind of receiver may be told about the end of an alert. */

const receivers = ['webhook', 'pager', 'alertmanager'] as const

/** Returns the subjects that were broken when a message named them, and that have stayed so until `at`. */
function stillBroken({ truth }: Run, messages: readonly Message[], at: number): Subject[] {
  const { isBrokenThroughout } = truthOf(truth)
  const named = messages
    .filter((one) => one.at < at)
    .flatMap((one) => one.reported.filter((subject) => isBrokenThroughout(subject, { from: one.at, to: at })))
  return [...new Set(named)].filter((subject) => subject !== 'tolerance')
}

/** A receiver keeps something open for whatever was named. So it does for a member that a paged loss of the quorum hid. */
export function earlyStandDowns(run: Run): string[] {
  const { truth, requests } = run
  const { isBrokenThroughout } = truthOf(truth)
  const messages = messagesOf(requests)
  const losses = messages.filter(
    (one) => one.reported.includes('quorum') && isBrokenThroughout('quorum', { from: one.at, to: one.at }),
  )
  const hidden = (at: number) =>
    truth.members.filter((member) =>
      losses.some((one) => one.at < at && isBrokenThroughout(member, { from: one.at, to: at })),
    )
  const ofReceivers = receivers.flatMap((receiver) => {
    const events = alertEvents(requests).filter((one) => one.receiver === receiver)
    // The requests of one moment arrive in any order, unless one replaces the key of another.
    const isEmptyAfter = (index: number) =>
      openAfter(receiver === 'pager' ? events.slice(0, index + 1) : events.filter(({ at }) => at <= events[index].at))
        .length === 0
    return events.flatMap(({ at, fires }, index) => {
      if (fires || !isEmptyAfter(index) || openAfter(events.slice(0, index)).length === 0) return []
      return [...stillBroken(run, messages, at), ...hidden(at)].map(
        (one) => `${at}: the ${receiver} stands down, but ${one} is broken`,
      )
    })
  })
  const groups = messages
  const ofGroups = groups
    .filter(({ status }) => status === 'resolved')
    .flatMap(({ at, groupKey }) => {
      const sent = groups.filter((one) => one.at < at)
      const isOpen = (key: string) => sent.findLast((one) => one.groupKey === key).status === 'firing'
      const own = sent.filter((one) => one.groupKey === groupKey && one.status === 'firing')
      // A message also mentions the fault of an earlier incident, which stays with that one.
      const earlier = sent.filter((one) => one.groupKey !== groupKey && one.at < own[0]?.at && isOpen(one.groupKey))
      return stillBroken(run, own, at)
        .filter((one) => !stillBroken(run, earlier, at).includes(one))
        .map((one) => `${at}: the webhook resolves a group that named ${one}`)
    })
  return [...new Set([...ofReceivers, ...ofGroups])]
}

/** The subject of each built-in rule must have worked at some time since its alert was received. */
export function earlyResolutions({ truth, requests }: Run): string[] {
  const { isBrokenThroughout } = truthOf(truth)
  const events = alertEvents(requests).filter(({ receiver }) => receiver !== 'pager')
  const isAboutQuota = ({ state }) => titleFaultsOf(state).flatMap(subjectsOfFault).includes('quota')
  const quotaIncidents = new Set(events.filter(isAboutQuota).map(({ labels }) => labels.incident))
  return events.flatMap(({ at, fires, key, labels, annotations }, index) => {
    const earlier = events.slice(0, index).filter((one) => one.key === key)
    const from = earlier[earlier.findLastIndex((one) => !one.fires) + 1]?.at
    // Of two alerts with the same labels in one request, the later one counts.
    if (fires || from === undefined || events.slice(index + 1).some((one) => one.key === key && one.at === at))
      return []
    const namedQuota = quotaIncidents.has(labels.incident)
    const subjects = {
      etcdIncident: labels.severity === 'critical' ? [namedQuota ? 'quota' : 'quorum'] : [],
      etcdInsufficientMembers: ['quorum'],
      etcdAlarm: ['quota'],
      etcdNoLeader: [labels.member],
      etcdMembersDown: truth.members,
      etcdQuorumAtRisk: annotations.end_reason === 'subject-gone' ? [] : ['tolerance'],
    }
    return (subjects[labels.alertname] ?? [])
      .filter((subject) => isBrokenThroughout(subject, { from, to: at }))
      .map((subject) => `${at}: ${labels.alertname} ends, but ${subject} is broken`)
  })
}

/** The end of an alert that was never announced says what had happened. Another wording fails this check. */
export function unannouncedEnds({ requests }: Run): string[] {
  const events = alertEvents(requests).filter(({ receiver }) => receiver === 'webhook')
  return events
    .filter((one) => !one.fires && one === events.find(({ key }) => key === one.key))
    .filter(({ annotations }) => !annotations.summary.includes('(already over)'))
    .map(({ at, labels }) => `${at}: ${labels.alertname} ends without having been announced`)
}

/** Only a removal closes an alert, and a receiver hears of it if it has heard of the member's failure. */
export function wrongClosures({ truth, requests }: Run): string[] {
  const { conditionAt, isBrokenThroughout } = truthOf(truth)
  const messages = messagesOf(requests)
  const closures = messages.flatMap(({ at, alerts, removed }) => [
    ...(alerts.some(({ annotations }) => annotations.end_reason) && removed.length === 0
      ? [`${at}: an alert is closed without a removal`]
      : []),
    ...removed
      .filter((member) => conditionAt(member, at) !== 'removed')
      .map((member) => `${at}: ${member} is called removed`),
  ])
  const untold = truth.faults
    .filter(({ isRemoved, member, to }) => {
      const wasNamed = (one) =>
        one.at < to && one.reported.includes(member) && isBrokenThroughout(member, { from: one.at, to: to - 1 })
      // The finding that no failure is tolerated any more is about the removed member.
      const tells = ({ at, removed, faults }: Message) =>
        removed.includes(member) ||
        (at > to && faults.some((one) => one.kind === 'other' && one.to === null && `${one.members}` === member))
      const isSilenced = truth.silences.some((one) => overlaps(one, { from: to, to: to + 90 }))
      return isRemoved && !isSilenced && messages.some(wasNamed) && !messages.some(tells)
    })
    .map(({ member }) => `the removal of ${member} is not sent`)
  return [...closures, ...untold]
}

/** Every receiver has something open while a fault lasts that has had the time to be reported. */
export function unreportedFaults({ truth, requests }: Run): string[] {
  const events = alertEvents(requests)
  return truth.faults.flatMap((fault) => {
    const due = deadline(truth, fault.from, namedWithin(truth, fault))
    if (due >= fault.to || truthOf(truth).conditionAt(fault.member, due) === 'removed') return []
    return receivers.flatMap((receiver) => {
      const own = events.filter((one) => one.receiver === receiver)
      const at = secondsOf({ from: due, to: fault.to - 1 }).find(
        (second) => openAfter(own.filter((one) => one.at <= second)).length === 0,
      )
      return at === undefined ? [] : `${at}: the ${receiver} has nothing open for ${subjectOf(fault)}`
    })
  })
}
