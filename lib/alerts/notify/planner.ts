import { type ChangeRecord, isAboutObject, isChangeEvent } from '../../contract'
import { dayMs, minuteMs } from '../../core/time/lengths'
import { Pauses } from '../../core/time/pauses'
import type { AcknowledgeableAlert, NotifyGroupRow, NotifyWriter, Ownership, StoreReader } from '../../store'
import type { NotifyPlan } from '../../store/interfaces/notify'
import { incidentRule } from '../builtin/memberRules'
import { withEndReason } from '../rules/endReasons'
import type { DecryptedChannel } from './channels/decryptedChannel'
import { allowancesAt } from './events/allowance'
import { labelsOfChange, unsentChangesOf, withChanges, withoutChanges } from './events/memberChanges'
import { type EventPlan, eventRuleOf, planEvents } from './events/planEvents'
import { withoutSilenced } from './events/withoutSilenced'
import { firingAlerts } from './firingAlerts'
import type { GroupDocument, GroupMember, Mute } from './groupDocument'
import { boundedKey, groupKeyOf, groupLabelsOf } from './groupKey'
import type { CurrentCause } from './incidents/corrections'
import { type IncidentAlerts, incidentAlertsAt, type recentIncidents } from './incidents/incidentAlerts'
import { countsChanges } from './message/entries'
import type { WithContext } from './message/withContext'
import { labelsOf, type Notification, notifiedAlertOf } from './notification'
import { planGroup } from './planGroup'
import { isQuiet, quietStepMs } from './quietHours'
import { type ChannelRoute, documentOf, emptyGroup, routesOf } from './routes'
import { compileSilences, endedSilencesMs, type Silencing } from './silencing'

/**
 * Turns alert transitions into outbox messages. A cursor marks the last processed transition. Each transition is
 * processed once, because the cursor, the alert groups and the outbox commit in one transaction. At startup and after a
 * silence or channel changes, the planner also routes all firing alerts again, so that a new channel receives them.
 */

export interface PlannerOptions {
  readonly reader: StoreReader
  readonly writer: NotifyWriter
  /** Loads the current channels with their secrets, sorted by name. */
  readonly loadChannels: () => Promise<readonly DecryptedChannel[]>
  /** Generates a unique idempotency key. */
  readonly newKey: () => string
  readonly contextAt: (nowMs: number) => WithContext
  readonly readIncidents?: typeof recentIncidents
}

export interface PlanResult {
  /** True if more transitions are waiting, so the caller should plan again immediately. */
  readonly more: boolean
  readonly dueMs: number | null
  /** The channels that have new messages in the outbox. */
  readonly channelIds: ReadonlySet<string>
}

const transitionsPerCycle = 500
/** The maximum number of waiting messages per channel. Further changes are merged into later messages. */
export const outboxLimit = 500
/** How often an alert that a more severe one inhibits is checked again. No transition marks the end of inhibition. */
const inhibitionCheckMs = 15_000
const incidentCheckMs = 1_000

interface TouchedGroup {
  readonly route: ChannelRoute
  readonly groupKey: string
  document: GroupDocument
  /** The alerts that an incident mutes in this cycle, by ID. */
  incidentMutes?: Map<string, Mute>
  /** The first cause of each incident in this cycle, by the ID of its alert. */
  causes?: ReadonlyMap<string, CurrentCause>
}

/** Why an alert is routed. It is absent if the planner has read the alert by itself, or `planned` if nothing is queued. */
interface Step {
  readonly kind: string
  readonly changes?: readonly ChangeRecord[]
}

export class Planner {
  readonly #options: PlannerOptions
  readonly #pauses = new Pauses()
  #revision: number | null = null
  #routes: readonly ChannelRoute[] = []
  #silencing: Silencing = compileSilences([])
  /** The group key of each alert, per channel. An alert stays in its group even if the grouping is reconfigured. */
  readonly #groupKeys = new Map<string, string>()

  constructor(options: PlannerOptions) {
    this.#options = options
  }

  /** The enabled channels. They are new objects after every configuration change. */
  get routes(): readonly ChannelRoute[] {
    return this.#routes
  }

