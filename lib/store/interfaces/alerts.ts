import type { BurstChanges, ChangeRecord, Severity, Wording, Wordings } from '../../contract'
import type { ClusterRef, Ownership } from './identity'
import type { ChannelRow, SilenceRow } from './notify'

/**
 * Alert rules, alerts and their transitions between phases. There are three writers:
 * - The engine that holds a cluster's lease writes its alerts and their transitions in one transaction.
 * - Users change rules and acknowledge alerts through OperatorWriter.
 * - The notifier commits its outbox together with the last `seq` that it read, so it processes each transition once.
 *
 * An alert's ID is derived from its fingerprint and start time, so repeating an evaluation writes the same row. `seq`
 * numbers the transitions in increasing order, and a number is never reused.
 */

/** `cancelled` means that the condition ended while the alert was pending, so no notification was sent. */
export type StoredPhase = 'pending' | 'firing' | 'resolved' | 'cancelled'
export type AlertTransitionKind = StoredPhase | 'acknowledged'

export interface AlertRow {
  readonly id: string
  readonly fingerprint: string
  readonly ruleId: string
  readonly rule: string
  readonly cluster: ClusterRef
  readonly severity: Severity
  readonly phase: StoredPhase
  readonly activeMs: number
  readonly startsMs: number | null
  readonly endsMs: number | null
  readonly evaluatedMs: number
  readonly value: number | null
  readonly peak: number | null
  readonly threshold: number
  readonly comparison: string
  readonly unit: string
  /** The labels of the series and of the rule, without alertname, severity and cluster. */
  readonly labels: Readonly<Record<string, string>>
  /** As stored, `summary` and `annotations` have no recorded text. `withQuotes` fills it in from `wordings`. */
  readonly summary: string
  readonly annotations: Readonly<Record<string, string>>
  readonly wordings?: Wordings | undefined
  readonly runbookUrl: string | null
  readonly groupKey: string
  readonly supersededBy: string | null
  readonly leaderChangeTerm: bigint | null
}

/** An alert with the JSON-serializable state that its state machine needs to resume after a restart. */
export interface AlertInput extends AlertRow {
  readonly state: unknown
}

export interface Acknowledged {
  readonly atMs: number
  readonly by: string
  readonly note: string
}

/** What an earlier release's text is about. Without any of the optional fields, it can be about any change. */
export interface EarlierSubject {
  readonly quotes: 'change' | 'gains' | 'error' | 'application' | 'field'
  readonly changeId?: string | undefined
  readonly key?: string | undefined
  /** The root of an application. */
  readonly root?: string | undefined
  readonly namespace?: string | undefined
  readonly name?: string | undefined
  /** When the alert began. */
  readonly sinceMs?: number | undefined
}

/** A text in which an earlier release has quoted the history. It is shown, hidden and purged as a whole (ADR 0170). */
export interface EarlierText {
  readonly id: number
  readonly rule: string
  readonly atMs: number
  readonly subject: EarlierSubject
  readonly text: string
}

export interface AcknowledgeableAlert extends AlertRow {
  readonly acknowledged: Acknowledged | null
  /** Set while the alert is held, to the time until which its input is known. */
  readonly asOfMs?: number | undefined
  /** Set if `rule` hides the rule's name from a viewer. Silences and channels match this name, which is never shown. */
  readonly matchedRule?: string | undefined
  /** The ID of the newest change that counted towards the alert. */
  readonly changeId?: string | undefined
  /** Set if the alert announces changes, to the newest one. */
  readonly change?: ChangeRecord | undefined
  /** Its last changes, oldest first. They include `change`. */
  readonly recentChanges?: readonly ChangeRecord[] | undefined
  readonly burst?: BurstChanges | undefined
}

export interface AlertTransitionInput {
  readonly alertId: string
  readonly kind: AlertTransitionKind
  readonly atMs: number
  readonly value: number | null
  readonly summary: string
  readonly wording?: Wording | undefined
}

