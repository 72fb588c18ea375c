import { METADATA_SCOPE, type SharedLock } from '../database'

/**
 * The advisory lock that serializes writers. A transaction without a scope (see ../database.ts) takes it exclusively. A
 * transaction with a scope takes it in shared mode, and waits only for others of the same scope. A cluster that has its
 * own schema also has its own locks.
 */

const writersLock = 7_310_579_628
const partOffsets = { words: 2, pulses: 3, metadata: METADATA_SCOPE } as const satisfies Record<SharedLock, number>
const lockId = (offset: number, clusterId: number | null) =>
  BigInt(writersLock + offset) + (BigInt(clusterId ?? 0) << 34n)
/** The server ends a paused process's transaction after this long, to free its locks before its lease expires. */
const idleTransactionMs = 5_000

const lock = (id: bigint) => `SELECT pg_advisory_xact_lock(${id})`

/**
 * Takes `writersLock` exclusively. A waiting lock request blocks all later requests, so each attempt times out after
 * half a second and is retried. Otherwise, one cluster's long transaction would stall the other clusters.
 */
const lockAllWriters = (
  id: bigint,
) => `DO $$ DECLARE patience text := current_setting('lock_timeout'); started timestamptz := clock_timestamp();
  BEGIN
    PERFORM set_config('lock_timeout', '500', true);
    LOOP BEGIN
      PERFORM pg_advisory_xact_lock(${id});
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
export const endStalledWriters = (clusterId: number | null) => `SELECT pg_terminate_backend(pid) FROM pg_stat_activity
  WHERE datname = current_database() AND usename = current_user AND state = 'active' AND wait_event = 'ClientRead'
    AND query_start < clock_timestamp() - interval '${idleTransactionMs} ms'
    AND pid IN (SELECT pid FROM pg_locks
      WHERE locktype = 'advisory' AND granted AND (classid::bigint << 32 | objid::bigint) = ${lockId(0, clusterId)})`

export const lockPart = (part: SharedLock, clusterId: number | null = null): string =>
  lock(lockId(partOffsets[part], part === 'words' ? clusterId : null))

/** The statements that follow BEGIN in every write transaction. */
export function transactionPreamble(scope: number | undefined, clusterId: number | null = null): string[] {
  const writers = lockId(0, clusterId)
  const common = [`SET LOCAL idle_in_transaction_session_timeout = ${idleTransactionMs}`]
  if (scope === undefined) return [...common, lockAllWriters(writers)]
  const own = lockId(scope < 0 ? scope : 1_000 + scope, clusterId)
  return [...common, `SELECT pg_advisory_xact_lock_shared(${writers})`, lock(own)]
}
