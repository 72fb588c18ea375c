import type { LabelMatcher, WeeklyPeriod } from '../../contract'
import type { Ownership } from './identity'

/**
 * Silences, channels and the outbox. Users change silences and channels through OperatorWriter. The alert engine uses
 * NotifyWriter for the outbox, channel health, alert groups and the cursor (the last alert transition that it read).
 *
 * The cursor, groups and outbox commit together, so each alert transition is processed exactly once. A notification
 * stays in the outbox until it is sent, replaced or abandoned. No column contains a secret in plain text.
 */

export interface SilenceRow {
  readonly id: string
  readonly matchers: readonly LabelMatcher[]
  readonly author: string
  readonly reason: string
  readonly startsMs: number
  readonly endsMs: number
  /** If there are any, the silence mutes only in these periods. */
  readonly schedule?: readonly WeeklyPeriod[]
  readonly createdMs: number
  readonly updatedMs: number
}

export interface ChannelRow {
  readonly id: string
  readonly name: string
  /** The channel without its secrets, not validated. */
  readonly document: unknown
  /** The secrets, encrypted. */
  readonly sealed: Uint8Array
  readonly createdMs: number
  readonly updatedMs: number
}

export interface ChannelHealthRow {
  readonly channelId: string
  /** The number of consecutive failures. 0 if the last attempt succeeded. */
  readonly failures: number
  readonly lastSentMs: number | null
  readonly lastErrorMs: number | null
  readonly lastError: string | null
  readonly nextTryMs: number | null
}

/** The last notified state of one alert group on one channel. lib/alerts/notify defines the document. */
export interface NotifyGroupRow {
  readonly channelId: string
  readonly groupKey: string
  /** When to check the group again. If null, it is checked when one of its alerts changes state. */
  readonly dueMs: number | null
  readonly document: unknown
}

/** Messages that are `held` or `rejected` are set aside. They are still owed, but later ones do not wait for them. */
export type NotificationState = 'waiting' | 'held' | 'rejected' | 'sent' | 'failed'

export interface NotificationInput {
  readonly channelId: string
  readonly groupKey: string
  /** A unique key that is sent with every delivery attempt. */
  readonly key: string
  readonly createdMs: number
  readonly document: unknown
  readonly alertIds: readonly string[]
}

export interface NotificationHead {
  readonly id: number
  readonly channelId: string
  readonly groupKey: string
  readonly key: string
  readonly state: NotificationState
  readonly attempts: number
  readonly createdMs: number
}

export interface NotificationRow extends NotificationHead {
  readonly document: unknown
}

/** Replaces a notification with its parts. The first keeps the ID. Without parts, the notification is deleted. */
export interface NotificationEdit {
  readonly id: number
  readonly parts: readonly (Pick<NotificationInput, 'key' | 'document' | 'alertIds'> & { state: NotificationState })[]
}

/** The numbers of a channel's notifications that are not sent. */
export interface OutboxCount {
  readonly channelId: string
  readonly waiting: number
  /** Of the waiting ones, those that are set aside as rejected. */
  readonly rejected: number
  /** Of the waiting ones, those that keep their place although an attempt has failed. */
  readonly retried: number
  /** The abandoned ones that are still stored. */
  readonly failed: number
}

export interface NotifyReader {
  /** The silences that end after `endsAfterMs`, sorted by end time, latest first. */
  silences(endsAfterMs: number): Promise<SilenceRow[]>
  silence(id: string): Promise<SilenceRow | null>
  channels(): Promise<ChannelRow[]>
  channel(id: string): Promise<ChannelRow | null>
  channelHealth(): Promise<ChannelHealthRow[]>
  outboxCounts(): Promise<OutboxCount[]>
  /** For each of these alerts and each channel, the newest unsent notification, or else the newest one. */
  notifiedOf(
    alertIds: readonly string[],
  ): Promise<{ alertId: string; channelId: string; atMs: number; state: 'waiting' | 'sent' | 'failed' }[]>
  /** All messages that are still stored about any of these alerts, oldest first. */
  messagesAbout(
    alertIds: readonly string[],
  ): Promise<{ channelId: string; atMs: number; state: 'waiting' | 'sent' | 'failed'; reason: string | null }[]>
  notifyGroups(): Promise<NotifyGroupRow[]>
  /** `cursor` is the last processed alert transition. `revision` increases when a silence or channel changes. */
  notifyState(): Promise<{ cursor: number; revision: number }>
}

