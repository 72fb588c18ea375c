import { slowScrapeSeconds } from '../../contract'
import { listText } from '../../core/text/listText'
import { widened } from '../../core/time/timeSpan'
import { compareWithBaseline, type Finder, logClue } from '../finding'
import { episodesWhere, sustainedMs } from '../timeline/episodes'
import { linesIn } from '../timeline/logLines'
import { below } from '../timeline/quietLimits'
import { stepMs } from '../timeline/sampleGrid'

/** A slow member is scraped less often, so its samples can be this far apart. */
const gapMs = 40_000

/**
 * Without a connection to etcd, the duration of a scrape is the only measure of how fast a member's process responds.
 * The kubelet and the API server take part in it, so it counts only if etcd itself also reports delays.
 */
export const slowScrapes: Finder = {
  kind: 'cpu-starvation',
  quietWhen: { scrapeDuration: below(slowScrapeSeconds) },
  effectOf: ['defragmentation', 'expensive-reads'],
  detect: (timeline) =>
    episodesWhere(
      timeline,
      (member, step) =>
        timeline.at('scrapeDuration', member, step) >= slowScrapeSeconds && !timeline.isRestarting(member, step),
      gapMs,
    )
      .filter(({ activeMs }) => activeMs >= sustainedMs)
      .flatMap((episode) => {
        const names = listText(episode.members)
        const scrape = compareWithBaseline(timeline, 'scrapeDuration', episode)
        const [line] = linesIn(
          timeline,
          { ...episode, ...widened(episode, stepMs) },
          'slow-apply',
          'late-heartbeat',
          'tick-missed',
        )
        const isReported =
          line !== undefined || episode.members.some((one) => timeline.total('slowApplies', one, episode) > 0)
        if (!isReported) return []
        return {
          ...episode,
          opens: 'warning' as const,
          title: `${names} paused or short of CPU`,
          summary: `Scrapes of ${names} take ${scrape.text}.`,
          rivals: [
            'a slow kubelet, API server or network',
            "Compare the host's CPU throttling and pressure with its `ping` times.",
          ] as const,
          nextStep: `Check the load, the CPU limits and the swapping on the host of ${names}.`,
          clues: [scrape.clue(0.6), logClue(0.15, line)],
        }
      }),
}
