import { startAlertsThread } from './alertsThread'
import type { DayRecording } from './dayRecording'
import { Judge } from './judge'
import { type DaySource, openDay, type ReplayedDay } from './replayedDay'
import { readSurfaces } from './surfaces'
import { downtimeOf, mustShow, namespaceOf } from './truth'

/** Replays a day and the quiet hours after it. Each function returns the mismatches, and the incidents at the end. */

const stepMs = 10_000
const minuteMs = 60_000
const quietMs = 4 * 60 * minuteMs

/** The steps grow once nothing is written any more, and again when the longest pending period has passed. */
const stepAfter = (quietForMs: number) =>
  quietForMs < 2 * minuteMs ? stepMs : quietForMs < 20 * minuteMs ? minuteMs : 30 * minuteMs

/** etcdscope runs all day, apart from one stop of a few minutes on a day with faults. */
export async function playLive(recording: DayRecording, source: DaySource, Recorder) {
  await using day = await openDay(recording, source)
  const judge = new Judge(recording, day.startMs)
  const viewers = new LimitedViewers(recording, day, judge)
  let downtime = recording.faults.length > 0 ? downtimeOf(recording) : null
  const known = new Set<string>()
  const hasBegunOrEnded = ({ id, to }) => !known.has(id + to) && Boolean(known.add(id + to))
  let thread = await startAlertsThread(day, Recorder)
  try {
    for (let nowMs = day.startMs; nowMs < recording.endMs + quietMs;) {
      nowMs += stepAfter(nowMs - recording.endMs)
      if (downtime !== null && nowMs > downtime.fromMs) {
        await thread.stop()
        nowMs = downtime.toMs
        downtime = null
        await day.restartAt(nowMs)
        thread = await startAlertsThread(day, Recorder)
        await thread.catchUp()
      } else await day.advance(nowMs)
      const messages = await thread.cycle()
      const surfaces = await readSurfaces(day, { opensPage: hasBegunOrEnded })
      judge.compare(surfaces)
      judge.compareMessages(messages, surfaces)
      await viewers.compareDue(nowMs)
    }
    const last = await readSurfaces(day)
    judge.compare(last)
    judge.compareAtEnd(last)
    judge.compareChannelAtEnd(last)
    await viewers.compareAll()
    return { mismatches: judge.mismatches, incidents: last.incidents }
  } finally {
    await thread.stop()
  }
}

/** Only the collector runs during the day, as before an upgrade. The problems are analyzed hours later. */
export async function playAfterwards(recording: DayRecording, source: DaySource, Recorder) {
  await using day = await openDay(recording, source)
  const judge = new Judge(recording, day.startMs)
  for (let nowMs = day.startMs + minuteMs; nowMs < recording.endMs + minuteMs; nowMs += minuteMs)
    await day.advance(nowMs)
  await day.advance(recording.endMs + quietMs)
  const thread = await startAlertsThread(day, Recorder)
  await thread.catchUp().finally(thread.stop)
  const last = await readSurfaces(day)
  judge.compare(last)
  judge.compareAtEnd(last)
  return { mismatches: judge.mismatches, incidents: last.incidents }
}

/** One viewer for each namespace with a fault. Each looks once while a symptom lasts, and once at the end. */
class LimitedViewers {
  readonly #day: ReplayedDay
  readonly #judge: Judge
  readonly #waiting: Set<{ namespace: string; span }>
  readonly #foreignNames: Map<string, string[]>

  constructor(recording: DayRecording, day: ReplayedDay, judge: Judge) {
    this.#day = day
    this.#judge = judge
    const objects = recording.faults.flatMap(({ objects }) => objects).filter(namespaceOf)
    const unique = Map.groupBy(objects, namespaceOf)
    this.#waiting = new Set([...unique].map(([namespace, [{ spans }]]) => ({ namespace, span: spans.at(-1) })))
    this.#foreignNames = new Map([...unique.keys()].map((one) => [one, foreignNames(recording, one)]))
  }

  async compareDue(nowMs: number): Promise<void> {
    for (const viewer of this.#waiting)
      if (mustShow(viewer.span, nowMs) && this.#waiting.delete(viewer)) await this.#compare(viewer.namespace)
  }

  async compareAll(): Promise<void> {
    for (const namespace of this.#foreignNames.keys()) await this.#compare(namespace)
  }

  async #compare(namespace: string): Promise<void> {
    const namesIn = (text: string) => this.#foreignNames.get(namespace).filter((name) => text.includes(name))
    this.#judge.compareLimited(namespace, await readSurfaces(this.#day, { namespaces: [namespace] }), namesIn)
  }
}

/**
 * The names of the objects outside a namespace. A name that the namespace's own objects contain is no secret to its
 * viewer, such as the Node of a Pod.
 */
function foreignNames({ sources, faults, routine }: DayRecording, namespace: string): string[] {
  const own = sources.etcd.items
    .flatMap(({ events = [] }) => events)
    .filter(({ key }) => Buffer.from(key).includes(`/${namespace}/`))
    .map(({ value }) => Buffer.from(value).toString('latin1'))
    .join()
  const actions = [...faults.flatMap(({ cause, fix }) => [cause ?? [], fix ?? []].flat()), ...routine]
  const keys = [...actions.flatMap(({ changes }) => changes), ...faults.flatMap(({ objects }) => objects)]
  const names = new Set(keys.flatMap(({ key }) => key.replace('/specs/', '/').split('/').slice(3)))
  return [...names].filter((name) => !own.includes(name))
}