/** The notifications and group updates that result from a batch of alert transitions. They are written atomically. */
export interface NotifyPlan {
  /** The lease from `acquireAlerts`. The plan is rejected with NOT_OWNER if another process has taken that lease. */
  readonly ownership: Ownership
  /** The cursor when planning began. The plan is rejected with NOT_OWNER if the stored cursor has moved since. */
  readonly fromCursor: number
  /** The revision when planning began. A change, as by a purge, rejects the plan in the same way. */
  readonly fromRevision: number
  readonly cursor: number
  readonly groups: readonly NotifyGroupRow[]
  readonly removedGroups: readonly { channelId: string; groupKey: string }[]
  readonly notifications: readonly NotificationInput[]
}

export interface NotifyWriter {
  /** Returns a limited number of groups, the most overdue first. */
  dueGroups(channelIds: readonly string[], nowMs: number): Promise<NotifyGroupRow[]>
  groupsOf(channelId: string): Promise<NotifyGroupRow[]>
  group(channelId: string, groupKey: string): Promise<NotifyGroupRow | null>
  /** The earliest time at which a group of these channels is due. Null if none is scheduled. */
  nextDueMs(channelIds: readonly string[]): Promise<number | null>
  commitPlan(plan: NotifyPlan): Promise<void>
  /** Returns up to two waiting notifications per alert group: the oldest and the least attempted. Oldest first. */
  waiting(channelId: string, limit: number): Promise<NotificationRow[]>
  waitingGroups(channelId: string): Promise<{ groups: ReadonlySet<string>; notifications: number }>
  /** Lists the notifications that are held or rejected, oldest first. */
  setAside(channelId: string): Promise<NotificationHead[]>
  message(id: number): Promise<NotificationRow | null>
  /** The others of a notification's group that are set aside, and those that wait ahead of it if it is waiting. */
  earlier(notification: NotificationHead): Promise<NotificationRow[]>
  /** When the channel last accepted a notification about each of these alerts. It has not heard of the others. */
  acceptedOf(channelId: string, alertIds: readonly string[]): Promise<Map<string, number>>
  /** Applies the edits atomically. Returns false and does nothing if the revision has changed, as by a purge. */
  rewrite(change: { fromRevision: number; atMs: number; edits: readonly NotificationEdit[] }): Promise<boolean>
  recordSent(notification: NotificationHead, atMs: number): Promise<void>
  /** Records a failed delivery, which leaves the notification in `state`. The channel is paused until `nextTryMs`. */
  recordFailure(
    notification: NotificationHead,
    failure: { atMs: number; error: string; state: NotificationState; failures: number; nextTryMs: number | null },
  ): Promise<void>
  /** Deletes the notification state of all channels except these. */
  dropOtherChannels(channelIds: readonly string[]): Promise<void>
  /**
   * Deletes silences and a batch of notifications that ended before these times, and returns the count.
   * `repeatsMs` is an additional cutoff for delivered reminders (notifications with the reason `repeat`). The last one
   * that a channel accepted about an alert is kept while the alert is open or its end is unsent.
   */
  dropEnded(before: { notificationsMs: number; repeatsMs: number; silencesMs: number }): Promise<number>
  close(): Promise<void>
}

export interface NotifyOperator {
  saveSilence(silence: SilenceRow): Promise<void>
  /** Returns false if the silence does not exist. */
  deleteSilence(id: string): Promise<boolean>
  /** Creates or replaces a channel and resets its backoff. Rejects with BAD_REQUEST if another channel has the name. */
  saveChannel(channel: ChannelRow): Promise<void>
  /** Also discards the channel's waiting notifications. Returns false if the channel does not exist. */
  deleteChannel(id: string): Promise<boolean>
  /** Stores the secrets encrypted with another key. Does nothing if they were changed in the meantime. */
  resealChannel(id: string, sealed: { from: Uint8Array; to: Uint8Array }): Promise<void>
  /** Records the result of a test message in the channel's health. */
  recordChannelTest(channelId: string, outcome: { atMs: number; error: string | null }): Promise<void>
}
