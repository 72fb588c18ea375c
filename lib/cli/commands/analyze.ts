import { rm, writeFile } from 'node:fs/promises'
import { version } from '../../config/version'
import type { Incident } from '../../contract'
import { badRequest, errorMessage } from '../../core/errors'
import { arrangeChecks, findingLabels } from '../../format/doctor'
import { incidentDuration, repetitionText } from '../../format/incident'
import { mainFacts } from '../../format/incidentFacts'
import { logGroupText } from '../../format/logGroup'
import { formatUtc, plural } from '../../format/units'
import { command } from '../command'
import { exitCodes } from '../exitCodes'
import { runWithCleanup } from '../runInterruptible'
import { visibleLines } from '../terminal/visibleText'

const maxFacts = 6

function incidentLines(incident: Incident, starts: readonly string[], nowMs: number): string[] {
  const { from, title, impact, facts = [], logGroups = [] } = incident
  const details = [
    `${impact.summary} ${repetitionText(starts)}`.trim(),
    ...mainFacts(facts, maxFacts).map(({ text }) => text),
    ...logGroups.map(logGroupText),
  ]
  return [
    `${formatUtc(Date.parse(from))}, ${incidentDuration(incident, nowMs)}: ${title}`,
    ...details.map((text) => `  ${text}`),
  ]
}

export const analyze = command(
  {
    name: 'analyze',
    summary: 'write an HTML report from saved logs, metrics, configurations, a snapshot or a dump',
    about: 'Needs no server or configuration, and leaves only the report behind.',
    arguments: {
      paths: { placeholder: 'PATH...', help: 'files, directories or archives', completes: 'file', repeats: true },
    },
    options: {
      output: {
        short: 'o',
        value: 'FILE',
        help: 'the report to write (default: etcdscope-report.html)',
        // This keeps `-o *.log` from overwriting a log.
        form: { pattern: /\.html?$/i, message: 'must end with .html' },
      },
      match: {
        value: 'NAME=VALUE',
        isList: true,
        help: 'read only series with this label, if the metrics cover several clusters',
      },
      mask: { help: 'replace names, addresses and keys with labels' },
      'time-zone': { value: 'ZONE', help: 'time zone of lines that state none, such as UTC (default: local)' },
    },
    exitCodes: {
      0: 'the report was written, whatever it found',
      1: 'there is no report, or a path on the command line could not be read',
    },
    examples: [
      { line: 'etcdscope analyze etcd-1.log etcd-2.log etcd-3.log', description: 'explain a past incident' },
      { line: 'etcdscope analyze snapshot.db', description: 'find out what fills the database' },
    ],
  },
  ({ paths, match, mask, output = 'etcdscope-report.html', 'time-zone': zone }, { terminal, abort }) =>
    runWithCleanup(abort, async () => {
      const { analyzeFiles } = await import('../../runtime/analyzeFiles')
      const { reportPage } = await import('../../query/report/reportPage')
      const { notableHeading, notableText, scopeOfInput } = await import('../../query/report/fileSections')
      const { data: timeZone, error } = (await import('../../contract')).logTimeZone.optional().safeParse(zone)
      if (error) throw badRequest('time-zone', `--time-zone must be ${error.issues[0]?.message}.`)
      const data = await analyzeFiles(paths, {
        match,
        mask,
        timeZone,
        version: version(),
        signal: abort.signal,
        progress: (text) => terminal.progress(visibleLines(text).slice(-78)),
        onFile({ name, result, isRead }) {
          terminal.progress(null)
          terminal.note(visibleLines(`${isRead ? 'Read' : 'Could not read'} ${name}. ${result}`))
        },
      }).finally(() => terminal.progress(null))
      // An earlier report would pass on its mode.
      const written = rm(output, { force: true }).then(() => writeFile(output, reportPage(data)))
      await written.catch((cause) => {
        throw badRequest('output', `Cannot write the report: ${errorMessage(cause)}. Choose a file with --output.`)
      })
      const found = `It lists ${plural(data.listed.items.length, 'incident')} and ${plural(data.leaderChanges.length, 'leader change')}.`
      const { hasTimes, hasMembers } = data.input
      const otherwise = hasMembers
        ? 'The files have no times, so incidents are unknown.'
        : 'It shows what fills the database.'
      await terminal.write(`Wrote ${output}. ${hasTimes ? found : otherwise}\n`)
      const { counts, findings } = arrangeChecks(data.input.checks)
      const listed = findings.flatMap(({ status, title, details }) => [
        `  ${findingLabels[status]}: ${title}\n`,
        ...(status === 'failed' ? details.map((detail) => `    ${data.mask(detail)}\n`) : []),
      ])
      if (hasMembers) await terminal.write(visibleLines(`${scopeOfInput}\nChecks: ${counts}.\n${listed.join('')}`))
      for (const [at, incident] of data.described.entries()) {
        const lines = incidentLines(incident, data.ranked[at]?.starts ?? [], data.nowMs)
        await terminal.write(visibleLines(`\n${lines.map(data.mask).join('\n')}\n`))
      }
      const omitted = data.ranked.length - data.described.length
      if (omitted > 0) await terminal.write(`\nThe report lists ${omitted} more, which did less harm.\n`)
      const notable = data.input.notable.map((one) => `  ${data.mask(notableText(one))}\n`)
      if (notable.length > 0) await terminal.write(visibleLines(`\n${notableHeading}:\n${notable.join('')}`))
      // A directory or an archive usually has other files too.
      const unread = data.input.files.filter(({ name, isRead }) => !isRead && paths.includes(name))
      if (unread.length === 0) return undefined
      await terminal.write(`The report is incomplete, because ${plural(unread.length, 'file')} could not be read.\n`)
      return exitCodes.failure
    }),
)
