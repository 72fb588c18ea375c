import type { ExplanationStep, IncidentProblem, ListedIncident, ProblemDetail } from '../../contract'
import { objectHref } from '../../contract/plain'
import { timeOf, timeOrNull } from '../../core/time/instant'
import { objectName, stepText } from '../../format/explanation'
import { causeHeading, fixHeading, symptomTitle } from '../../format/problem'
import { mapInBatches } from '../../history/common/mapInBatches'
import { stepsForMessage } from '../../history/explain/stepsForMessage'
import { outlineOf, symptomsOf } from '../../history/problems/read/problemOutline'
import {
  briefStep,
  chainOf,
  shortSummary,
  symptomSummary,
  type WordSource,
} from '../../history/problems/read/problemWords'
import { forMessage } from '../../kubernetes/redact/forMessage'
import { type Episode, type ProblemRecord, spanOfEpisodes } from '../../store/interfaces/problems'
import { alertMoments, type Moment } from './alertMoments'
import { isAboutProblem } from './alertsOfIncident'

/** Gives a stored Kubernetes incident the form that etcd's incidents have, with its own part in `problem`. */

type Unreviewed<Problem> = Omit<ListedIncident, 'review' | 'problem'> & { readonly problem: Problem }

const maxNamed = 3
/** A diagnosis costs several reads, so further symptoms have only the record's own words. */
const maxDiagnosed = 20

export async function listedProblem(source: WordSource, record: ProblemRecord): Promise<Unreviewed<IncidentProblem>> {
  const { id, title, severity, fromMs, toMs, lead, cause, isProven, fix, isStartUnseen, isEndUnseen, isReplaced } =
    outlineOf(record)
  const objects = symptomsOf(record.episodes).flatMap((own) => {
    const last = own.at(-1)
    if (last === undefined) return []
    const { type, key, kind, namespace, name } = last
    const { fromMs, toMs } = spanOfEpisodes(own)
    const times = { from: timeOf(fromMs), to: toMs === Infinity ? null : timeOf(toMs), periods: own.length }
    return { type, key, kind, namespace, name, summary: shortSummary(last), ...times }
  })
  const names = [...new Set(objects.map(objectName))]
  const more = names.length > maxNamed ? ` and ${names.length - maxNamed} more` : ''
  const summary = `Affected: ${names.slice(0, maxNamed).join(', ')}${more}.`
  const [causeStep = null, fixStep = null] = await Promise.all(
    [cause, fix].map((step) => step && briefStep(source, lead, step)),
  )
  return {
    ...{ id, from: timeOf(fromMs), to: timeOrNull(toMs), severity, title },
    impact: { level: severity === 'critical' ? 'unavailable' : 'degraded', members: [], summary },
    ...{ causes: [], observations: [], precededBy: [], leaderChanges: [] },
    problem: {
      objects,
      cause: causeStep,
      isProven,
      fix: fixStep,
      isFixProven: fix?.isProven ?? false,
      isStartUnseen,
      isEndUnseen,
      isReplaced,
    },
  }
}

/** Without `withValues`, the texts have only what a message may contain (ADR 0092). */
export async function detailedProblem(
  source: WordSource,
  record: ProblemRecord,
  withValues: boolean,
): Promise<Unreviewed<ProblemDetail>> {
  const { scope, cluster } = source
  const [listed, found] = await Promise.all([listedProblem(source, record), chainOf(source, outlineOf(record).lead)])
  const fixes = { causes: listed.problem.fix === null ? [] : [listed.problem.fix], evidence: [], suspects: [] }
  const chain = withValues ? found : await stepsForMessage(scope, cluster, found)
  const [fix = null] = (withValues ? fixes : await stepsForMessage(scope, cluster, fixes)).causes
  const symptoms = symptomsOf(record.episodes)
  const objects = await mapInBatches([...listed.problem.objects.entries()], async ([at, object]) => {
    const last = at < maxDiagnosed ? symptoms[at]?.at(-1) : undefined
    const summary = last ? await symptomSummary(source, last) : object.summary
    return { ...object, summary: withValues ? summary : forMessage('symptom', summary, object.name) }
  })
  const problem = { ...listed.problem, ...chain, objects, cause: chain.causes[0] ?? chain.suspects[0] ?? null, fix }
  const changeMoment = (heading: string, step: ExplanationStep | null): Moment[] =>
    step?.change == null
      ? []
      : [
          {
            atMs: Date.parse(step.at),
            text: `${heading}: ${stepText(step)}`,
            href: objectHref(cluster.name, step, { to: step.revision }),
          },
        ]
  const moments = [
    ...changeMoment(causeHeading(problem.isProven), problem.cause),
    ...changeMoment(fixHeading(problem.isFixProven), fix),
    ...record.episodes.flatMap(episodeMoments),
    ...(await alertMoments(scope, cluster, spanOfEpisodes(record.episodes, scope.nowMs), (alert) =>
      isAboutProblem(alert, record),
    )),
  ]
  const timeline = moments
    .sort((a, b) => a.atMs - b.atMs)
    .map(({ atMs, ...moment }) => ({ at: timeOf(atMs), ...moment }))
  return { ...listed, problem: { ...problem, timeline } }
}

function episodeMoments(episode: Episode): Moment[] {
  const { fromMs, toMs, isStartUnseen } = episode
  return [
    { atMs: fromMs, text: `${symptomTitle(episode)}${isStartUnseen ? ', possibly since an earlier time' : ''}` },
    ...(toMs === null ? [] : [{ atMs: toMs, text: `${objectName(episode)} ${endWords(episode)}` }]),
  ]
}

function endWords({ isEndUnseen, isReplaced, fix, key }: Episode): string {
  if (isReplaced) return 'failed in another way'
  if (isEndUnseen) return 'was not seen to recover'
  return fix?.key === key && fix.isDeletion ? 'is gone' : 'has recovered'
}