  /** The silences, and the revision of silences and channels that they were read at. */
  get silences() {
    return { silencing: this.#silencing, revision: this.#revision }
  }

  /** Rejects with NOT_OWNER if another process has taken over sending notifications, or if the plan became outdated. */
  async plan(nowMs: number, ownership: Ownership): Promise<PlanResult> {
    const { reader, writer } = this.#options
    this.#pauses.note(nowMs)
    const { cursor, revision: before } = await reader.notifyState()
    const transitions = await reader.alertTransitionsAfter(cursor, transitionsPerCycle)
    if (transitions.length === 0 && before === this.#revision && this.#routes.length === 0) {
      return { more: false, dueMs: null, channelIds: new Set() }
    }
    // `revision` tracks silence and channel edits. Read it after the transitions, so that a silence that was created
    // before an alert always applies to that alert.
    const { revision } = await reader.notifyState()
    const touched = new Map<string, TouchedGroup>()
    if (revision !== this.#revision) {
      await this.#reload(nowMs)
      await this.#reconcile(touched, cursor)
    }
    for (const step of transitions) {
      if (step.kind === 'pending' || step.kind === 'cancelled') continue
      await this.#routeAlert(touched, step.alert, step.kind === 'resolved' || step.kind === 'acknowledged', step)
    }
    // When an incident starts, the alerts that wait for it go into its first message.
    const hasIncident = transitions.some(({ kind, alert }) => kind === 'firing' && alert.rule === incidentRule)
    await this.#addDue(touched, hasIncident ? nowMs + incidentCheckMs : nowMs)
    for (const group of touched.values())
      await this.#refresh(group, (member) => isOutdatedCopy(member.alert, nowMs) || hasLostInhibitor(member, group))
    for (const group of touched.values()) await this.#separateChanges(touched, group)
    for (const group of touched.values()) this.#dropSilencedChanges(group)
    const incidents = incidentAlertsAt(reader, this.#silencing, nowMs, this.#options.readIncidents)
    for (const group of touched.values()) await this.#applyIncidents(touched, group, incidents, nowMs)
    for (const group of touched.values())
      group.causes = await incidents.causesOf(group.document.members.map(({ alert }) => alert))
    const through = transitions.at(-1)?.seq ?? cursor
    const isBehind = transitions.length === transitionsPerCycle
    const planned = await this.#commit(touched, {
      fromCursor: cursor,
      fromRevision: before,
      cursor: through,
      nowMs,
      ownership,
      isBehind,
    })
    // The revision is saved last, so that a failed cycle reconciles again.
    this.#revision = revision
    return {
      more: isBehind,
      dueMs: await writer.nextDueMs(this.#channelIds()),
      channelIds: planned,
    }
  }

  #channelIds(): string[] {
    return this.#routes.map((route) => route.channel.id)
  }

