import { DatabaseSync, StatementSync } from 'node:sqlite'
import { MessagePort } from 'node:worker_threads'

/** Fails SQL statements of this thread below the store's engines: in the SQLite driver, or on the PostgreSQL server. */

export interface Fault {
  /** The number of the first statement that fails, from 0. */
  readonly at: number
  /** Every later write fails too until the repair, and every later read if the first failure was a read. */
  readonly isLasting: boolean
  /** The database ends the transaction by itself. PostgreSQL does that by ending the session. */
  readonly rollsBack: boolean
}

export const faultModes = [false, true].flatMap((isLasting) =>
  [false, true].map((rollsBack) => ({ isLasting, rollsBack })),
)

export interface StatementFaults {
  /** The statements so far, including those that failed. */
  readonly statements: readonly string[]
  readonly failures: number
  repair(): void
  /** Removes the injection. */
  stop(): void
}

const isRead = (sql: string) => /^\s*(SELECT|WITH)\b/i.test(sql) && !/\b(INSERT|UPDATE|DELETE)\b/.test(sql)
/** These need no disk. */
const isExempt = (sql: string) => /^\s*(ROLLBACK|BEGIN ISOLATION|BEGIN$|SET |PRAGMA (?!wal_checkpoint))/.test(sql)

export function injectFaults(fault: Fault | null): StatementFaults {
  const statements: string[] = []
  let failures = 0
  let failing: 'nothing' | 'writes' | 'all' = 'nothing'
  function fails(sql: string): boolean {
    if (isExempt(sql)) return false
    const isFirst = statements.push(sql) - 1 === fault?.at
    if (isFirst && fault.isLasting) failing = isRead(sql) ? 'all' : 'writes'
    const isFailed = isFirst || failing === 'all' || (failing === 'writes' && !isRead(sql) && !sql.startsWith('BEGIN'))
    failures += Number(isFailed)
    return isFailed
  }
  const restores = [inSqlite(fails, fault), inPostgresql(fails, fault)]
  return {
    statements,
    get failures() {
      return failures
    },
    repair() {
      failing = 'nothing'
    },
    stop: () => void restores.map((restore) => restore()),
  }
}

function replace(target: object, methods: object): () => void {
  const before = Object.fromEntries(Object.keys(methods).map((name) => [name, target[name]]))
  Object.assign(target, methods)
  return () => void Object.assign(target, before)
}

/** The connection of each statement. Statements are prepared before any fault is injected. */
const connections = new WeakMap<StatementSync, DatabaseSync>()

/** Call it before a store is opened. Returns a function that undoes it. */
export function trackConnections(): () => void {
  const { prepare } = DatabaseSync.prototype
  return replace(DatabaseSync.prototype, {
    prepare(...args) {
      const statement = prepare.apply(this, args)
      connections.set(statement, this)
      return statement
    },
  })
}

function inSqlite(fails: (sql: string) => boolean, fault: Fault | null): () => void {
  const { exec } = DatabaseSync.prototype
  function check(db: DatabaseSync | undefined, sql: string): void {
    if (!fails(sql)) return
    if (fault.rollsBack && db?.isTransaction) exec.call(db, 'ROLLBACK')
    const [message, errcode] = isRead(sql) ? ['disk I/O error', 266] : ['database or disk is full', 13]
    throw Object.assign(new Error(message), { code: 'ERR_SQLITE_ERROR', errcode })
  }
  const checked = (run) =>
    function (this: StatementSync, ...values) {
      check(connections.get(this), this.sourceSQL)
      return run.apply(this, values)
    }
  const methods = ['run', 'get', 'all', 'iterate'].map((name) => [name, checked(StatementSync.prototype[name])])
  const restores = [
    replace(StatementSync.prototype, Object.fromEntries(methods)),
    replace(DatabaseSync.prototype, {
      exec(sql: string) {
        check(this, sql)
        return exec.call(this, sql)
      },
    }),
  ]
  return () => void restores.map((restore) => restore())
}

/** Replaces a statement on its way to the driver's thread with one that makes the server fail. */
function inPostgresql(fails: (sql: string) => boolean, fault: Fault | null): () => void {
  const { postMessage } = MessagePort.prototype
  const failure = (sql: string) =>
    fault.rollsBack
      ? 'DO $$ BEGIN PERFORM pg_terminate_backend(pg_backend_pid()); END $$'
      : `DO $$ BEGIN RAISE 'injected' USING ERRCODE = '${isRead(sql) ? '58030' : '53100'}'; END $$`
  const statement = (one) => (fails(one.text) ? { ...one, text: failure(one.text), values: [] } : one)
  function requestOf(request) {
    if (request?.kind === 'rows') return { ...request, requests: request.requests.map(statement) }
    if (request?.text !== 'COMMIT') return request?.text === undefined ? request : statement(request)
    return fails('COMMIT') ? { kind: 'script', text: `ROLLBACK; ${failure('COMMIT')}` } : request
  }
  return replace(MessagePort.prototype, {
    postMessage(message, ...rest) {
      const sent = Array.isArray(message?.runs)
        ? { ...message, runs: message.runs.map(statement), request: requestOf(message.request) }
        : message
      return postMessage.call(this, sent, ...rest)
    },
  })
}
