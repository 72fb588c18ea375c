import type { AuthEdit } from '../../../contract'
import type { AuthChangeInput, AuthChangeQuery, AuthState } from '../../interfaces/authHistory'
import { flag, int, json, mapped } from '../engine/columns'
import type { Statements } from '../engine/statements'

/** The tables of etcd's own users and roles. Writes run in the caller's transaction. */

// Only `putAuth` writes these documents.
const changeColumns = {
  id: int,
  fromMs: int,
  toMs: int,
  widens: flag,
  edit: mapped(json('document'), (edit) => edit as AuthEdit),
}
const stateColumns = mapped({ sinceMs: int, document: json }, ({ sinceMs, document }) => ({
  ...(document as AuthState),
  sinceMs,
}))

export function putAuth(
  statements: Statements,
  clusterId: number,
  state: AuthState,
  changes: readonly AuthChangeInput[],
): void {
  const insert = statements.insert('auth_change', 'cluster_id, from_ms, to_ms, widens, document')
  for (const { fromMs, toMs, widens, edit } of changes)
    insert.run(clusterId, Math.floor(fromMs), Math.ceil(toMs), Number(widens), JSON.stringify(edit))
  const keepStart = 'ON CONFLICT (cluster_id) DO UPDATE SET document = excluded.document'
  statements
    .insert('auth_state', 'cluster_id, since_ms, document', keepStart)
    .run(clusterId, Math.floor(state.readMs), JSON.stringify(state))
}

export const readAuthState = (statements: Statements, clusterId: number) =>
  statements.select(stateColumns).from('auth_state WHERE cluster_id = ?').get(clusterId) ?? null

export function readAuthChanges(statements: Statements, clusterId: number, query: AuthChangeQuery) {
  const { fromMs, toMs, limit, beforeId = Number.MAX_SAFE_INTEGER, onlyWidening } = query
  const select = statements.select(changeColumns).from(`auth_change
    WHERE cluster_id = ? AND to_ms >= ? AND from_ms <= ? AND id < ? ${onlyWidening ? 'AND widens' : ''}
    ORDER BY id DESC LIMIT ?`)
  return statements.together(select, clusterId, Math.floor(fromMs), Math.ceil(toMs), beforeId, limit)
}

/** The state stays, because the next read is compared with it. */
export function dropAuthChanges({ run }: Statements, clusterId: number, beforeMs: number): void {
  const { changes } = run('DELETE FROM auth_change WHERE cluster_id = ? AND to_ms < ?').run(clusterId, beforeMs)
  if (changes > 0) run('UPDATE auth_state SET since_ms = ? WHERE cluster_id = ?').run(beforeMs, clusterId)
}
