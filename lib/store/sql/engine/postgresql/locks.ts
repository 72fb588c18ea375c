import type { SharedLock } from '../database'

/**
 * The advisory lock that serializes writers. A transaction without a scope (see ../database.ts) takes it exclusively. A
 * transaction with a scope takes it in shared mode, and waits only for others of the same scope.
 */

const writersLock = 7_310_579_628
const partLocks = { words: writersLock + 2, pulses: writersLock + 3 } as const satisfies Record<SharedLock, number>
/** The server ends a paused process's transaction after this long, to free its locks before its lease expires. */
const idleTransactionMs = 5_000

const lock = (id: number) => `SELECT pg_advisory_xact_lock(${id})`

/**
 * Takes `writersLock` exclusively. A waiting lock request blocks all later requests, so each attempt times out after
 * half a second and is retried. Otherwise, one cluster's long transaction would stall the other clusters.
 */
const lockAllWriters = `DO $$ DECLARE patience text := current_setting('lock_timeout'); started timestamptz := clock_timestamp();
  BEGIN
    PERFORM set_config('lock_timeout', '500', true);
    LOOP BEGIN
      PERFORM pg_advisory_xact_lock(${writersLock});
      EXIT;
    EXCEPTION WHEN lock_not_available THEN
      IF patience <> '0' AND clock_timestamp() > started + patience::interval THEN RAISE; END IF;
      PERFORM pg_sleep(0.5);
    END; END LOOP;
    PERFORM set_config('lock_timeout', patience, true);
  END $$`

/**
 * Ends the sessions of writers that stopped between preparing a statement and running it. The server counts such a
 * session as active, so neither of its timeouts ends it, and it would keep its locks until its process resumes.
 */
export const endStalledWriters = `SELECT pg_terminate_backend(pid) FROM pg_stat_activity
  WHERE datname = current_database() AND usename = current_user AND state = 'active' AND wait_event = 'ClientRead'
    AND query_start < clock_timestamp() - interval '${idleTransactionMs} ms'
    AND pid IN (SELECT pid FROM pg_locks
      WHERE locktype = 'advisory' AND granted AND (classid::bigint << 32 | objid::bigint) = ${writersLock})`

export const lockPart = (part: SharedLock): string => lock(partLocks[part])

/** The statements that follow BEGIN in every write transaction. */
export function transactionPreamble(scope: number | undefined): string[] {
  const common = [`SET LOCAL idle_in_transaction_session_timeout = ${idleTransactionMs}`]
  if (scope === undefined) return [...common, lockAllWriters]
  const own = scope < 0 ? writersLock + scope : writersLock + 1_000 + scope
  return [...common, `SELECT pg_advisory_xact_lock_shared(${writersLock})`, lock(own)]
}