/** New changes of a firing alert. They are queued in order with the transitions, and deleted once the notifier has them. */
export interface QueuedChanges {
  readonly alertId: string
  readonly kind: 'changes'
  readonly atMs: number
  readonly changes: readonly ChangeRecord[]
}

export type QueuedChangesRow = QueuedChanges & Pick<AlertTransitionRow, 'seq' | 'alert'>

/** A transition and the current state of its alert, which may have changed again since. */
export interface AlertTransitionRow extends AlertTransitionInput {
  readonly seq: number
  readonly by: string | null
  readonly note: string | null
  readonly alert: AcknowledgeableAlert
}

export interface AlertRuleRow {
  readonly id: string
  readonly name: string
  readonly source: 'builtin' | 'database' | 'settings'
  /** The rule as it was written, not validated. */
  readonly document: unknown
  readonly updatedMs: number
}

export interface AlertEngineRow {
  readonly owner: string | null
  /** Increases whenever a rule changes. */
  readonly rulesRevision: number
  /** When the rules were last evaluated. Null before the first evaluation. */
  readonly evaluatedMs: number | null
  /** An error that prevents the engine from evaluating any rule. */
  readonly error: string | null
}

export interface RuleError {
  readonly ruleId: string
  readonly clusterId: number
  readonly error: string
  readonly sinceMs: number
}

/** Limits which alerts are visible. Namespaces are matched against the alert's labels. */
export interface AlertScope {
  readonly clusters?: readonly string[]
  readonly namespaces?: readonly string[]
}

export interface AlertFilter {
  readonly within?: AlertScope
  readonly phases?: readonly StoredPhase[]
  readonly clusterId?: number
  readonly rule?: string
  readonly severity?: Severity
  readonly ids?: readonly string[]
  /** Matches only the alerts for which `isNotice` returns this. */
  readonly isNotice?: boolean
  /** Matches the alerts that were active at some time in this span. */
  readonly during?: { readonly fromMs: number; readonly toMs: number }
}

export interface AlertReader {
  /** Sorted by `activeMs`, newest first. `after` is the last alert of the previous page. */
  alerts(
    filter: AlertFilter,
    page: { limit: number; after: { activeMs: number; id: string } | null; withoutQuotes?: boolean },
  ): Promise<AcknowledgeableAlert[]>
  alert(id: string): Promise<AcknowledgeableAlert | null>
  alertCounts(): Promise<{ ruleId: string; clusterId: number; pending: number; firing: number }[]>
  /** Newest first. `beforeSeq` is the last entry of the previous page. */
  alertHistory(
    filter: { within?: AlertScope; clusterId?: number; rule?: string; alertId?: string },
    page: { limit: number; beforeSeq: number | null },
  ): Promise<AlertTransitionRow[]>
  /** The transitions and queued changes after `seq`, in order. The notifier reads these. */
  alertTransitionsAfter(seq: number, limit: number): Promise<(AlertTransitionRow | QueuedChangesRow)[]>
  /** Selects by ID, or returns a page in the order of IDs. */
  earlierTexts(
    cluster: ClusterRef,
    selection: { ids: readonly number[] } | { afterId: number; limit: number },
  ): Promise<EarlierText[]>
  alertRules(): Promise<AlertRuleRow[]>
  alertEngine(): Promise<AlertEngineRow>
  ruleErrors(): Promise<RuleError[]>
}

/** A lease on evaluating one cluster's rules. */
export interface AlertLease extends Ownership {
  readonly clusterId: number
}

export interface EvaluationReport {
  /** When all rules were last evaluated. */
  readonly evaluatedMs: number | null
  readonly error: string | null
}

export interface AlertShare {
  readonly leases: readonly AlertLease[]
  /** The IDs of the clusters that are configured in at least one running process. */
  readonly configured: readonly number[]
  /** The reports of the other processes that are evaluating at least one cluster. */
  readonly others: readonly EvaluationReport[]
}

