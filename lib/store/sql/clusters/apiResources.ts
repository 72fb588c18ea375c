import type { ApiResourceRow } from '../../interfaces/apiResources'
import { flag, json, mapped, text } from '../engine/columns'
import type { Statements } from '../engine/statements'

/** Implements `saveApiResources` inside the caller's transaction. */
export function putApiResources(statements: Statements, clusterId: number, rows: readonly ApiResourceRow[]): void {
  const put = statements.upsert('api_resource', 'cluster_id, resource', 'api_version, kind, namespaced, short_names')
  for (const { resource, apiVersion, kind, namespaced, shortNames } of rows) {
    put.run(clusterId, resource, apiVersion, kind, namespaced ? 1 : 0, JSON.stringify(shortNames))
  }
}

export function readApiResources(statements: Statements, clusterId: number): ApiResourceRow[] {
  return statements
    .select({ resource: text, apiVersion: text, kind: text, namespaced: flag, shortNames: mapped(json, namesOf) })
    .from('api_resource WHERE cluster_id = ? ORDER BY resource')
    .all(clusterId)
}

function namesOf(parsed: unknown): string[] {
  return Array.isArray(parsed) ? parsed.filter((name) => typeof name === 'string') : []
}
