import type { ApiClient } from '../../apiserver'
import { errorMessage } from '../../core/errors'
import { withDeadline } from '../../core/time/withDeadline'
import type { Facts, MemberFacts } from '../../doctor/facts'
import { scrapedAlarms } from '../members/alarms'
import { findMetricsTargets } from '../members/scraped/metricsTargets'
import { type Scrape, scrapedClusterFacts, scrapedFacts, seriesIn, surveyedFamilies } from './scrapedFacts'
import type { SurveyContext } from './surveyContext'

/** Describes the members from their metrics alone, if there is no connection to etcd. */

const scrapeDeadlineMs = 6_000
/** The leader sends every member several heartbeats in this time. */
const pauseMs = 1_000

export async function surveyMetricsPorts(client: ApiClient, context: SurveyContext): Promise<Partial<Facts>> {
  const { settings, clock, signal, note } = context
  const scraping = (await findMetricsTargets(settings, client, signal)).map(async (target) => {
    const scrape = () => withDeadline(context, scrapeDeadlineMs, (until) => target.scrape(surveyedFamilies, until))
    try {
      const first = await scrape()
      const facts = scrapedFacts(first)
      if (facts.id === undefined) throw new Error('It does not serve the metrics of etcd.')
      if (!facts.isLeader) return { name: target.name, facts, scrape: first }
      await clock.sleep(pauseMs, signal)
      return { name: target.name, facts, scrape: first, peers: peersOfLeader(first, await scrape()) }
    } catch (error) {
      note(`The metrics of ${target.name} were not read. ${errorMessage(error)}`)
      return { name: target.name }
    } finally {
      target.close()
    }
  })
  const all = await Promise.all(scraping)
  const scrapes = all.flatMap(({ scrape }) => (scrape ? [scrape] : []))
  const peers = all.find((one) => one.peers)?.peers
  const others = [...(peers ?? [])].filter(([id]) => !all.some(({ facts }) => facts?.id === id))
  const unreachable = others.filter(([, isReached]) => !isReached).map(([id]) => id)
  // A silent target has no ID. It is known to be down only if the leader misses as many members as are silent.
  const areSilentDown = unreachable.length === all.length - scrapes.length && others.length === unreachable.length
  const down = { isHealthy: false, problem: 'does not respond, and is not connected to the leader' }
  const members = all.map(
    ({ name, facts }): MemberFacts => ({ name, clientUrls: [], peerUrls: [], ...(facts ?? (areSilentDown && down)) }),
  )
  const isComplete = peers !== undefined && others.length === 0 && scrapes.length === all.length
  const alarms = scrapes.flatMap((scrape) => scrapedAlarms(seriesIn(scrape, 'alarms')))
  return {
    members,
    isComplete,
    unreachable: areSilentDown ? [] : unreachable,
    alarms: alarms.map(({ type }) => type),
    ...scrapedClusterFacts(scrapes, isComplete),
  }
}

/** Maps each member that the leader keeps sending to, by its ID, to whether the messages were sent. */
function peersOfLeader(before: Scrape, now: Scrape): Map<string, boolean> {
  const growing = (name: 'sentBytes' | 'sendFailures') =>
    seriesIn(now, name)
      .filter(
        ({ labels, value }) => value > (seriesIn(before, name).find((one) => one.labels.To === labels.To)?.value ?? 0),
      )
      .flatMap(({ labels: { To = '0' } }) => (To === '0' ? [] : To))
  const failing = growing('sendFailures')
  return new Map([...growing('sentBytes'), ...failing].map((id) => [id, !failing.includes(id)]))
}
