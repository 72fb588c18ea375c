import { listText } from '../../core/text/listText'
import { contains, widened } from '../../core/time/timeSpan'
import { formatBytes, formatCount } from '../../format/units'
import { compareWithBaseline, type Detector, type Suspicion } from '../finding'
import { type Episode, episodesWhere, isHarmful, severityOfLoad, surgeOf } from '../timeline/episodes'
import { heaviest, linesIn, remoteHostOf, type TimelineLogLine } from '../timeline/logLines'
import { always, noSurgeAbove } from '../timeline/quietLimits'
import { stepMs } from '../timeline/sampleGrid'
import { sumOf, type Timeline } from '../timeline/timeline'

const largeResponseBytes = 1_000_000
/** Reads up to this far apart form one episode, because a client that lists in a loop pauses between its reads. */
const repeatMs = 20_000
const busyCpu = 0.15
const manyKeys = 5_000
const manyBytesPerS = 2_000_000
const manyReadsPerS = 500
const busyWatches = 'watches that receive many events'

export const expensiveReads: Detector = {
  kind: 'expensive-reads',
  rivals: [busyWatches, "etcd's log lists large reads with their prefix and client."],
  slowsClients: 'often',
  electionCause: 'expensive-reads',
  explains: [],
  quietWhen: {
    bytesOut: noSurgeAbove(manyBytesPerS),
    ranges: noSurgeAbove(manyReadsPerS),
    cpu: noSurgeAbove(busyCpu),
    watchEvents: always,
    streamedRanges: always,
  },
  effectOf: ['snapshot-transfer'],
  detect(timeline) {
    const sendsMuch = surgeOf(timeline, 'bytesOut', { floor: manyBytesPerS, times: 5 })
    const readsOften = surgeOf(timeline, 'ranges', { floor: manyReadsPerS, times: 10 })
    const isBusy = surgeOf(timeline, 'cpu', { floor: busyCpu, times: 3 })
    const heavy = linesIn(timeline, timeline.span, 'slow-apply', 'slow-call').filter(isHeavyRead)
    const isReading = (member: string, step: number, sinceMs: number) => {
      // Writes also cause traffic and reads, through watch events and transactions. Require three times that load.
      const puts = timeline.at('puts', member, step) || 0
      const written = sumOf(timeline.members.map((one) => timeline.at('bytesIn', one, step)))
      const fanOut = Math.max(1, timeline.at('watchEvents', member, step) / Math.max(1, puts) || 1)
      if (sendsMuch(member, step, sinceMs) && timeline.at('bytesOut', member, step) >= 3 * written * fanOut) return true
      if (readsOften(member, step, sinceMs) && timeline.at('ranges', member, step) >= 3 * puts) return true
      // Counting or sorting many keys is expensive although the response is small.
      const span = { fromMs: timeline.timeOf(step), toMs: timeline.timeOf(step + 1) }
      return isBusy(member, step, sinceMs) && heavy.some((line) => line.member === member && contains(span, line.atMs))
    }
    if (
      heavy.length === 0 &&
      !timeline.reaches('bytesOut', manyBytesPerS) &&
      !timeline.reaches('ranges', manyReadsPerS)
    )
      return []
    return episodesWhere(timeline, isReading, repeatMs).map((episode) =>
      suspicionOf(
        timeline,
        episode,
        linesIn({ logLines: heavy }, { ...episode, ...widened(episode, stepMs) }, 'slow-apply', 'slow-call'),
      ),
    )
  },
}

/** Only reads with large results count. A slow read with a small result was usually delayed by something else. */
export function isHeavyRead({ fields: { operation, responseBytes = 0, responseCount = 0 } }: TimelineLogLine): boolean {
  return (
    (operation === 'range' || operation === 'txn') && (responseBytes >= largeResponseBytes || responseCount >= manyKeys)
  )
}

function suspicionOf(timeline: Timeline, episode: Episode, logged: readonly TimelineLogLine[]): Suspicion {
  const names = listText(episode.members)
  const sent = compareWithBaseline(timeline, 'bytesOut', episode)
  const ranges = compareWithBaseline(timeline, 'ranges', episode)
  const memory = compareWithBaseline(timeline, 'memory', episode)
  const cpu = compareWithBaseline(timeline, 'cpu', episode)
  // etcd logs only slow reads. If they are a tiny part of the additional traffic, they do not identify its source.
  const excessBytes = ((sent.during - (sent.before || 0)) * episode.activeMs) / 1000
  const lines =
    sumOf(logged.map(({ fields }) => fields.responseBytes ?? 0)) < excessBytes / 50 && sent.during >= manyBytesPerS
      ? []
      : logged
  const prefix = heaviest(
    lines,
    ({ fields }) => fields.prefix,
    ({ fields }) => fields.responseBytes ?? 1,
  )
  const own = lines.filter(({ fields }) => fields.prefix === prefix)
  const client = heaviest(own, remoteHostOf) ?? heaviest(own, ({ fields }) => fields.user)
  const [largest] = own.toSorted((a, b) => (b.fields.responseBytes ?? 0) - (a.fields.responseBytes ?? 0))
  const isLarge = sent.during >= 1_000_000
  const isFrequent = ranges.during >= Math.max(300, 5 * ranges.before)
  // etcd 3.7 logs nothing about a list that it sends as a stream.
  const streamed = compareWithBaseline(timeline, 'streamedRanges', episode)
  const isUnlogged = largest === undefined && streamed.during > 0
  const where = isUnlogged
    ? "the audit log or the API server's metrics of lists, because etcd does not log streamed reads"
    : "etcd's log or the audit log"
  return {
    ...episode,
    holdMs: repeatMs,
    prefix,
    client,
    opens: severityOfLoad(
      episode,
      (sent.during >= 5_000_000 || ranges.during >= 1_000 || largest !== undefined) && isHarmful(timeline, episode),
    ),
    ...(isUnlogged && { rivals: [busyWatches, "The API server's audit log shows each list with its client."] }),
    title: `Expensive reads through ${names}`,
    summary: `${client ? `The client ${client} reads` : 'Clients read'} ${prefix ?? 'much more than usual'} through ${names}: ${isLarge || !isFrequent ? `responses amount to ${sent.text}` : `there are ${ranges.text}`}.`,
    nextStep: `${client ? 'Make that client' : `Find the client in ${where}. Make it`} read in pages, or watch for changes instead of listing repeatedly.`,
    clues: [
      isLarge && sent.clue(0.7),
      isFrequent && ranges.clue(isLarge ? 0.05 : 0.7),
      largest !== undefined && {
        weight: isLarge || isFrequent ? 0.15 : 0.7,
        source: 'log',
        text: `${largest.member} logged ${largest.fields.limit ? 'a' : 'an unpaginated'} read of ${prefix ?? 'a range'} with ${formatCount(largest.fields.responseCount ?? 0)} keys and ${formatBytes(largest.fields.responseBytes ?? 0)}.`,
      },
      isUnlogged && streamed.clue(0.05),
      memory.during >= 1.3 * memory.before && memory.clue(0.05),
      cpu.during >= 2 * cpu.before && cpu.clue(0.05),
    ],
  }
}