  async #reload(nowMs: number): Promise<void> {
    const channels = await this.#options.loadChannels()
    this.#groupKeys.clear()
    await this.#options.writer.dropOtherChannels(channels.map((channel) => channel.id))
    this.#silencing = compileSilences(await this.#options.reader.silences(nowMs - endedSilencesMs), nowMs)
    this.#routes = routesOf(channels)
  }

  /** Reconciles the firing alerts with the stored groups of every channel. */
  async #reconcile(touched: Map<string, TouchedGroup>, cursor: number): Promise<void> {
    const firing = await firingAlerts(this.#options.reader)
    const ids = new Set(firing.map((alert) => alert.id))
    const unlisted: AcknowledgeableAlert[] = []
    for (const route of this.#routes) {
      for (const row of await this.#options.writer.groupsOf(route.channel.id)) {
        const group = this.#touch(touched, route, row)
        for (const { alert } of group.document.members) {
          this.#groupKeys.set(`${route.channel.id}\n${alert.id}`, row.groupKey)
          if (ids.has(alert.id)) continue
          const ended = await this.#options.reader.alert(alert.id)
          // An alert that is no longer in the database was deleted with its cluster.
          if (ended !== null) unlisted.push(ended)
          else
            merge(
              group,
              withEndReason({ ...alert, firing: false, endsMs: alert.endsMs ?? alert.startsMs }, 'not-recorded'),
              null,
            )
        }
      }
    }
    // Routing comes last, because it needs the group keys of all channels.
    for (const alert of unlisted) await this.#routeAlert(touched, alert, true)
    // The queue is read after the alerts, so that it has every change that they know and that is still to be planned.
    const queue = await this.#options.reader.alertTransitionsAfter(cursor, transitionsPerCycle)
    const queuedIds = new Set(queue.map(({ alert }) => alert.id))
    for (const alert of firing) {
      const isQueued = queue.length === transitionsPerCycle || queuedIds.has(alert.id)
      await this.#routeAlert(touched, alert, false, isQueued ? undefined : { kind: 'planned' })
    }
  }

  /** Updates the alert in its group for every channel that it is routed to. */
  async #routeAlert(
    touched: Map<string, TouchedGroup>,
    alert: AcknowledgeableAlert,
    isUpdate = false,
    step?: Step,
  ): Promise<void> {
    if (alert.phase === 'pending' || alert.phase === 'cancelled') return
    const labels = labelsOf(alert)
    for (const route of this.#routes) {
      const known = await this.#groupOf(touched, route, alert)
      const member = known.document.members.some((one) => one.alert.id === alert.id)
      // An alert stays in its group after the channel's filters change. Otherwise its resolution would never be sent.
      // Changes that have labels of their own are filtered by those.
      const hasOwnLabels = countsChanges(alert) || alert.change?.labels !== undefined
      if (!member && !hasOwnLabels && !route.accepts(alert.severity, labels)) continue
      // This channel may already be done with an alert that ends or is acknowledged. It must not return as a new one.
      if (!member && isUpdate) continue
      this.#update(known, alert, step)
      touched.set(`${route.channel.id}\n${known.groupKey}`, known)
    }
  }

  /** Merges the stored alert into its group, with those of its new changes that are meant for the channel. */
  #update(group: TouchedGroup, alert: AcknowledgeableAlert, step?: Step): void {
    const stored = notifiedAlertOf(alert)
    const before = alert.burst && group.document.members.find((one) => one.alert.id === alert.id)?.alert
    const copy = alert.burst ? withoutSilenced(stored, alert.burst, this.#silencing, before) : stored
    merge(group, copy, alert.supersededBy)
    const { recentChanges: recent } = alert
    if (recent === undefined) return
    const offered = {
      recent,
      queued: step?.changes ?? [],
      isLast: step?.kind === 'resolved' || step?.kind === 'planned',
    }
    const isWanted = (change: ChangeRecord) =>
      !this.#wasSilenced(copy, change) && group.route.accepts(alert.severity, labelsOfChange(copy, change))
    mapMembers(group, (member) => (member.alert.id === alert.id ? withChanges(member, offered, isWanted) : member))
  }

  #wasSilenced(alert: GroupMember['alert'], change: ChangeRecord): boolean {
    return this.#silencing.covers(labelsOfChange(alert, change), change.atMs)
  }

  #dropSilencedChanges(group: TouchedGroup): void {
    mapMembers(group, (member) => withoutChanges(member, (change) => this.#wasSilenced(member.alert, change)))
  }

  /**
   * A rule with a second threshold has alerts that announce changes, and others about a burst of them. They are planned
   * differently, so one kind moves to a group of its own. A burst that was sent stays, because a pager knows its group.
   */
  async #separateChanges(touched: Map<string, TouchedGroup>, group: TouchedGroup): Promise<void> {
    const { route, groupKey, document } = group
    const events = document.members.filter(({ alert }) => isChangeEvent(alert))
    const bursts = document.members.filter(({ alert }) => !isChangeEvent(alert))
    if (route.rules.keepAlive || events.length === 0 || bursts.length === 0) return
    const isBurstSent = bursts.some(({ told }) => told)
    const targetKey = boundedKey(JSON.stringify([groupKey, isBurstSent ? 'changes' : 'burst']))
    const target = await this.#groupWithKey(touched, route, targetKey)
    target.document = { ...target.document, members: [...target.document.members, ...(isBurstSent ? events : bursts)] }
    touched.set(`${route.channel.id}\n${targetKey}`, target)
    group.document = { ...document, members: isBurstSent ? bursts : events }
  }

  async #groupOf(
    touched: ReadonlyMap<string, TouchedGroup>,
    route: ChannelRoute,
    alert: AcknowledgeableAlert,
  ): Promise<TouchedGroup> {
    const groupKey =
      this.#groupKeys.get(`${route.channel.id}\n${alert.id}`) ?? groupKeyOf(alert, labelsOf(alert), route.channel)
    return this.#groupWithKey(touched, route, groupKey)
  }

  async #groupWithKey(
    touched: ReadonlyMap<string, TouchedGroup>,
    route: ChannelRoute,
    groupKey: string,
  ): Promise<TouchedGroup> {
    const known = touched.get(`${route.channel.id}\n${groupKey}`)
    if (known !== undefined) return known
    const row = await this.#options.writer.group(route.channel.id, groupKey)
    const document = row === null ? emptyGroup : documentOf(row)
    return { route, groupKey, document }
  }

  #touch(touched: Map<string, TouchedGroup>, route: ChannelRoute, row: NotifyGroupRow): TouchedGroup {
    const key = `${route.channel.id}\n${row.groupKey}`
    const group = touched.get(key) ?? { route, groupKey: row.groupKey, document: documentOf(row) }
    touched.set(key, group)
    return group
  }

  /** Adds the groups that are due, and refreshes their alerts. */
  async #addDue(touched: Map<string, TouchedGroup>, nowMs: number): Promise<void> {
    for (const row of await this.#options.writer.dueGroups(this.#channelIds(), nowMs)) {
      const route = this.#routes.find(({ channel }) => channel.id === row.channelId)
      if (route === undefined) continue
      await this.#refresh(this.#touch(touched, route, row), () => true)
    }
  }

  async #refresh(group: TouchedGroup, isWanted: (member: GroupMember) => boolean): Promise<void> {
    for (const member of group.document.members) {
      const now = isWanted(member) ? await this.#options.reader.alert(member.alert.id) : null
      if (now !== null) this.#update(group, now)
    }
  }

  /** Mutes the alerts of silenced incidents, and moves each unsent alert to the group of an incident that explains it. */
  async #applyIncidents(
    touched: Map<string, TouchedGroup>,
    group: TouchedGroup,
    incidents: IncidentAlerts,
    nowMs: number,
  ): Promise<void> {
    const { route, document } = group
    const groupOf = async (alert: AcknowledgeableAlert) => (await this.#groupOf(touched, route, alert)).document
    const mayJoin = !document.members.some(({ alert }) => alert.rule === incidentRule)
    group.incidentMutes = new Map()
    for (const { alert, told, supersededBy } of document.members) {
      const silence = await incidents.silenceOf(alert)
      if (silence !== null) {
        group.incidentMutes.set(alert.id, {
          by: 'silence',
          untilMs: Math.min(silence.endsMs, nowMs + inhibitionCheckMs),
        })
        continue
      }
      // Alertmanager does its own grouping.
      if (told || supersededBy !== null || route.rules.keepAlive) continue
      if (await incidents.isAboutToRise(alert, route)) {
        group.incidentMutes.set(alert.id, { by: 'incident', untilMs: nowMs + incidentCheckMs })
        continue
      }
      const coveredMs = await incidents.coveredUntil(alert, route, groupOf)
      if (coveredMs !== null) {
        group.incidentMutes.set(alert.id, { by: 'covered', untilMs: coveredMs })
        continue
      }
      const incident = mayJoin ? await incidents.toJoin(alert, route, groupOf) : null
      if (incident === 'wait') group.incidentMutes.set(alert.id, { by: 'incident', untilMs: nowMs + incidentCheckMs })
      if (incident === 'wait' || incident === null) continue
      const target = await this.#groupOf(touched, route, incident)
      merge(target, notifiedAlertOf(incident), incident.supersededBy)
      merge(target, alert, null)
      touched.set(`${route.channel.id}\n${target.groupKey}`, target)
      group.document = { ...group.document, members: group.document.members.filter((one) => one.alert !== alert) }
    }
  }

  async #commit(
    touched: ReadonlyMap<string, TouchedGroup>,
    cycle: Pick<NotifyPlan, 'fromCursor' | 'fromRevision' | 'cursor' | 'ownership'> & {
      nowMs: number
      isBehind: boolean
    },
  ): Promise<ReadonlySet<string>> {
    const { fromCursor, fromRevision, cursor, nowMs, ownership, isBehind } = cycle
    if (touched.size === 0 && cursor === fromCursor) return new Set()
    const waiting = new Map<string, { groups: ReadonlySet<string>; notifications: number }>()
    const groups: NotifyGroupRow[] = []
    const removedGroups: { channelId: string; groupKey: string }[] = []
    const notifications = []
    const withContext = this.#options.contextAt(nowMs)
    const plans = new Map<TouchedGroup, GroupDocument | null>()
    const allowances = allowancesAt(this.#options.writer, nowMs)
    for (const one of touched.values()) {
      const { route, groupKey, document } = one
      const { channel, rules } = route
      if (document.allowanceFullMs !== undefined) {
        if (document.allowanceFullMs <= nowMs) removedGroups.push({ channelId: channel.id, groupKey })
        continue
      }
      const outbox = waiting.get(channel.id) ?? (await this.#options.writer.waitingGroups(channel.id))
      waiting.set(channel.id, outbox)
      const context = {
        nowMs,
        muteOf: (member: GroupMember) => one.incidentMutes?.get(member.alert.id) ?? this.#muteOf(member, one, nowMs),
        causes: one.causes,
        wokeMs: this.#pauses.wokeMs,
        waiting: outbox.groups.has(groupKey),
        full: outbox.notifications >= outboxLimit,
      }
      const eventRule = eventRuleOf(document, rules)
      const own = eventRule === undefined ? null : await allowances.of(channel.id, eventRule, rules.groupIntervalMs)
      const { group, dueMs, message, spends }: EventPlan = own
        ? planEvents(document, rules, { ...context, isBehind, allowances: own })
        : planGroup(document, rules, context)
      if (spends) own?.[spends].spend()
      plans.set(one, group)
      const whole = { timeZone: channel.timeZone, alerts: message?.alerts ?? [] }
      const alerts = await Promise.all(whole.alerts.map((alert) => withContext(alert, message?.reason, whole)))
      if (group === null) removedGroups.push({ channelId: channel.id, groupKey })
      else groups.push({ channelId: channel.id, groupKey, dueMs, document: withSubjects(group, alerts) })
      if (message === null) continue
      const groupLabels = groupLabelsOf(message.alerts, groupKey, channel)
      const notification: Notification = {
        ...message,
        alerts: withKnownMarked(alerts, document),
        groupKey,
        groupLabels,
      }
      notifications.push({
        channelId: channel.id,
        groupKey,
        key: this.#options.newKey(),
        createdMs: nowMs,
        document: notification,
        alertIds: [...new Set(message.alerts.map((alert) => alert.id))],
      })
      waiting.set(channel.id, { ...outbox, notifications: outbox.notifications + 1 })
    }
    groups.push(...allowances.rows())
    await this.#options.writer.commitPlan({
      ownership,
      fromCursor,
      fromRevision,
      cursor,
      groups,
      removedGroups,
      notifications,
    })
    this.#saveGroupKeys(plans)
    return new Set(notifications.map(({ channelId }) => channelId))
  }

  #saveGroupKeys(plans: ReadonlyMap<TouchedGroup, GroupDocument | null>): void {
    for (const [{ route, groupKey, document }, group] of plans) {
      for (const { alert } of document.members) this.#groupKeys.delete(`${route.channel.id}\n${alert.id}`)
      for (const { alert } of group?.members ?? []) this.#groupKeys.set(`${route.channel.id}\n${alert.id}`, groupKey)
    }
  }

  #silenceOf(member: GroupMember, nowMs: number): Mute | null {
    const { alert, told } = member
    const unsent = unsentChangesOf(member)
    if (unsent.length > 0) {
      const endTimes = unsent.map((change) => this.#silencing.of(labelsOfChange(alert, change), nowMs)?.endsMs ?? nowMs)
      const untilMs = Math.min(...endTimes)
      return untilMs > nowMs ? { by: 'later silence', untilMs } : null
    }
    // What is already over is silenced by its own time. It stays muted until its group drops it, and so does an alert
    // whose changes were all left out.
    const overMs = told ? null : alert.endsMs
    const isLeftOut = isChangeEvent(alert) && !told
    if (isLeftOut || (overMs !== null && this.#silencing.covers(alert.labels, overMs)))
      return { by: 'silence', untilMs: nowMs + dayMs }
    if (!told && alert.isSilencedBurst) return { by: 'silence', untilMs: nowMs + inhibitionCheckMs }
    const silence = this.#silencing.of(alert.labels, nowMs)
    return silence && { by: overMs === null ? 'silence' : 'later silence', untilMs: silence.endsMs }
  }

  #muteOf(member: GroupMember, { route, document }: TouchedGroup, nowMs: number): Mute | null {
    const { alert, told, supersededBy } = member
    const silence = this.#silenceOf(member, nowMs)
    if (silence !== null) return silence
    // A burst that is not sent must not hold back a lower threshold that the unsilenced changes reach.
    const isUnsent = (one: GroupMember) => one.alert.id === supersededBy && !one.told && one.alert.isSilencedBurst
    if (supersededBy !== null && (alert.firing || !told) && !document.members.some(isUnsent)) {
      return { by: 'inhibition', untilMs: nowMs + inhibitionCheckMs }
    }
    if (!isQuiet(route.channel.quietHours, alert.severity, nowMs)) return null
    return { by: 'quiet hours', untilMs: (Math.floor(nowMs / quietStepMs) + 1) * quietStepMs }
  }
}

