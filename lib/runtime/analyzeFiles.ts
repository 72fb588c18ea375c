import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { badFile } from '../archive/badFile'
import { parseMatch } from '../archive/metrics/importedSeries'
import { fileChecks } from '../archive/offline/fileChecks'
import { importedLogReader } from '../archive/offline/importedLogReader'
import { importFiles } from '../archive/offline/importFiles'
import type { InputFile } from '../archive/offline/inputFiles'
import { withSnapshot } from '../archive/snapshot/readSnapshot'
import { spaceUsage } from '../archive/snapshot/spaceUsage'
import { systemClock as clock } from '../core/clock'
import { knownBugs } from '../doctor/knownBugs'
import { analyzeStored } from '../history/analysis/analyzeStored'
import { NotableMessages } from '../incidents/evidence/notableMessages'
import { withMeasurements } from '../query/doctor/recordedFacts'
import type { FileResult } from '../query/report/fileSections'
import { reportData } from '../query/report/report'
import type { SnapshotUsage } from '../query/report/snapshotSection'
import { openAuditStore, openReader, openWriter } from '../store'

interface Options {
  readonly timeZone: string | undefined
  readonly match: string | undefined
  readonly mask: boolean
  readonly version: string
  readonly signal: AbortSignal
  readonly progress: (text: string) => void
  readonly onFile: (file: FileResult) => void
}

/** Implements `etcdscope analyze` on a temporary database. It reads no configuration. */
export async function analyzeFiles(paths: readonly string[], options: Options) {
  const { signal, version } = options
  const match = parseMatch(options.match)
  const folder = await mkdtemp(path.join(tmpdir(), 'etcdscope-analyze-'))
  const database = { databaseUrl: `file:${path.join(folder, 'analyze.db')}`, clock }
  const opened: { close(): Promise<void> }[] = []
  const track = <T extends (typeof opened)[number]>(store: T) => {
    opened.push(store)
    return store
  }
  try {
    const writer = track(await openWriter(database))
    const reader = track(await openReader(database))
    const store = track(await openAuditStore(database))
    const cluster = await writer.ensureCluster('saved-files', 'etcd', false)
    const files: FileResult[] = []
    const report = (name: string, result: string, isRead = false) => {
      files.push({ name, result, isRead })
      options.onFile({ name, result, isRead })
    }
    const target = { writer, reader, store, cluster, clock, scope: null, kubernetesPrefixes: [] }
    const snapshots: SnapshotUsage[] = []
    async function onSnapshot({ name, path }: InputFile): Promise<void> {
      const reading = { ...options, env: {}, log: () => undefined }
      snapshots.push({ name, ...(await withSnapshot(path, reading, spaceUsage)) })
      report(name, 'An etcd snapshot.', true)
    }
    const notable = new NotableMessages()
    const onLog = () => notable.addLog()
    const found = await importFiles(paths, { ...options, ...target, match, folder, report, onSnapshot, onLog })
    if (found === null && snapshots.length === 0)
      throw badFile('No etcd log, metrics, configuration, snapshot or etcdctl output was found.')
    const { members = [], unidentified = [], span = null } = found ?? {}
    options.progress('Looking for incidents')
    // Analyze as of a time at which all data has settled, even if the members' clocks are ahead.
    const nowMs = Math.max(clock.nowMs(), (span?.toMs ?? 0) + 3_600_000)
    const imported = span === null ? reader : await importedLogReader(reader, cluster, span)
    await analyzeStored(
      { ...database, clock: { ...clock, nowMs: () => nowMs }, reader: imported, signal },
      cluster.name,
    )
    const [from, to] = span === null ? ['1m', 'now'] : [String(span.fromMs), String(span.toMs)]
    const unmatched = unidentified.flatMap(({ name, sources }) => (sources.some((one) => !one.isHearsay) ? name : []))
    const data = await reportData(
      { reader, version, signal, nowMs },
      { cluster: cluster.name, from, to, mask: options.mask ? 'true' : 'false' },
      members.map(
        ({
          name,
          version = null,
          dbSizeBytes = null,
          quotaBytes = null,
          clientUrls,
          peerUrls = [],
          isRemoved,
          isLearner,
        }) => ({
          name,
          version,
          dbSizeBytes,
          quotaBytes,
          clientUrls,
          peerUrls: [...peerUrls],
          note: isRemoved ? 'removed' : isLearner ? 'learner' : undefined,
          noQuota: (quotaBytes ?? 0) < 0,
          knownBugs: [...knownBugs(version ?? '')],
        }),
      ),
      unidentified.map(({ name }) => name),
    )
    const withoutLog = members.flatMap(({ name, events }) => (events.length === 0 ? name : []))
    const endMs = span?.toMs ?? clock.nowMs()
    const checks = await fileChecks(members, unidentified, endMs, clock.nowMs(), (some) =>
      withMeasurements(reader, cluster, some, endMs, 'in the last hour of the files'),
    )
    const input = {
      files,
      snapshots,
      hasMembers: found !== null,
      withoutLog,
      unmatched,
      hasTimes: span !== null,
      checks,
      notable: notable.list(),
    }
    return { ...data, nowMs: clock.nowMs(), input }
  } finally {
    await Promise.allSettled(opened.map((one) => one.close()))
    await rm(folder, { recursive: true, force: true })
  }
}
