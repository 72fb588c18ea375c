import { alarmKey, type MemberAlarm } from '../alarms'

/**
 * Follows alarms through etcd 3.6's gauge, whose value does not say whether one is active. It starts empty after a
 * restart, rises with every request that raises the alarm, and falls by 1 when the alarm is disarmed. So an alarm lasts
 * from a rise until a fall or a successful put. Every alarm rejects puts.
 */

export interface AlarmReading {
  readonly gauges: readonly { readonly alarm: MemberAlarm; readonly value: number }[]
  readonly puts: number | null
  readonly role: 'leader' | 'follower' | null
}

export interface AlarmComparison {
  /** Null at the first scrape of a member. */
  readonly before: AlarmReading | null
  readonly after: AlarmReading
}

export interface AlarmState {
  readonly alarm: MemberAlarm
  /** An `inherited` alarm was raised before the first scrape, and the second one shows whether it still is. */
  readonly state: 'inherited' | 'raised' | 'cleared'
}

export const readingAtStart: AlarmReading = { gauges: [], puts: null, role: null }

/** Followers stand in for a leader that cannot be scraped, but not for one that has only missed some rounds. */
const roundsUntilFollowersCount = 60

export class AlarmTracker {
  readonly #states = new Map<string, AlarmState>()
  /** A scrape is not atomic, so the one after a rise can still count puts that preceded the alarm. */
  #hasJustRisen = false
  #roundsWithoutLeader = Number.POSITIVE_INFINITY

  constructor(stored: readonly MemberAlarm[]) {
    this.#set(stored, 'inherited')
  }

  get states(): readonly AlarmState[] {
    return [...this.#states.values()]
  }

  update(round: readonly AlarmComparison[]): void {
    // A follower that catches up replays old puts and alarms.
    const leaders = round.filter(({ after }) => after.role === 'leader')
    this.#roundsWithoutLeader = leaders.length > 0 ? 0 : this.#roundsWithoutLeader + 1
    const current =
      this.#roundsWithoutLeader < roundsUntilFollowersCount ? leaders : round.filter(({ after }) => after.role !== null)
    const witnesses = current.filter(({ before, after }) => before?.role === after.role)
    const acceptsPuts =
      !this.#hasJustRisen && witnesses.some(({ before, after }) => (after.puts ?? 0) > (before?.puts ?? Infinity))
    const active = this.states.flatMap(({ alarm, state }) => (state === 'cleared' ? [] : alarm))
    if (round.some(({ before }) => before !== null)) this.#set(active, acceptsPuts ? 'cleared' : 'raised')
    this.#set(changedAlarms(current, -1), 'cleared')
    const risen = changedAlarms(acceptsPuts ? current : round, 1)
    this.#set(risen, 'raised')
    this.#hasJustRisen = risen.length > 0 || (this.#hasJustRisen && witnesses.length === 0)
    for (const { alarm, value } of round.flatMap(({ after }) => after.gauges))
      if (value > 0 && !this.#states.has(alarmKey(alarm))) this.#set([alarm], 'inherited')
  }

  #set(alarms: readonly MemberAlarm[], state: AlarmState['state']): void {
    for (const alarm of alarms) this.#states.set(alarmKey(alarm), { alarm, state })
  }
}

function changedAlarms(round: readonly AlarmComparison[], direction: 1 | -1): MemberAlarm[] {
  return round.flatMap(({ before, after }) =>
    after.gauges.flatMap(({ alarm, value }) => {
      const previous = before?.gauges.find((gauge) => alarmKey(gauge.alarm) === alarmKey(alarm))?.value ?? 0
      return before !== null && Math.sign(value - previous) === direction ? alarm : []
    }),
  )
}
