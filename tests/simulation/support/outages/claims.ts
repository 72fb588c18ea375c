import type { Run } from './runOutages'
import type { Period } from './schedule'
import { lasts, messagesOf, notice, periodOf, subjectsOfFault, titleFaultsOf, wasSeenToEnd } from './statements'
import { overlaps, type Subject, secondsOf, subjectOf, truthOf } from './truth'

/** Each statement and each step of a message must be true when the message is sent. */

/** A detector's own finding, such as a restart loop, claims no present state of a member. */
const isState = ({ kind }) => kind !== 'other'

/** Without a quorum no member has a leader, and one that starts then does not respond until the quorum is back. */
function looksBroken({ truth }: Run, subject: Subject, period: Period, kind = 'down'): boolean {
  const { isBroken, isEverBroken } = truthOf(truth)
  if (kind === 'no-leader' && isEverBroken('quorum', period)) return true
  let { from } = period
  while (subject !== 'quota' && isBroken('quorum', from)) from--
  return isEverBroken(subject, { from, to: period.to })
}

export function falseAllClears(run: Run): string[] {
  const { truth, requests } = run
  const { isBrokenThroughout } = truthOf(truth)
  return messagesOf(requests).flatMap((message) => {
    const { at, status, alerts, named, ended } = message
    // A failure is named as a fault once it has lasted for some time. Until then only the count of members shows it.
    const period = periodOf(truth, { at: at - notice })
    const isOmitted = (subject: Subject) =>
      !named.includes(subject) && isBrokenThroughout(subject, { from: period.from, to: at })
    const isGreen = status === 'resolved' && !alerts[0].annotations.end_reason
    return [
      // The end of an earlier failure can arrive during the next one, which the message then has to name.
      // The tolerance can be lost again without a fault. `earlyResolutions` checks its alert.
      ...ended.filter((one) => one !== 'tolerance' && isOmitted(one)).map((one) => `${at}: ${one} is called resolved`),
      ...truth.faults
        .map(subjectOf)
        .filter((one) => isGreen && isOmitted(one))
        .map((one) => `${at}: a resolution omits ${one}`),
    ]
  })
}

export function falseStates(run: Run): string[] {
  const { truth, requests } = run
  const { healthyAt } = truthOf(truth)
  return messagesOf(requests).flatMap((message) => {
    const { at, faults, otherFaults, healthyCounts } = message
    const period = periodOf(truth, message)
    const counts = secondsOf(period).map(healthyAt)
    const claimed = [...faults, ...otherFaults].filter((one) => isState(one) && lasts(one))
    return [
      ...healthyCounts
        .filter((count) => count > Math.max(...counts) || count < Math.min(...counts))
        .map((count) => `${at}: ${count} members are called healthy`),
      ...claimed
        .filter((one) => !looksBroken(run, subjectsOfFault(one)[0], period, one.kind))
        .map(({ id }) => `${at}: ${id} is said to last`),
    ]
  })
}

/** While a fault lasts, the title is not only about what has ended. */
export function outdatedTitles({ requests }: Run): string[] {
  return messagesOf(requests).flatMap(({ at, alerts }) =>
    alerts
      .filter(({ status, state }) => status === 'firing' && state?.faults?.some((one) => isState(one) && lasts(one)))
      .map(({ state }) => titleFaultsOf(state))
      .filter((titled) => titled.length > 0 && titled.every((one) => isState(one) && !lasts(one)))
      .map(() => `${at}: the title names nothing that lasts`),
  )
}

export function falseSteps(run: Run): string[] {
  const { truth, requests } = run
  const { isEverBroken } = truthOf(truth)
  return messagesOf(requests).flatMap((message) => {
    const period = periodOf(truth, message)
    return message.alerts.flatMap(({ state: { step, faults = [] } = {}, recoveryURL }) => {
      const own = faults.filter(({ id }) => step?.faults.includes(id))
      const states = own.filter(isState)
      const kind = states[0]?.kind
      const members = kind === undefined || kind === 'nospace' ? [] : step.members
      const subjects = new Set([...states.flatMap(subjectsOfFault), ...members])
      const wrong = [...subjects].filter((subject) => !looksBroken(run, subject, period, kind))
      return [
        ...(own.length < (step?.faults.length ?? 0)
          ? [`${message.at}: the step is for a fault that is not named`]
          : []),
        ...wrong.map((subject) => `${message.at}: the step is for ${subject}, which works`),
        ...(recoveryURL && !isEverBroken('quorum', period) ? [`${message.at}: a recovery is advised`] : []),
      ]
    })
  })
}

