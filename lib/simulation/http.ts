import type { IncomingMessage, ServerResponse } from 'node:http'
import { hexOfId } from '../core/int64'
import type { ServiceContext } from './services/node'

/** The HTTP endpoints on etcd's client port: `/health`, `/version` and `/metrics`. */

export function handleHttp(
  node: ServiceContext,
  startedMs: number,
  request: IncomingMessage,
  response: ServerResponse,
): void {
  const { status, type, body } = responseFor(request.url?.split('?')[0] ?? '', node, startedMs)
  response.writeHead(status, { 'content-type': type, 'content-length': Buffer.byteLength(body) })
  response.end(body)
}

function responseFor(path: string, node: ServiceContext, startedMs: number) {
  const { version, member } = node
  const json = 'application/json'
  if (path === '/metrics') {
    return { status: 200, type: 'text/plain; version=0.0.4; charset=utf-8', body: metricsText(node, startedMs) }
  }
  if (path === '/version') {
    const etcdcluster = `${version.split('.').slice(0, 2).join('.')}.0`
    return { status: 200, type: json, body: JSON.stringify({ etcdserver: version, etcdcluster }) }
  }
  if (path === '/health') {
    const reason = member.leaderId === 0n ? 'RAFT NO LEADER' : member.state.alarms.size > 0 ? 'ALARM' : ''
    const health = reason === '' ? 'true' : 'false'
    return { status: reason === '' ? 200 : 503, type: json, body: JSON.stringify({ health, reason }) }
  }
  return { status: 404, type: 'text/plain; charset=utf-8', body: '404 page not found\n' }
}

function metricsText(node: ServiceContext, startedMs: number): string {
  const { cluster, member, watchers, version, quotaBytes } = node
  const { keyspace } = member.state
  const alive = [...keyspace.range(new Uint8Array(1), new Uint8Array(1))].length
  const lines = node.moreMetrics?.(member, cluster, startedMs) ?? []
  const family = (name: string, type: 'gauge' | 'counter', values: readonly (readonly [string, number | bigint])[]) => {
    lines.push(`# TYPE ${name} ${type}`, ...values.map(([labels, value]) => `${name}${labels} ${value}`))
  }
  const gauge = (name: string, value: number | bigint) => family(name, 'gauge', [['', value]])
  const counter = (name: string, value: number | bigint) => family(name, 'counter', [['', value]])
  family('etcd_server_id', 'gauge', [[`{server_id="${hexOfId(member.id)}"}`, 1]])
  family('etcd_server_version', 'gauge', [[`{server_version="${version}"}`, 1]])
  gauge('etcd_server_has_leader', member.leaderId === 0n ? 0 : 1)
  gauge('etcd_server_is_leader', cluster.leader === member ? 1 : 0)
  gauge('etcd_server_is_learner', member.config.isLearner ? 1 : 0)
  counter('etcd_server_leader_changes_seen_total', cluster.elections.filter(({ atMs }) => atMs >= startedMs).length)
  gauge('etcd_server_proposals_committed_total', member.committedIndex)
  gauge('etcd_server_proposals_applied_total', member.appliedIndex)
  gauge('etcd_server_proposals_pending', 0)
  counter('etcd_server_proposals_failed_total', 0)
  gauge('etcd_server_quota_backend_bytes', quotaBytes)
  gauge('etcd_mvcc_db_total_size_in_bytes', keyspace.sizeBytes)
  gauge('etcd_mvcc_db_total_size_in_use_in_bytes', keyspace.sizeBytes)
  gauge('etcd_debugging_mvcc_keys_total', alive)
  gauge('etcd_debugging_mvcc_current_revision', keyspace.revision)
  gauge('etcd_debugging_mvcc_compact_revision', keyspace.compactRevision)
  gauge('etcd_debugging_auth_revision', node.auth.revision)
  gauge('etcd_debugging_mvcc_watcher_total', watchers.count)
  gauge('etcd_debugging_mvcc_slow_watcher_total', watchers.slowCount)
  gauge('process_start_time_seconds', startedMs / 1_000)
  return `${lines.join('\n')}\n`
}
