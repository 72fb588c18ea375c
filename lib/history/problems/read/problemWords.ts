import type { Explanation, ExplanationStep, KubernetesProblem, ProblemSymptom } from '../../../contract'
import { AppError } from '../../../core/errors'
import { timeOf } from '../../../core/time/instant'
import { diagnose } from '../../../explain/diagnose'
import { leadingWithCause } from '../../../explain/leadingField'
import type { ExplainPoint, ObjectHistory } from '../../../explain/objectHistory'
import { changeAt } from '../../../explain/operation'
import { isReverted } from '../../../explain/suspects'
import { symptomWords } from '../../../format/problem'
import { type Episode, isOpenEpisode, type ProblemRecord, type StoredStep } from '../../../store/interfaces/problems'
import type { ClusterRow } from '../../../store/store'
import { historyFor } from '../../common/historyFor'
import { mapInBatches } from '../../common/mapInBatches'
import type { Scope } from '../../common/scope'
import { blamedItem, explainAt, stepItem, symptomOf } from '../../explain/explainAt'
import { withNamespace } from '../candidate'
import { blamedStep } from '../record/joinEpisodes'
import { recordedUntilMs } from './analyzedTime'
import { episodesAt, outlineOf } from './problemOutline'

/**
 * Reads the recorded text that an incident refers to, with the caller's reader. The record decides what is blamed. What
 * retention has removed is replaced by the record's own words.
 */

export interface WordSource {
  readonly scope: Scope
  readonly cluster: ClusterRow
  /** The point from which rollbacks are judged. The default is the present. */
  readonly point?: ExplainPoint | undefined
}

function presentOf({ scope, cluster, point }: WordSource, { epoch, key }: Episode): ObjectHistory {
  const row = cluster.epochs.find((one) => one.epoch === epoch)
  const atMs = (row === cluster.epochs.at(-1) ? recordedUntilMs(cluster, scope.nowMs) : row?.lastMs) ?? scope.nowMs
  const present = point?.epoch === epoch ? point : { epoch, revision: row?.storedRevision ?? 0n, atMs }
  return historyFor(scope, cluster, present, key ?? '')
}

const pointOf = ({ epoch }: Episode, { revision, atMs }: Episode['point']) => ({
  epoch,
  revision: BigInt(revision),
  atMs,
})

function nullIfExpired(error: unknown): null {
  if (error instanceof AppError && (error.code === 'NOT_FOUND' || error.code === 'NOT_COVERED')) return null
  throw error
}

/** Returns a sentence such as "Deployment web has a Pod that cannot be scheduled: … (namespace shop)". */
export async function symptomSummary({ scope, cluster }: WordSource, episode: Episode): Promise<string> {
  const { key, namespace, reason, text } = episode
  if (text !== undefined || key === null) return text ?? shortSummary(episode)
  const history = historyFor(scope, cluster, pointOf(episode, episode.point), key)
  const finding = await diagnose(history, key).catch(nullIfExpired)
  if (finding?.state !== 'problem' || finding.reason !== reason) return shortSummary(episode)
  return withNamespace((await symptomOf(history, finding)).summary, namespace)
}

export const shortSummary = (episode: Episode): string =>
  episode.text ?? withNamespace(`${episode.kind} ${episode.name} ${symptomWords(episode)}`, episode.namespace)

const stepWithoutChange = ({ key, kind, namespace, name, revision, atMs, state }: StoredStep): ExplanationStep => ({
  ...{ key, kind, namespace, name, revision, at: timeOf(atMs), atIsBound: false },
  summary: state ?? 'had a change that is no longer recorded',
  ...{ user: null, change: null, release: null, operation: [], reverted: false, canRollBack: false },
})

async function storedChange(history: ObjectHistory, { key, revision, state }: StoredStep) {
  const change = state === undefined ? await changeAt(history, { key, revision: BigInt(revision) }) : null
  return change?.revision === BigInt(revision) ? change : null
}

/** Describes a cause or a fix for a list. It leaves out the operation and the rollback, which cost many reads. */
export async function briefStep(source: WordSource, episode: Episode, step: StoredStep): Promise<ExplanationStep> {
  const history = presentOf(source, episode)
  const change = await storedChange(history, step)
  if (change === null) return stepWithoutChange(step)
  const item = await stepItem(history, change)
  return {
    ...item,
    summary: change.row.op === 'update' ? leadingWithCause(item.summary, change, symptomWords(episode)) : item.summary,
    reverted: isOpenEpisode(episode) && !episode.isBlocked && (await isReverted(history, change)),
  }
}