/** Marks the alerts that earlier messages have announced, going by the group as it was before this message. */
function withKnownMarked(alerts: Notification['alerts'], { members }: GroupDocument): Notification['alerts'] {
  const byId = new Map(members.map((member) => [member.alert.id, member]))
  return alerts.map((alert) => {
    const member = byId.get(alert.id)
    if (member?.told?.state !== 'firing' && member?.told?.state !== 'acknowledged') return alert
    const isFurtherChange = alert.firing && unsentChangesOf(member).some(({ id }) => id === alert.change?.id)
    return isFurtherChange || alert.pagesFor ? alert : { ...alert, isKnown: true }
  })
}

/** Notes each summary as it was sent. */
function withSubjects(group: GroupDocument, sent: Notification['alerts']): GroupDocument {
  const byId = new Map(sent.map((alert) => [alert.id, alert]))
  const members = group.members.map((one): GroupMember => {
    const { told, alert } = one
    const { summary, wordings, brief, subject } = byId.get(alert.id) ?? {}
    // A resolution links to the newest change, so its summary must be about that one too. A failure states how long it lasted.
    if (!told || !summary || alert.changeId || isAboutFailure(alert)) return one
    // A user's own summary does not say that an incident is over, so the resolution is still needed.
    const state = told.state === 'over' && brief && !brief.saysOver ? 'firing' : told.state
    const about = { summary: subject?.summary ?? summary, wording: wordings?.summary, faultIds: subject?.faultIds }
    return { ...one, told: { ...told, ...about, state } }
  })
  return { ...group, members }
}

