import type { Statements } from '../engine/statements'

/** A running instance writes texts that it has read earlier. These functions make it read them again first. */

/** The engine gets the new token with its next renewal, and then loads the cluster's alerts and changes again. */
export function rejectStaleEvaluations(statements: Statements, clusterId: number): void {
  statements.run('UPDATE alert_lease SET token = token + 1 WHERE cluster_id = ?').run(clusterId)
}

export function rejectStalePlans(statements: Statements): void {
  statements.run('UPDATE notify_state SET revision = revision + 1').run()
}
