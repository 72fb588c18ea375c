import type { SpaceUse } from '@/lib/contract'

/** Every table, by what Settings counts it as and by how long its rows stay. A test fails for a table that is missing. */
export const tableLifetimes: Readonly<Record<SpaceUse, Readonly<Record<string, readonly string[]>>>> = {
  changes: {
    'The retention period of its class': ['change'],
    'As long as its changes': ['change_block', 'late_change', 'removed', 'summary_fresh', 'summary_page'],
    'As long as its changes, or the Degraded states of its workload': ['key', 'key_before'],
    'Forever, with at most one row per second that was not observed': ['unobserved'],
    'Until the cleanup after its last change has expired': ['value'],
  },
  chain: { 'Forever, but the links of expired changes are merged': ['chain_link', 'replaced_heads'] },
  audit: {
    '`audit.keep`': ['audit_load', 'audit_notable'],
    '`audit.keep`, after which pages without a kept author are merged': ['audit_page'],
    'As long as its change, or `audit.keepAuthors`': ['audit_match'],
    'Forever, with one row per client, author or connected period': ['audit_word', 'audit_period'],
  },
  counts: {
    '400 days, and ten-second counts as long as routine changes': ['activity'],
    '400 days': ['period_sum'],
  },
  workloads: {
    'As long as the changes of its object, or its Degraded states': ['workload'],
    '400 days, or until the changes of an object that never failed have expired': [
      'workload_step',
      'workload_insight',
      'pod_step',
      'owned_object',
    ],
    '400 days, or as long as the edit that started it': ['rollout'],
    'Until it is replaced': ['derivation', 'workload_checkpoint'],
  },
  metrics: {
    '1, 14 or 400 days, by resolution': ['sample', 'sample_scrape', 'sample_page', 'sample_rollup'],
    'Forever, with one row per series or change of state': ['series', 'member_state', 'leader_change'],
  },
  logs: { '`keepLogs`': ['log_line', 'log_count', 'log_source'] },
  alerts: {
    '400 days after the alert has resolved': ['alert', 'alert_transition', 'alert_acknowledgement', 'earlier_text'],
    '7 days after it was sent': ['notification', 'notification_alert'],
    '30 days after its end': ['silence'],
    'As long as configuration': ['incident', 'problem'],
    'Forever, but operations for 400 days, and only the newest backup checks': ['analysis_result', 'incident_note'],
    'Until a user deletes it': ['alert_rule', 'channel'],
    'Until it is replaced': [
      'alert_engine',
      'alert_feed',
      'alert_lease',
      'alert_rule_fault',
      'channel_health',
      'notify_group',
      'notify_state',
      'analysis_progress',
      'analysis_queue',
      'problem_progress',
    ],
  },
  other: {
    Forever: ['epoch', 'gap', 'operator_log', 'label'],
    'As long as configuration': ['auth_change'],
    'Until it ends, or a user deletes it': ['cluster', 'user', 'api_token', 'session', 'sign_in_link'],
    'Until it is replaced': [
      'api_resource',
      'auth_state',
      'horizon',
      'lease',
      'pulse',
      'resource_cursor',
      'retention_policy',
      'retention_state',
      'snapshot',
      'upkeep',
    ],
  },
}