const isAboutFailure = (alert: GroupMember['alert']) =>
  isAboutObject(alert) || (alert.labels.root !== undefined && alert.unit === 'seconds')

/** A message also lists the other alerts of its group, whose holds begin and end without a transition. */
function isOutdatedCopy(alert: GroupMember['alert'], nowMs: number): boolean {
  const isOld = nowMs - (alert.evaluatedMs ?? nowMs) > minuteMs
  return alert.firing && !isChangeEvent(alert) && (isOld || alert.asOfMs !== undefined)
}

/** No transition marks the end of an inhibition. A stale one would make the end of a critical alert an all-clear. */
function hasLostInhibitor({ alert, supersededBy }: GroupMember, { document }: TouchedGroup): boolean {
  const inhibits = (other: GroupMember) => other.alert.id === supersededBy && other.alert.firing
  return alert.firing && supersededBy !== null && !document.members.some(inhibits)
}

function mapMembers(group: TouchedGroup, change: (member: GroupMember) => GroupMember): void {
  group.document = { ...group.document, members: group.document.members.map(change) }
}

/** Adds or updates a group member. An ended alert stays ended, so that a late transition cannot revive it. */
function merge(group: TouchedGroup, alert: GroupMember['alert'], supersededBy: string | null): void {
  const { members } = group.document
  const known = members.find((one) => one.alert.id === alert.id)
  const next: GroupMember = {
    ...(known ?? { told: null }),
    ...(supersededBy !== null && { wasSuperseded: true }),
    alert: known !== undefined && !known.alert.firing ? known.alert : alert,
    supersededBy: alert.firing ? supersededBy : (supersededBy ?? known?.supersededBy ?? null),
  }
  group.document = {
    ...group.document,
    members: known === undefined ? [...members, next] : members.map((one) => (one === known ? next : one)),
  }
}