type Chain = Pick<Explanation, 'causes' | 'evidence' | 'suspects'>

/** Returns the whole chain behind an episode, as an explanation of its object has it. */
export async function chainOf(source: WordSource, episode: Episode): Promise<Chain> {
  const { scope, cluster } = source
  const { key, blame, text } = episode
  const history = presentOf(source, episode)
  const isRetried = (source.point !== undefined || isOpenEpisode(episode)) && !episode.isBlocked
  const explained =
    text === undefined && key !== null
      ? await explainAt({ ...scope, caveats: undefined }, cluster, pointOf(episode, blame.point), key).catch(
          nullIfExpired,
        )
      : null
  const isSame = (a: Pick<StoredStep, 'key' | 'revision'> | undefined, b: typeof a) =>
    a?.key === b?.key && a?.revision === b?.revision
  const agrees =
    explained?.state === 'problem' &&
    explained.causes.length > 0 === blame.causes.length > 0 &&
    isSame(explained.causes[0] ?? explained.suspects[0], blamedStep(episode))
  /** Whether a change was reverted or can be rolled back is a question about the present. */
  async function blamed(step: StoredStep, then: ExplanationStep | undefined): Promise<ExplanationStep> {
    const change = await storedChange(history, step)
    if (change === null) return then ?? stepWithoutChange(step)
    const item = await blamedItem(history, change, isRetried, symptomWords(episode))
    return { ...item, summary: then?.summary ?? item.summary, ...(then?.remedy && { remedy: then.remedy }) }
  }
  const suspects = await Promise.all(
    blame.suspects.map(async (step) => {
      const then = explained?.suspects.find((one) => isSame(one, step))
      const { reasonsFor = [], reasonsAgainst = [] } = then ?? {}
      return { ...(await blamed(step, then)), reasonsFor, reasonsAgainst }
    }),
  )
  const [root, ...later] = blame.causes
  const causes = root === undefined ? [] : [await blamed(root, agrees ? explained.causes[0] : undefined)]
  if (agrees) return { causes: [...causes, ...explained.causes.slice(1)], evidence: explained.evidence, suspects }
  const changes = later.filter(({ state }) => state === undefined).map((step) => briefStep(source, episode, step))
  const { kind, namespace, name, revision, fromMs: atMs } = episode
  const symptom =
    key === null || (root?.key === key && root.state !== undefined)
      ? []
      : [stepWithoutChange({ key, kind, namespace, name, revision, atMs, state: symptomWords(episode) })]
  if (root === undefined) return { causes: [], evidence: symptom, suspects }
  return { causes: [...causes, ...(await Promise.all(changes)), ...symptom], evidence: [], suspects }
}

export function symptomItem(episode: Episode, lead: Episode, summary: string): ProblemSymptom {
  const { type, key, kind, namespace, name, unavailable, rolloutFailed, fromMs } = episode
  return {
    type,
    ...(blamedStep(episode)?.key !== blamedStep(lead)?.key && { hasOwnCause: true }),
    ...{ key, kind, namespace, name, summary, since: timeOf(fromMs) },
    ...(unavailable !== undefined && { unavailable }),
    ...(rolloutFailed !== undefined && { rolloutFailed }),
  }
}

/** Returns the symptoms that last at a time, or the open ones. A Node or Lease that is the cause of others is not repeated. */
export function listedEpisodes(record: ProblemRecord, atMs?: number): Episode[] {
  const lasting = episodesAt(record, atMs)
  const others = lasting.filter(({ type }) => type !== 'node' && type !== 'controller')
  return others.length > 0 ? others : lasting
}

/** Each further symptom of a problem has only the record's own words, because a diagnosis costs several reads. */
const maxDiagnosed = 20

/** Describes an incident as it is now, or as it was at `source.point`. */
export async function problemItem(source: WordSource, record: ProblemRecord): Promise<KubernetesProblem> {
  const { lead, fromMs } = outlineOf(record)
  const episodes = listedEpisodes(record, source.point?.atMs)
  const { causes, suspects } = await chainOf(source, lead)
  const symptoms = await mapInBatches([...episodes.entries()], async ([at, episode]) =>
    symptomItem(episode, lead, at < maxDiagnosed ? await symptomSummary(source, episode) : shortSummary(episode)),
  )
  const incident = record.id === '' ? {} : { incident: record.id }
  return { id: lead.blame.problemId, ...incident, since: timeOf(fromMs), symptoms, causes, suspects }
}