/** A member serves nothing while it is defragmented, so a failed member has to be restored first. */
export function unsafeSteps({ truth, requests }: Run): string[] {
  return messagesOf(requests).flatMap((message) => {
    const pausesFirst = message.alerts.some(({ state }) => state?.step?.pausesMember && state.step.caution === null)
    // The text can only add to what the fields say.
    const isUnmarked =
      /^Next: .*(defrag|restart it)/m.test(message.text) &&
      !message.alerts.some(({ state }) => state?.step?.pausesMember)
    const isUnsafe =
      (pausesFirst || isUnmarked) && truthOf(truth).isBrokenThroughout('tolerance', periodOf(truth, message))
    return isUnsafe ? `${message.at}: the step takes the quorum away` : []
  })
}

/** A fault has its own times, and a message has those of the faults in its title, whatever else the incident had. */
export function wrongTimes(run: Run): string[] {
  const { truth, requests, startMs } = run
  const { isBroken, isEverBroken } = truthOf(truth)
  const secondOf = (time: string) => (Date.parse(time) - startMs) / 1_000
  const around = (at: number): Period => ({ from: at - 15, to: at + 15 })
  // An absence that is too short to be a fault can still begin or end an incident.
  const brieflyAway = truth.faults.filter(({ from, to }) => to - from < 15).map(subjectOf)
  const isSeen = (at: number) => !truth.restarts.some((one) => overlaps(one, around(at)))
  /** Whether the subject, or the quorum that it needs, began or ceased to be broken at about that time. */
  const turns = (subject: Subject, time: string, toBroken: boolean) =>
    !isSeen(secondOf(time)) ||
    [subject, 'quorum'].some((one) =>
      secondsOf(around(secondOf(time))).some(
        (at) => isBroken(one, at) === toBroken && isBroken(one, at - 1) !== toBroken,
      ),
    )
  return messagesOf(requests).flatMap(({ at, alerts }) =>
    alerts.flatMap(({ status, state, annotations: { began_at: from, ended_at: to } }) => {
      const wrong = (state?.faults ?? []).filter(isState).flatMap((fault) => {
        const [subject] = subjectsOfFault(fault)
        const hasStart = turns(subject, fault.from, true) && isEverBroken(subject, { from: 0, to: at })
        const hasEnd = !wasSeenToEnd(fault) || turns(subject, fault.to, false)
        return (hasStart || isEverBroken('quorum', around(secondOf(fault.from)))) && hasEnd
          ? []
          : `${at}: ${subject} did not last from ${secondOf(fault.from)} to ${fault.to && secondOf(fault.to)}`
      })
      const titled = titleFaultsOf(state)
      // The only fault of an incident can have the incident's times.
      const isDated = (time: string, field: 'from' | 'to') =>
        titled.some((one) =>
          state.faults.length === 1 && isState(one)
            ? [subjectsOfFault(one)[0], ...brieflyAway].some((subject) => turns(subject, time, field === 'from'))
            : state.faults.length === 1 || one[field] === time,
        )
      const hasOwnTimes =
        titled.length === 0 || (isDated(from, 'from') && (status === 'firing' || to === undefined || isDated(to, 'to')))
      return hasOwnTimes ? wrong : [...wrong, `${at}: the times are not those of the title's faults`]
    }),
  )
}

/** The database grows only when the quota is filled. A member that is away keeps its large file until it returns. */
export function falseForecasts({ truth, requests }: Run): string[] {
  const repaired = Math.max(...truth.faults.map(({ to }) => to))
  const isForecast = ({ status, labels, state }) =>
    status === 'firing' && !state?.isOver && labels.alertname === 'etcdExcessiveDatabaseGrowth'
  return messagesOf(requests)
    .filter(({ at, alerts }) => at > repaired && isForecast(alerts[0]))
    .map(({ at }) => `${at}: a repaired database grows`)
}
