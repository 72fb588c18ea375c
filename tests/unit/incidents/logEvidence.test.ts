// @module-tag exhaustive
// @module-tag replay

import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import type { Incident } from '@/lib/contract'
import { systemClock } from '@/lib/core/clock'
import { detectors } from '@/lib/incidents/detectors'
import { createLogParser } from '@/lib/logs/parse/logParser'
import { openAuditStore, openReader, openWriter } from '@/lib/store'
import { analyzedQueries } from '../../support/history/analyzedQueries'
import type { FaultRecording } from '../../support/history/faultRecording'
import { faultRecordings, replayFault } from '../../support/history/recordedFaults'
import { isLongRun, shortOrLong } from '../../support/longRun'

const unreachable = /connection refused|i\/o timeout|lost (the )?TCP streaming connection|on stream .*EOF/
/**
 * The words with which etcd states each injected fault, model-labelled from the scenarios. A small slow request is
 * only an effect, so a scenario that logs nothing else has no row and counts as a miss.
 */
const showsFault: readonly (readonly [scenario: RegExp, quote: RegExp])[] = [
  [/^(killed|stopped|unstarted)-member|^two-members-killed|^restart-loop|^killed-leaders/, unreachable],
  [/^(changed-address|cut-link|isolated-member)/, unreachable],
  [/^(lists-exhaust-memory|unpaginated-lists|large-values)/, /(range|put|txn).* \d[\d.]* (KiB|MiB)/],
  [/^connection-leak/, /too many open files/],
  [/^corrupted-value/, /hash|CORRUPT/],
  [/^damaged-wal/, /crc mismatch/],
  [/-quota/, /no space|quota|NOSPACE/],
  [/^full-disk/, /no space left on device/],
  [/-certificate/, /x509|certificate/],
  [/^member-starts-new-cluster/, /cluster ID mismatch/],
  [/^removed-member/, /removed/],
  [/^unknown-flag/, /flag provided but not defined/],
  [/^(slow|hung)-.*disk/, /slow fdatasync|sync duration|slow disk/],
  [/^(total-outage|cluster-never-formed|unstarted-learner)/, unreachable],
  [/^emptied-data/, /already been bootstrapped/],
  [/^vanished-data/, /no such file or directory/],
  [/^two-damaged/, /failed to recover v3 backend/],
  [/^zeroed-database/, /Page expected to be/],
  [/^enabled-authentication/, /user name is empty/],
]

async function replay(recordings: readonly FaultRecording[]) {
  const folder = await mkdtemp(path.join(tmpdir(), 'etcdscope-evidence-'))
  const options = { databaseUrl: `file:${path.join(folder, 'etcdscope.db')}`, clock: systemClock }
  const writer = await openWriter(options)
  const [logStore, reader] = [await openAuditStore(options), await openReader(options)]
  const results: { truth: FaultRecording['truth']; hasWarnings: boolean; incidents: Incident[] }[] = []
  try {
    for (const recording of recordings) {
      const { truth, logs } = recording
      // Only detectors read the changes.
      const cluster = await replayFault(writer, { ...recording, changes: [] })
      const entries = Object.entries(logs).flatMap(
        ([member, text]) => createLogParser({ member, timeZone: 'UTC' }).parse(text.split('\n'), truth.toMs).entries,
      )
      await logStore.appendLog(cluster, entries)
      const { items } = await analyzedQueries(options).incidents(
        { reader, nowMs: truth.toMs, version: '' },
        { cluster: cluster.name, from: String(truth.fromMs), to: String(truth.toMs) },
      )
      const hasWarnings = entries.some(
        ({ atMs, level }) => atMs >= truth.faultFromMs && atMs <= truth.faultToMs && /warn|error|fatal/.test(level),
      )
      results.push({ truth, hasWarnings, incidents: items })
    }
    return results
  } finally {
    await Promise.all([logStore.close(), reader.close(), writer.close()])
    await rm(folder, { recursive: true, force: true })
  }
}

it('without detectors, incidents quote the injected fault, and harmless scenarios notify nobody', async () => {
  const switchedOff = detectors.splice(0)
  onTestFinished(() => void detectors.push(...switchedOff))
  const results = await replay(shortOrLong(() => faultRecordings('-1.'), faultRecordings)())
  const all = results.flatMap(({ incidents }) => incidents)
  expect(new Set(all.flatMap(({ causes }) => causes.map(({ kind }) => kind)))).toEqual(new Set(['unknown']))

  const graded = results
    .filter(({ truth, hasWarnings }) => truth.kinds.length > 0 && hasWarnings)
    .map(({ truth, incidents }) => {
      const quotes = incidents.flatMap(({ logGroups = [] }) => logGroups)
      const pattern = showsFault.find(([scenario]) => scenario.test(truth.scenario))?.[1]
      const isShown = quotes.some(
        ({ text, members, peers }) =>
          pattern?.test(text) &&
          (truth.members.length === 0 || truth.members.some((name) => [...members, ...peers].includes(name))),
      )
      const texts = quotes.map(({ text }) => text).join(' | ')
      return { isShown, line: `${isShown ? 'shown' : 'missed'} ${truth.scenario}-${truth.seed}: ${texts}` }
    })
  const shown = graded.filter(({ isShown }) => isShown).length
  const report = `${graded.map(({ line }) => line).join('\n')}\n${shown} of ${graded.length} faults are shown.\n`
  if (isLongRun) process.stdout.write(report)
  expect(shown / graded.length, report).toBeGreaterThanOrEqual(0.5)

  const harmless = results.filter(({ truth }) => truth.kinds.length === 0)
  expect(harmless.length).toBeGreaterThanOrEqual(4)
  expect(harmless.flatMap(({ incidents }) => incidents).filter(({ severity }) => severity !== 'info')).toEqual([])
})
