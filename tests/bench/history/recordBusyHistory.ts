/**
 * Records the busy cluster with its audit log, metrics and polls. It runs in the directory of the checkout whose code
 * writes the database, because a version cannot open a later format. The arguments are the URL, the number of changes,
 * the time of the first one and the shape.
 */
import path from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { hourMs } from '../../../lib/core/time/lengths'
import { createRandom } from '../../../lib/demo/random'
import { busyCluster } from '../../support/history/busyCluster'

const own = (file: string) => import(path.resolve(`${file}.ts`))
const { openAgedHistory } = await own('tests/support/history/agedHistory')
const { keepAll } = await own('lib/contract/index')
const { memberStory } = await own('lib/demo/history/memberStory')
const { recordMetrics } = await own('lib/demo/history/recordMetrics')
const { recordPolls } = await own('lib/demo/history/recordPolls')

const [databaseUrl, wanted, startMs] = [process.argv[2], Number(process.argv[3]), Number(process.argv[4])]
const history = await openAgedHistory(databaseUrl, startMs)
// A collector notes these when it starts, except in earlier versions.
await history.writer.noteSealKey?.(1)
await history.writer.noteDefaults?.(history.cluster, { defaults: true, credentials: true })
const readings = []
let changes = 0

function* batches() {
  for (const batch of busyCluster(startMs, 1, process.argv[5] === 'wide')) {
    for (const { events } of batch.commits) changes += events.length
    readings.push({ atMs: batch.atMs, revision: batch.commits.at(-1).revision, compactRevision: 0n, sizeBytes: 6e7 })
    yield batch
    if (changes >= wanted) return
  }
}

const remaining = batches()
const members = [1, 2, 3].map((at) => ({ id: `a${at}`, name: `control-plane-${at}`, dbSizeBytes: 6e7 }))
const { writer, cluster } = history
for (let fromMs = startMs, term = 9n; changes < wanted; term += 7n) {
  await history.record(remaining, fromMs + 12 * hourMs)
  const toMs = readings.at(-1).atMs
  const story = memberStory(toMs, term)
  const random = createRandom(1).next
  const past = { writer, cluster, fromMs, toMs, story, members, maxFiles: 65_536, readings: [...readings], random }
  // The next part begins at this revision. Without it, its first scrape would count all earlier writes again.
  readings.splice(0, readings.length - 1)
  await recordMetrics(past)
  await recordPolls(past)
  // Nothing is pruned, but a run of retention also takes the census.
  await history.expire(toMs, keepAll)
  console.error(`  ${changes.toLocaleString('en')} of ${wanted.toLocaleString('en')} changes`)
  fromMs = toMs
}
await history.close()
// A collector rolls its samples up as they arrive, and leaves these marks. Without them, charts read raw samples.
const db = new DatabaseSync(databaseUrl.slice('file:'.length))
const rolledMs = Math.floor(readings[0].atMs / hourMs) * hourMs
for (const level of [60, 600])
  db.prepare('INSERT INTO upkeep (name, value) VALUES (?, ?)').run(`rolled:${level}`, rolledMs)
db.close()
process.exit()
