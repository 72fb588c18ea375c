import { z } from 'zod'
import { AppError } from '../../core/errors'
import { withDeadline } from '../../core/time/withDeadline'
import { scrapeMetrics } from '../../etcd'
import { parseEndpoint } from '../../etcd/connection/endpoint'
import { readDebugVariables } from '../../etcd/metrics/scrapeMetrics'
import { scrapedMemberId } from '../members/metrics/memberScrape'
import { type Scrape, surveyedFamilies } from './scrapedFacts'
import { deadlineMs, orNothing, type SurveyContext, unreadEndpoint } from './surveyContext'

/** Reads the metrics and the command lines, which --listen-client-http-urls moves away from the client port. */

type Args = readonly string[] | undefined

interface Visit {
  readonly url: string
  readonly memberId: string
  /** The command line, if the client port served it. */
  readonly args: Args
}

interface Pages {
  readonly scrape: Scrape
  readonly args?: Args
}

const usualClientPort = 2379
const commandLine = z.object({ cmdline: z.array(z.string()) })

export async function readCommandLine(url: string, context: SurveyContext): Promise<Args> {
  const reading = withDeadline(context, deadlineMs, (until) => readDebugVariables(url, context.settings.tls, until))
  return commandLine.safeParse(await orNothing(reading)).data?.cmdline.slice(1)
}

/** `httpPort` is the distribution's port for HTTP. It is tried only if a client port has no metrics. */
export async function surveyHttp(
  visits: readonly Visit[],
  httpPort: number | undefined,
  context: SurveyContext,
): Promise<Pages[]> {
  const { settings, signal, note } = context
  const scrapeAt = (url: string) =>
    scrapeMetrics(url, settings.tls, { wanted: surveyedFamilies, deadlineMs, signal, origin: settings.origin })

  async function readMetricsUrl(url: string): Promise<Pages> {
    const scrape = await scrapeAt(url)
    const hasArgs = visits.some(({ memberId, args }) => args !== undefined && memberId === scrapedMemberId(scrape))
    return { scrape, args: hasArgs ? undefined : await readCommandLine(url, context) }
  }

  async function readBesideClientUrl({ url, memberId }: Visit): Promise<Pages> {
    try {
      return { scrape: await scrapeAt(url) }
    } catch (error) {
      if (httpPort === undefined || !(error instanceof AppError && error.subject === 'metricsUrls')) throw error
      const pages = await orNothing(readMetricsUrl(withHttpPort(url, httpPort)))
      // Another program or another etcd can have that port.
      if (pages === undefined || scrapedMemberId(pages.scrape) !== memberId) throw error
      return pages
    }
  }

  const reads =
    settings.metricsUrls.length > 0
      ? [...new Set(settings.metricsUrls)].map(readMetricsUrl)
      : visits.map(readBesideClientUrl)
  const all = await Promise.all(reads.map((read) => read.catch((error: unknown) => void note(unreadEndpoint(error)))))
  return all.filter((pages) => pages !== undefined)
}

/** It keeps the distance between the ports, so that a tunnel to both ports of a member works too. */
function withHttpPort(clientUrl: string, httpPort: number): string {
  const { url, port } = parseEndpoint(clientUrl)
  const moved = new URL(url)
  moved.port = String(port + httpPort - usualClientPort)
  return moved.origin
}
