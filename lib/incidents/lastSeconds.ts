import { widened } from '../core/time/timeSpan'
import { formatBytes } from '../format/units'
import { isHeavyRead } from './detectors/expensiveReads'
import { type Clue, logClue, metricClue, type Suspicion } from './finding'
import { heaviest, linesIn, remoteHostOf, type TimelineLogLine, textOf } from './timeline/logLines'
import type { MemberOutage } from './timeline/outages'
import { highest, sumOf, type Timeline } from './timeline/timeline'

const lastMs = 15_000
/** Responses of this size before each exit are enough to suspect them of exhausting the memory. */
const suspectBytes = 30_000_000
const outOfMemory = /out of memory|oom.kill|Killed process|cannot allocate memory/i

export const memoryStepFor = (names: string) => `Check the memory limit of ${names} and the free memory of the host.`

const bytesOf = ({ fields }: TimelineLogLine) => Math.max(fields.responseBytes ?? 0, fields.requestBytes ?? 0)

/**
 * Adds what a member did just before its process ended: its largest requests, its memory and its last error. It reads
 * only log lines and gauges, because a process that lives for a few seconds has no rates.
 */
export function withLastSeconds(timeline: Timeline, exits: readonly MemberOutage[], suspicion: Suspicion): Suspicion {
  const [member = ''] = suspicion.members
  const spans = exits.map(({ fromMs, members }) => ({ ...widened({ fromMs, toMs: fromMs }, lastMs, 2_000), members }))
  const logged = (...kinds: TimelineLogLine['kind'][]) => [
    ...new Set(spans.flatMap((span) => linesIn(timeline, span, ...kinds))),
  ]
  const requests = logged('slow-call', 'slow-apply')
  const reads = requests.filter(isHeavyRead)
  const prefix = heaviest(reads, ({ fields }) => fields.prefix, bytesOf)
  const own = reads.filter(({ fields }) => fields.prefix === prefix)
  // One read can be logged in both kinds of line.
  const readBytes = highest(
    ['slow-call', 'slow-apply'].map((kind) => sumOf(own.filter((line) => line.kind === kind).map(bytesOf))),
  )
  const [largest] = requests.filter((line) => bytesOf(line) >= 100_000).sort((a, b) => bytesOf(b) - bytesOf(a))
  const peak = highest(spans.map((span) => timeline.peak('memory', member, span)))
  const usual = timeline.usual('memory', member, spans[0]?.fromMs ?? 0)
  const oomExits = exits.flatMap(({ podExit }) => (podExit?.isOutOfMemory ? podExit : []))
  const kill = oomExits[0] ?? logged('process-exited', 'panic', 'fatal').find((line) => outOfMemory.test(textOf(line)))
  const clues: (Clue | false)[] = [
    ...suspicion.clues,
    largest !== undefined && {
      weight: 0,
      source: 'log',
      text: `The largest request before the exit was a ${largest.fields.operation ?? 'call'} of ${formatBytes(bytesOf(largest))}.`,
    },
    // A usual amount of memory says nothing, unless the member was killed for it.
    peak > (kill === undefined && usual > 0 ? usual * 1.2 : 0) &&
      metricClue(
        0,
        'memory',
        `The last scrapes showed up to ${formatBytes(peak)} of memory on ${member}${usual > 0 ? `, against ${formatBytes(usual)} before` : ''}.`,
      ),
    logClue(0, logged('other', 'slow-fsync').at(-1)),
  ]
  const hasOtherReason =
    kill === undefined && (logged('panic', 'fatal').length > 0 || exits.some(({ isClean }) => isClean))
  if (hasOtherReason) return { ...suspicion, clues }
  const memory = kill === undefined ? 'It may have run out of memory' : 'It ran out of memory'
  if (readBytes < suspectBytes * exits.length) {
    if (oomExits.length > 0) return { ...suspicion, clues, nextStep: memoryStepFor(member), stepKind: 'memory' }
    return { ...suspicion, clues, ...((kill || peak >= 1.5 * usual) && { summary: `${suspicion.summary} ${memory}.` }) }
  }
  const client = heaviest(own, remoteHostOf)
  const text = `Just before ${exits.length > 1 ? `${exits.length} exits` : 'its exit'}, ${client ? `the client ${client}` : 'clients'} read at least ${formatBytes(readBytes)}${prefix ? ` of ${prefix}` : ''} through ${member}.`
  return {
    ...suspicion,
    kind: 'expensive-reads',
    shared: undefined,
    podExit: undefined,
    prefix,
    client,
    title: `Large reads exhaust the memory of ${member}`,
    suspectedTitle: kill ? undefined : `${suspicion.title}, possibly because large reads exhaust its memory`,
    summary: `${text} ${memory}.`,
    rivals: [
      'a kill for another reason',
      'An out-of-memory kill appears in `journalctl -k`, or as OOMKilled in the status of the Pod.',
    ],
    nextStep: `Make the client read in pages, or stop it. Until then, raise the memory limit of ${member}.`,
    clues: [{ weight: 0.15, source: 'log', text }, ...clues],
  }
}
