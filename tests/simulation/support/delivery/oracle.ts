import { groupBy } from '@/lib/core/groupBy'
import { channels, isWithin, type Run, tick } from './runDelivery'
import { churn, type Scenario, type Span } from './scenarios'

/** Checks the promises of the manual from what fired and what the receivers got. It uses no code of the notifier. */

const promised = 75
const groupInterval = 300
const worseCauses = ['restart-loop', 'quorum-lost', 'disk-full']
const rankOf = (severity: string) => ['info', 'warning', 'critical'].indexOf(severity)

/** Returns the end of the first period of this length in which nothing prevents delivery. */
function deadline(at: number, length: number, obstacles: Span[]): number {
  const next = obstacles.find(({ from, to }) => from <= at + length && to > at)
  return next === undefined ? at + length : deadline(next.to, length, obstacles)
}

export function brokenPromises(scenario: Scenario, { messages, sightings }: Run): string[] {
  const broken: string[] = []
  const isUsers = (rule: string) => rule.startsWith('Own') || scenario.edited.includes(rule)
  for (const { at, alerts } of messages) {
    const rules = [...new Set<string>(alerts.map(({ rule }) => rule))]
    if (rules.length > 1 && rules.some(isUsers)) broken.push(`${rules} share a message at ${at}`)
    const open = alerts.flatMap(({ firing, fingerprint }) => (firing ? fingerprint : []))
    if (alerts.some(({ firing, fingerprint }) => !firing && open.includes(fingerprint)))
      broken.push(`the message at ${at} ends an alert that it also opens`)
  }
  for (const { name, minSeverity } of channels) {
    const heard = messages
      .filter(({ channel }) => channel === name)
      .flatMap(({ at, alerts }) => alerts.map((alert) => ({ ...alert, at })))
    for (const seen of groupBy(sightings, ({ alert }) => alert.id).values()) {
      const [{ at, alert }] = seen
      if (rankOf(alert.severity) < rankOf(minSeverity)) continue
      const silences = scenario.silences.filter(({ value }) => value === 'prod' || value === alert.rule)
      const outages = [...silences, ...scenario.notifierDown]
      const obstacles = [...outages, ...(name === 'all' ? scenario.receiverDown : [])]
      const lastAt = seen.at(-1).at
      const require = (what: string, since: number, length: number, tells: (entry) => boolean) => {
        const dueAt = deadline(since, length, obstacles)
        // An alert that ends during a silence is never sent.
        const isDropped = lastAt < dueAt && silences.some(({ from, to }) => from <= dueAt && to >= lastAt)
        if (dueAt >= scenario.length || isDropped || heard.some((one) => one.at <= dueAt && tells(one))) return
        broken.push(`${name} did not hear of ${what} between ${since} and ${dueAt}`)
      }
      const { incident } = alert.labels
      const isAsSevere = (one) => rankOf(one.severity) >= rankOf(alert.severity)
      const faults = scenario.conditions.filter(
        (one) => one.rule === alert.rule && isWithin([{ from: one.from, to: one.to + 60 }], at),
      )
      const openIncidents = sightings
        .filter((one) => one.at >= at && one.at <= at + promised)
        .map((one) => one.alert.labels.incident)

      function covers(one): boolean {
        if (alert.rule === churn)
          return Number(one.annotations.elections) >= 3 && openIncidents.includes(one.labels.incident)
        if (alert.annotations.problem) return one.firing && one.annotations.problem === alert.annotations.problem
        // Any member that is down leaves the quorum at risk.
        const isFailure = ['member-crash', 'member-down', 'restart-loop', 'quorum-lost', 'disk-full'].includes(
          one.annotations.cause,
        )
        if (alert.rule === 'etcdQuorumAtRisk' && isFailure && openIncidents.includes(one.labels.incident)) return true
        return faults.some((fault) => fault.incident === one.labels.incident)
      }
      /** The same alert has returned, or is a further member. */
      const isFamiliar = (one) =>
        one.rule === alert.rule && (incident ? one.labels.incident === incident : one.at >= at - groupInterval)
      // If it returns while the receiver is down, the message about its last end is withheld and cannot count.
      const hasReturned =
        name === 'all' &&
        isWithin(scenario.receiverDown, at) &&
        sightings.some((one) => one.at < at && one.alert.fingerprint === alert.fingerprint)
      const delay = hasReturned ? groupInterval + tick : promised
      require(`${alert.rule} ${incident ?? ''} (${alert.severity})`, at, delay, (one) =>
        isAsSevere(one) && (isFamiliar(one) || (!isUsers(alert.rule) && covers(one))))
      // An alert that is over and has returned is sent only as its return, which its end would close.
      const isItsReturn = (one) => one.firing && one.fingerprint === alert.fingerprint && one.startsMs > alert.startsMs
      if (isUsers(alert.rule))
        require(`a further alert of ${alert.rule}`, at, groupInterval + tick, (one) =>
          one.id === alert.id || isItsReturn(one))

      for (const cause of worseCauses) {
        const since = seen.find((one) => one.cause === cause)?.at
        // A cause that is revised again before it could be sent is not owed.
        const lasts =
          since !== undefined &&
          seen.filter((one) => one.cause === cause && one.at <= deadline(since, 35, obstacles)).length >
            (deadline(since, 35, obstacles) - since) / tick
        if (lasts)
          require(`${cause} in ${incident}`, since, promised, (one) =>
            one.labels.incident === incident && one.annotations.cause === cause)
      }
    }
  }
  return broken
}

/** Returns the messages that announce something: a firing alert, or only alerts that the channel has never heard of. */
export function pagesOf({ messages }: Run, channel: string) {
  const own = messages.filter((one) => one.channel === channel)
  return own.filter(({ reason, alerts }, index) => {
    const known = own.slice(0, index).flatMap((one) => one.alerts.map(({ id }) => id))
    return reason === 'firing' || alerts.every(({ id }) => !known.includes(id))
  })
}

export const transcriptOf = ({ messages }: Run): string =>
  messages
    .map(({ at, channel, reason, alerts }) => {
      const entries = alerts.map(({ firing, rule, severity, labels, annotations }) =>
        [
          firing ? '+' : '-',
          labels.incident ?? rule,
          severity,
          annotations.cause ?? annotations.problem,
          annotations.elections,
        ]
          .join(' ')
          .trim(),
      )
      return `${at} ${channel} ${reason}: ${entries.join(', ')}`
    })
    .join('\n')
