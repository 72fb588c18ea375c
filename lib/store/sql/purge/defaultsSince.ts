import type { DefaultsInUse } from '../../interfaces/purge'
import { int } from '../engine/columns'
import type { Statements } from '../engine/statements'

/** Notes since when a cluster's changes have passed the default redactions. An older version of them does not count. */

const versions: Readonly<Record<keyof DefaultsInUse, string>> = {
  /**
   * A purge need not try these again (ADR 0180). The bundler sets a hash of the source, because any build can find more.
   */
  defaults: process.env.BUNDLED_SOURCE_HASH ?? 'source',
  /** Raise this when the detector finds more. Reads then check older summaries, and Settings advises a purge. */
  credentials: 'rule 2',
}
const kinds = ['defaults', 'credentials'] as const
type Kind = (typeof kinds)[number]

const ofCluster = (kind: Kind, clusterId: number) => `${kind} of cluster ${clusterId} in `
const nameOf = (kind: Kind, clusterId: number) => `${ofCluster(kind, clusterId)}${versions[kind]}`

/** Returns the time of the first such change, or Infinity if there is none. */
export const defaultsSinceMs = (statements: Statements, clusterId: number, kind: Kind): number =>
  statements.select(int('value')).from('upkeep WHERE name = ?').get(nameOf(kind, clusterId)) ?? Infinity

/** Call this before anything is recorded with new settings. Returns whether more credentials are recognized from now on. */
export function noteDefaults(statements: Statements, clusterId: number, inUse: DefaultsInUse): boolean {
  const isNew = inUse.credentials && defaultsSinceMs(statements, clusterId, 'credentials') === Infinity
  const lastMs = statements.select(int.orNull('max(last_ms)')).from('epoch WHERE cluster_id = ?').get(clusterId) ?? -1
  for (const kind of kinds) {
    const name = nameOf(kind, clusterId)
    statements
      .run('DELETE FROM upkeep WHERE name LIKE ? AND name <> ?')
      .run(`${ofCluster(kind, clusterId)}%`, inUse[kind] ? name : '')
    if (inUse[kind])
      statements.run('INSERT INTO upkeep (name, value) VALUES (?, ?) ON CONFLICT DO NOTHING').run(name, lastMs + 1)
  }
  return isNew && lastMs >= 0
}

/** Call this when a purge has applied these defaults to all changes before `sinceMs`. */
export function noteDefaultsApplied(
  statements: Statements,
  clusterId: number,
  applied: DefaultsInUse,
  sinceMs: number,
): void {
  if (applied.defaults && sinceMs < Infinity)
    statements
      .run('UPDATE upkeep SET value = 0 WHERE name = ? AND value = ?')
      .run(nameOf('defaults', clusterId), sinceMs)
  // An archived cluster has no collector that would note the rule.
  if (applied.credentials) statements.upsert('upkeep', 'name', 'value').run(nameOf('credentials', clusterId), 0)
}
