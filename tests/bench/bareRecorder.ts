import { systemClock } from '../../lib/core/clock'
import { connectMember, type KeyEvent, linearizableRead, scrapeMetrics, watchKeyspace } from '../../lib/etcd'
import { openSqlite } from '../../lib/store/sql/engine/sqlite'
import { clusterSettings } from '../support/collector/collectorHarness'

/**
 * A minimal recorder that serves as a baseline. Usage: `bareRecorder <endpoint> <file> <revision>`. It writes every
 * later event to three tables, with the collector's commit interval. It also polls the member as often as the collector
 * does, ignores the responses, and commits a heartbeat.
 */

const [endpoint = '', file = '', after = '0'] = process.argv.slice(2)
const commitIntervalMs = 40
const db = openSqlite(file, { busyTimeoutMs: 1_000 })
db.exec(`PRAGMA journal_mode = WAL; PRAGMA synchronous = FULL;
  CREATE TABLE key (id INTEGER PRIMARY KEY, key BLOB UNIQUE);
  CREATE TABLE value (id INTEGER PRIMARY KEY, bytes BLOB);
  CREATE TABLE change (revision INTEGER PRIMARY KEY, key_id INTEGER, value_id INTEGER, version INTEGER, at_ms INTEGER);
  CREATE INDEX change_key ON change (key_id, revision);`)
const insertKey = db.prepare('INSERT INTO key VALUES (?, ?) ON CONFLICT DO NOTHING')
const insertValue = db.prepare('INSERT INTO value VALUES (?, ?)')
const insertChange = db.prepare('INSERT INTO change VALUES (?, ?, ?, ?, ?)')
let waiting: KeyEvent[] = []
let id = 0
function write(): void {
  const events = waiting
  waiting = []
  db.writeTransaction(() => {
    for (const { key, value, modRevision, version } of events) {
      insertKey.run(++id, key)
      insertValue.run(id, value)
      insertChange.run(modRevision, id, id, version, Date.now())
    }
  })
}
const member = connectMember(endpoint, clusterSettings([endpoint]))
setInterval(() => Promise.allSettled([member.status(), linearizableRead(member)]), 1_000)
setInterval(() => Promise.allSettled([scrapeMetrics(endpoint, null, { wanted: new Set() })]), 5_000)
setInterval(() => insertValue.run(++id, null), 2_000)
const watched = watchKeyspace({
  settings: clusterSettings([endpoint]),
  afterRevision: BigInt(after),
  expectedClusterId: null,
  clock: systemClock,
  signal: new AbortController().signal,
})
for await (const item of watched) {
  if (item.kind !== 'events') continue
  if (waiting.length === 0) setTimeout(write, commitIntervalMs)
  waiting.push(...item.events)
}
