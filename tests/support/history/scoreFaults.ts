import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import path from 'node:path'
import type { Incident } from '../../../lib/contract'
import { systemClock } from '../../../lib/core/clock'
import { createLogParser } from '../../../lib/logs/parse/logParser'
import { type ClusterRef, openAuditStore, openReader, openWriter } from '../../../lib/store'
import { analyzedQueries } from './analyzedQueries'
import { emptyDatabase } from './emptyDatabase'
import { falseConfirmations } from './falseStatements'
import type { FaultRecording, Truth } from './faultRecording'
import { replayFault } from './recordedFaults'

/** Replays recordings through the incidents query, and compares each top-ranked cause with the injected fault. */

type Grade = 'right' | 'vague' | 'unknown' | 'missed' | 'wrong' | 'quiet' | 'paged'

interface Verdict {
  readonly truth: Truth
  readonly grade: Grade
  /** The kind of the first cause, or `none` without an incident. */
  readonly found: string
  readonly members: readonly string[]
  readonly confidence?: Incident['causes'][number]['confidence']
}

export async function scoreFaults(recordings: readonly FaultRecording[]) {
  const folder = await mkdtemp(path.join(tmpdir(), 'etcdscope-replay-'))
  const options = { databaseUrl: await emptyDatabase(folder), clock: systemClock }
  const { incidents } = analyzedQueries(options)
  const writer = await openWriter(options)
  const logStore = await openAuditStore(options)
  try {
    const replayed: (FaultRecording & { cluster: ClusterRef })[] = []
    for (const recording of recordings) replayed.push({ ...recording, cluster: await replayFault(writer, recording) })
    const score = async (title: string) => {
      const reader = await openReader(options)
      const verdicts: Verdict[] = []
      const wronglyConfirmed: string[] = []
      for (const { cluster, truth } of replayed) {
        const range = { from: new Date(truth.fromMs).toISOString(), to: new Date(truth.toMs).toISOString() }
        const { items } = await incidents(
          { reader, nowMs: truth.toMs, version: '' },
          { cluster: cluster.name, ...range },
        )
        verdicts.push(judge(truth, items))
        wronglyConfirmed.push(...falseConfirmations(items, truth).map((title) => `${cluster.name}: ${title}`))
      }
      await reader.close()
      return { ...summarize(title, verdicts), wronglyConfirmed }
    }
    const withoutLogs = await score('Without logs')
    for (const { cluster, truth, logs } of replayed) {
      for (const [member, text] of Object.entries(logs)) {
        const { entries } = createLogParser({ member, timeZone: 'UTC' }).parse(text.split('\n'), truth.toMs)
        await logStore.appendLog(cluster, entries)
      }
    }
    return { withoutLogs, withLogs: await score('With logs') }
  } finally {
    await logStore.close()
    await writer.close()
    await rm(folder, { recursive: true, force: true })
  }
}

/** Grades the incident that overlaps the fault longest. A harmless scenario fails on any incident above `info`. */
export function judge(truth: Truth, found: readonly Incident[]): Verdict {
  const isHarmless = truth.kinds.length === 0
  const overlapMs = ({ from, to }: Incident) =>
    Math.min(to === null ? truth.toMs : Date.parse(to), truth.toMs) - Math.max(Date.parse(from), truth.faultFromMs)
  const [incident] = found
    .filter((one) => (isHarmless ? one.severity !== 'info' : overlapMs(one) >= 0))
    .sort((a, b) => overlapMs(b) - overlapMs(a))
  if (incident === undefined) return { truth, grade: isHarmless ? 'quiet' : 'missed', found: 'none', members: [] }
  const { kind = 'unknown', members = [], confidence } = incident.causes[0] ?? {}
  const verdict = (grade: Grade) => ({ truth, grade, found: kind, members, confidence })
  if (isHarmless) return verdict('paged')
  if (kind === 'unknown') return verdict('unknown')
  if (truth.members.length > 0 && truth.members.toSorted().join() !== members.toSorted().join()) return verdict('wrong')
  return verdict(truth.kinds.includes(kind) ? 'right' : truth.vagueKinds.includes(kind) ? 'vague' : 'wrong')
}

function summarize(title: string, verdicts: readonly Verdict[]) {
  const count = (grade: Grade) => verdicts.filter((one) => one.grade === grade).length
  const faults = verdicts.filter(({ truth }) => truth.kinds.length > 0).length
  const grades = (['right', 'vague', 'unknown', 'missed', 'wrong'] as const).map((grade) => `${count(grade)} ${grade}`)
  const proven = verdicts.filter(({ grade, confidence }) => grade === 'right' && confidence === 'confirmed').length
  const report = [
    `${title}: ${grades.join(', ')} of ${faults} faults. ${count('paged')} of ${verdicts.length - faults} harmless scenarios paged.`,
    `Of the right causes, ${proven} are proven and ${count('right') - proven} are suspected.`,
    ...confusionMatrix(verdicts),
    ...verdicts
      .filter(({ grade }) => grade !== 'right' && grade !== 'quiet')
      .map(({ truth, grade, found, members }) => {
        const expected = `${truth.kinds[0] ?? 'none'} [${truth.members}]`
        return `${grade}: ${truth.scenario}-${truth.seed}: expected ${expected}, found ${found} [${members}]`
      }),
  ].join('\n')
  return { rightShare: count('right') / faults, wrongShare: count('wrong') / faults, paged: count('paged'), report }
}

/** Rows are the injected kinds. Columns are the reported kinds, numbered like the rows. */
function confusionMatrix(verdicts: readonly Verdict[]): string[] {
  const injected = ({ truth }: Verdict) => truth.kinds[0] ?? 'none'
  const kinds = [...new Set([...verdicts.map(injected).sort(), ...verdicts.map(({ found }) => found)])]
  const line = (head: string, cells: readonly (number | string)[]) =>
    `${head.padEnd(21)}${cells.map((cell) => String(cell).padStart(3)).join('')}`
  const rows = kinds.map((kind, index) => {
    const own = verdicts.filter((one) => injected(one) === kind)
    const cells =
      own.length === 0 ? [] : kinds.map((column) => own.filter(({ found }) => found === column).length || '.')
    return line(`${String(index + 1).padStart(2)} ${kind}`, cells)
  })
  return [
    line(
      'injected \\ reported',
      kinds.map((_, index) => index + 1),
    ),
    ...rows,
  ]
}
