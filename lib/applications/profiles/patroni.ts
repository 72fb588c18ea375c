import { parseContainer } from '../../kubernetes/decode/recogniseValue'
import { postgresqlPasswords } from '../../kubernetes/redact/redactText'
import { fieldOf, type Profile } from '../profile'
import { assessPatroni, explainPromotion, findRepromotions } from './patroniState'

function requestSummary(request: unknown): string {
  const [leader, member, at] = ['leader', 'member', 'scheduled_at'].map((name) => fieldOf(request, name))
  if (!leader && !member) return 'request cleared'
  const fromTo = `${leader ? ` from ${leader}` : ''}${member ? ` to ${member}` : ''}`
  return `${leader ? 'switchover' : 'failover'} requested${fromTo}${at ? ` at ${at}` : ''}`
}

function historySummary(rows: unknown): string | null {
  const last: unknown = Array.isArray(rows) ? rows.at(-1) : null
  return Array.isArray(last) ? `timeline ${Number(last[0]) + 1} started${last[4] ? ` on ${last[4]}` : ''}` : null
}

const config =
  /"(loop_wait|maximum_lag_on_failover|standby_cluster)"\s*:|"postgresql"\s*:\s*\{.*"(parameters|use_pg_rewind|use_slots|pg_hba)"/s

/** Patroni with `etcd3`. Its root is `/NAMESPACE/SCOPE/`, followed by a group number with Citus. */
export const patroni: Profile = {
  name: 'patroni',
  title: 'Patroni',
  leaderKey: 'leader',
  keys: [
    {
      key: 'members/{name}',
      value: /"(conn_url|api_url)"\s*:.*"(role|state)"\s*:/s,
      resource: 'members',
      role: 'instance',
      type: 'status',
      noise: ['xlog_location', 'receive_lsn', 'replay_lsn'],
      notable: ['role'],
      nameOf: ({ application, parts }) => `${application}/${parts[0]}`,
    },
    {
      key: 'config',
      value: config,
      resource: 'config',
    },
    {
      key: 'failover',
      value: /^\{\s*("(leader|member|scheduled_at)"|\}$)/,
      resource: 'failover',
      type: 'event',
      summaryOf: requestSummary,
    },
    { key: 'sync', value: /"sync_standby"\s*:|^\{\}$/, resource: 'sync', type: 'status' },
    {
      key: 'history',
      value: /^\[\s*\[\s*\d+\s*,\s*\d+\s*,\s*"/,
      resource: 'history',
      type: 'status',
      summaryOf: historySummary,
    },
    { key: 'status', value: /"optime"\s*:/, resource: 'status', type: 'heartbeat' },
    { key: 'optime/leader', value: /^\d+$/, resource: 'status', type: 'heartbeat' },
    { key: 'initialize', value: /^(\d{18,20})?$/, resource: 'initialize', type: 'status' },
    { key: 'failsafe', value: /\/patroni"/, resource: 'failsafe', type: 'status' },
  ],
  redaction: [
    {
      name: 'patroni',
      applies: ({ text, type }, value) =>
        type === null &&
        text.endsWith('/config') &&
        (value === null || /"(postgresql|standby_cluster)"/.test(value.toString())),
      // Any application can mention PostgreSQL in a key of this name.
      isCertain: (_, value) =>
        config.test(value.toString('utf8', 0, 16_384)) && parseContainer(value.toString()) !== undefined,
      fields: ['**.password', '**.ssl_passphrase_command'],
      text: postgresqlPasswords,
    },
  ],
  explain: explainPromotion,
  interruptions: findRepromotions,
  assess: assessPatroni,
}