/** A method that takes an `ownership` rejects with NOT_OWNER once another process has taken over that lease. */
export interface AlertWriter {
  /** Takes or renews the lease of the coordinator, the only process that notifies. Null if another process has it. */
  acquireAlerts(owner: string, ttlMs: number, isGone?: (owner: string) => boolean): Promise<Ownership | null>
  releaseAlerts(ownership: Ownership): Promise<void>
  /**
   * Registers this process as able to evaluate these clusters for `ttlMs`. Each cluster is assigned to one of the
   * registered processes. Returns the leases assigned to this process. An empty list releases all of them.
   */
  shareAlerts(
    owner: string,
    clusterIds: readonly number[],
    ttlMs: number,
    report: EvaluationReport,
  ): Promise<AlertShare>
  /** The alerts that were pending or firing after the last evaluation. */
  openAlerts(clusterId?: number): Promise<AlertInput[]>
  /** The cluster's stored feeds. No new feed may start before `fromMs`, up to which an earlier release reported changes. */
  ruleFeeds(clusterId: number): Promise<{ fromMs: number; feeds: RuleFeed[] }>
  /** Writes the alerts, transitions and rule errors of one evaluation in a single transaction. */
  writeEvaluation(
    ownership: Ownership | AlertLease,
    outcome: {
      alerts: readonly AlertInput[]
      steps: readonly (AlertTransitionInput | QueuedChanges)[]
      /**
       * Replaces the rule errors of the lease's cluster, or of all clusters with the coordinator's lease.
       * Null leaves the stored errors unchanged.
       */
      faults: readonly RuleError[] | null
      /** Replaces the feeds of the lease's cluster. They commit with the alerts, so each change is reported once. */
      feeds?: readonly RuleFeed[] | undefined
    },
  ): Promise<void>
  /** Stores the engine status that the UI shows. Also renews the lease if `ttlMs` is given. */
  reportEngine(ownership: Ownership, report: EvaluationReport & { ttlMs?: number }): Promise<void>
  /** Replaces the stored rules that come from the configuration file. */
  replaceSettingsRules(
    ownership: Ownership,
    rules: readonly { id: string; name: string; document: unknown }[],
  ): Promise<void>
  /** Deletes a limited number of alerts that ended before these times, with their transitions. Returns the count. */
  dropAlerts(ownership: Ownership, before: { resolvedMs: number; cancelledMs: number }): Promise<number>
}

export interface SavedRule {
  readonly id: string
  readonly name: string
  readonly source: 'builtin' | 'database'
  readonly document: unknown
}

export interface ChangedChannel extends ChannelRow {
  /** A new channel replaces nothing. */
  readonly replaces?: ChannelRow
}

export interface AlertOperator {
  /** Creates or replaces a rule. Rejects with BAD_REQUEST if another rule of that source has the name. */
  saveAlertRule(rule: SavedRule): Promise<void>
  /**
   * Saves a rule with the channels and silences that select it, in one transaction. An unchanged rule is null. It saves
   * nothing and returns false if a channel is no longer the one that it replaces.
   */
  saveTogether(items: {
    rule: SavedRule | null
    channels: readonly ChangedChannel[]
    silences: readonly SilenceRow[]
  }): Promise<boolean>
  /** Returns false if the rule does not exist. */
  deleteAlertRule(id: string): Promise<boolean>
  /** Replaces any earlier acknowledgement and adds a transition. Returns false if the alert does not exist. */
  acknowledgeAlert(alertId: string, acknowledged: { by: string; note: string }): Promise<boolean>
}

export interface AlertStore extends AlertWriter {
  close(): Promise<void>
}

/** How far a rule that reports each change has followed a cluster. */
export interface RuleFeed {
  readonly ruleId: string
  readonly document: unknown
}
