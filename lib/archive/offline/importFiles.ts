import { listText } from '../../core/text/listText'
import { dayMs } from '../../core/time/lengths'
import { hullOf, lengthOf, type TimeSpan } from '../../core/time/timeSpan'
import { createLogIngest, type LineOutcome, type LogTarget } from '../../logs/logIngest'
import { assumedZoneText } from '../../logs/parse/times'
import { describeCluster } from '../../members/describeCluster'
import type { ObservedMember } from '../../members/observations'
import type { LogEntry } from '../../store'
import { badFile } from '../badFile'
import { estimatesNote, importMetrics, type MetricImportOptions } from '../importMetrics'
import { defaultReadOptions, type MetricReadOptions } from '../metrics/importedSeries'
import { attempt, type InputContext, inputFiles } from './inputFiles'
import { combineFacts } from './memberFacts'
import { logLinesOf, surveyFile } from './surveyFile'

type Options = InputContext &
  LogTarget &
  Pick<MetricReadOptions, 'match'> &
  Pick<MetricImportOptions, 'writer' | 'reader' | 'clock'> & {
    readonly timeZone: string | undefined
    /** Returns the function that receives the entries of the next log. */
    readonly onLog: () => (entries: readonly LogEntry[]) => void
  }

const maxLogAgeMs = 90 * dayMs

const outcomeTexts: Record<LineOutcome, string> = {
  stored: 'used',
  dropped: 'repetitive',
  duplicates: 'identical to an earlier line',
  withoutMessage: 'without a message of their own',
  outdated: 'before the last 90 days of the logs',
}

function outcomesText(totals: Readonly<Record<string, number>>): string {
  const counts = Object.entries(outcomeTexts).flatMap(([outcome, text]) => {
    const count = totals[outcome] ?? 0
    return count > 0 || outcome === 'stored' ? `${count.toLocaleString('en-US')} ${text}` : []
  })
  return listText(counts)
}

/** Imports one cluster's files into an empty database. Returns null if none describes a member. The span is null if no file has times. */
export async function importFiles(paths: readonly string[], options: Options) {
  const { writer, cluster, timeZone, match, report } = options
  const nowMs = options.clock.nowMs()
  const surveys: Awaited<ReturnType<typeof surveyFile>>[] = []
  for (const file of await inputFiles(paths, options))
    await attempt(options, file, async () => void surveys.push(await surveyFile(file, { ...options, nowMs })))
  const joined = combineFacts(surveys.flatMap((one) => one.members))
  if (joined.length === 0) return null
  const members = joined.filter(({ isMember }) => isMember)
  const unidentified = joined.filter(({ isMember }) => !isMember)
  const all = hullOf(
    joined.flatMap(({ sources }) =>
      sources.flatMap(({ stream }) => (stream ? { ...stream, toMs: stream.toMs + 1 } : [])),
    ),
  )
  const sinceMs = all.toMs - maxLogAgeMs
  const logged = { ...all, fromMs: Math.max(all.fromMs, sinceMs) }
  const scraped: ObservedMember[] = []
  const spans: TimeSpan[] = lengthOf(logged) > 0 ? [logged] : []
  for (const { file, kind, members: found, skipped } of surveys) {
    await attempt(options, file, async () => {
      if (found.every(({ atMs }) => atMs === undefined)) {
        const described = found.filter(({ scrape, config }) => scrape ?? config)
        const names = joined.flatMap(({ name, sources }) =>
          sources.some((one) => described.includes(one)) ? name : [],
        )
        const subject = kind === 'config' ? 'The configuration' : 'One scrape'
        const result = names.length > 0 ? `${subject} of ${listText(names)}.` : 'The status at one unknown time.'
        return report(file.name, skipped.after(result), true)
      }
      if (kind === 'metrics') {
        const reading = { ...defaultReadOptions, match, instance: file.name }
        const known = joined.flatMap(({ name, ids, sources }) => {
          const clientUrls = sources.flatMap((one) => (found.includes(one) ? (one.instance ?? []) : []))
          return (ids.length > 0 ? ids : [name]).map((id) => ({
            id,
            name,
            clientUrls: id === (ids.at(-1) ?? name) ? clientUrls : [],
          }))
        })
        const result = await importMetrics({
          ...options,
          file: file.path,
          cluster: cluster.name,
          log: options.progress,
          reading,
          known,
          omitsLeaderChanges: true,
        })
        scraped.push(...result.observed)
        spans.push(result)
        const notes = [...(result.hasEstimates ? [estimatesNote] : []), ...result.skipped]
        return report(file.name, [`Samples: ${result.samples}.`, ...notes].join(' '), true)
      }
      for (const facts of found) {
        const member = joined.find(({ sources }) => sources.includes(facts))?.name
        if (member === undefined || facts.log === undefined) continue
        const ingest = createLogIngest(options, { member, type: 'import', name: '' }, timeZone, facts.log.origin)
        const onEntries = options.onLog()
        for await (const lines of logLinesOf(file, options, 'Importing', ingest.skip))
          await ingest.add(lines, { nowMs, sinceMs, onEntries })
        const zone = ingest.assumedZone()
        const assumed = zone === null ? '' : ` The log ${assumedZoneText(zone, 'pass it with --time-zone')}`
        const counts = `Log lines of ${member}: ${outcomesText(ingest.totals)}.${assumed}`
        report(file.name, ingest.skipped.after(counts), true)
      }
      for (const sentence of skipped.sentences()) report(file.name, sentence, true)
    })
  }
  if (spans.length === 0 && joined.some(({ atMs }) => atMs !== undefined))
    throw badFile('None of the logs or metrics over time could be read.')
  if (spans.length === 0) return { members, unidentified, span: null }
  const span = hullOf(spans)
  const observed = members.map(({ name, ids, events, isLearner }): ObservedMember => {
    const scrapes = scraped.flatMap((one) => (one.name === name ? one.scrapes : []))
    return { name, ids, isLearner, lines: events, scrapes: scrapes.sort((a, b) => a.atMs - b.atMs) }
  })
  const described = describeCluster(observed, { source: 'prometheus', logged, assumesFollowers: true })
  const states = described.members.flatMap((one) => one.states)
  await writer.importMemberStates(cluster, { ...span, toMs: span.toMs + 1 }, states)
  for (const { seenMs, ...change } of described.changes) await writer.recordLeaderChange(cluster, change)
  return { members, unidentified, span: { ...span, toMs: span.toMs + 1 } }
}
