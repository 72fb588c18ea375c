import { type Caveat, type InputOf, maxEventsPerState, type SummaryQuery } from '../../contract'
import { allClustersHref, screenHref } from '../../contract/plain'
import { badRequest } from '../../core/errors'
import { timeOf } from '../../core/time/instant'
import { incidentChartSpan } from '../../format/incident'
import { listOfCaveats, withCaveats } from '../../history/common/caveats'
import { ifAllowed } from '../../history/common/ifAllowed'
import { clusterOf } from '../../history/common/scope'
import { isProblemId } from '../../incidents/incidentIds'
import { readsMembers } from '../caveats/readsMembers'
import { spanOfIncident } from '../incidents/alertsOfIncident'
import { incident, readsProblems } from '../incidents/incidents'
import type { Export } from '../restore/exportSource'
import { rangeParam, type SummaryScope } from '../summary/happening'
import { summary } from '../summary/summary'
import { postmortem } from './postmortem'
import { reportData } from './report'
import { reportPage } from './reportPage'
import { summaryMarkdown } from './summaryMarkdown'

/** A report leaves etcdscope, so it withholds values as a message does. It has every event that a screen can list. */
const summaryForReport = withCaveats((scope: SummaryScope, input: Omit<SummaryQuery, 'limit'>) =>
  summary(scope, { ...input, limit: maxEventsPerState }, { withValues: false }),
)

export async function reportOfAll(scope: SummaryScope, input: InputOf<'reportOfAll'>): Promise<Export> {
  const found = await summaryForReport(scope, input)
  scope.caveats?.push(...found.caveats)
  const href = allClustersHref({ ...rangeOf(found), label: input.label?.join() })
  return fileOf(found.from, 'md', summaryMarkdown(found, found.caveats, scope.externalUrl ?? '', href))
}

/** Reports on an incident, or on a time range of one cluster. */
export async function report(scope: SummaryScope, input: InputOf<'report'>): Promise<Export> {
  const { cluster, from, to, format } = input
  if (format === 'markdown' && input.mask === 'true')
    throw badRequest('mask', 'Only an HTML report can be masked. Leave out the mask or the format.')
  if (format === 'markdown' && input.incident !== undefined) {
    const row = await clusterOf(scope, cluster)
    const found = await incident(scope, { cluster, id: input.incident }, { withValues: false })
    await (found.problem ? readsProblems : readsMembers)(scope, row, spanOfIncident(found, scope.nowMs))
    return fileOf(found.from, 'md', await postmortem(scope, row, found, listOfCaveats(scope.caveats ?? [])))
  }
  if (input.incident !== undefined && isProblemId(input.incident)) {
    // The file has the incident's row in its summary, and shows what etcd did at that time.
    const { fromMs, toMs } = incidentChartSpan(await incident(scope, { cluster, id: input.incident }), scope.nowMs)
    return report(scope, { ...input, incident: undefined, from: timeOf(fromMs), to: timeOf(toMs) })
  }
  const found = input.incident === undefined ? await summaryForReport(scope, { cluster: [cluster], from, to }) : null
  const ofSummary = found?.caveats.map(({ cluster: _cluster, ...caveat }): Caveat => caveat) ?? []
  if (format === 'markdown' && found !== null) {
    scope.caveats?.push(...ofSummary)
    const href = screenHref(cluster, 'overview', rangeOf(found))
    return fileOf(found.from, 'md', summaryMarkdown(found, ofSummary, scope.externalUrl ?? '', href))
  }
  const data = await ifAllowed(reportData(scope, input))
  if (data === null)
    throw badRequest(
      'format',
      'An HTML report shows the whole cluster, and you are limited to some namespaces. Ask for Markdown.',
    )
  const caveats = listOfCaveats([...data.caveats, ...ofSummary])
  scope.caveats?.push(...caveats)
  return fileOf(new Date(data.span.fromMs).toISOString(), 'html', reportPage({ ...data, caveats, summary: found }))
}

const rangeOf = ({ from, to }: { from: string; to: string }) => rangeParam(Date.parse(from), Date.parse(to))

function fileOf(from: string, extension: 'html' | 'md', text: string): Export {
  const mediaType = `text/${extension === 'md' ? 'markdown' : 'html'}; charset=utf-8`
  return {
    fileName: `etcdscope-report-${from.slice(0, 16).replace(/\D/g, '')}.${extension}`,
    mediaType,
    pieces: once(text),
  }
}

async function* once(text: string): AsyncGenerator<string> {
  yield text
}
