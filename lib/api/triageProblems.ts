import type { TriageItem } from '../contract'
import { incidentHref, objectHref, screenHref, workloadHref } from '../contract/plain'
import { timeOf } from '../core/time/instant'
import { objectName, stepAuthor, stepText } from '../format/explanation'
import { isOutage, withoutSubject } from '../format/problem'
import { mapInBatches } from '../history/common/mapInBatches'
import { outlineOf } from '../history/problems/read/problemOutline'
import {
  briefStep,
  listedEpisodes,
  shortSummary,
  symptomItem,
  symptomSummary,
  type WordSource,
} from '../history/problems/read/problemWords'
import type { Episode, ProblemRecord } from '../store/interfaces/problems'

/** The further rows have only the words of their record, because a diagnosis costs several reads. */
const maxDiagnosed = 20

/** Sorts the open incidents by their number of outages, then by that of affected objects. Ties keep their order. */
export function problemItems(source: WordSource, records: readonly ProblemRecord[]): Promise<TriageItem[]> {
  const ranked = records
    .map((record) => ({ record, episodes: listedEpisodes(record) }))
    .map((one) => ({ ...one, outages: one.episodes.filter(isOutage) }))
    .sort((a, b) => b.outages.length - a.outages.length || b.episodes.length - a.episodes.length)
    .flatMap(({ outages: [outage], ...one }) => {
      const worst = outage ?? one.episodes[0]
      return worst === undefined ? [] : { ...one, worst }
    })
  return mapInBatches([...ranked.entries()], async ([at, { record, episodes, worst }]): Promise<TriageItem> => {
    const cluster = source.cluster.name
    const { id, title, fromMs, lead, cause, isProven } = outlineOf(record)
    const link = (episode: Episode) => {
      const { type, key, hasOwnCause, ...named } = symptomItem(episode, lead, '')
      const page = key === null ? screenHref(cluster, 'history/requests') : objectHref(cluster, { key }, {})
      return {
        text: `${type === 'controller' ? named.name : objectName(named)}${hasOwnCause ? ' (another change of the operation)' : ''}`,
        href: type === 'workload' ? workloadHref(cluster, { ...named, group: '' }) : page,
      }
    }
    const [summary, step] = await Promise.all([
      at < maxDiagnosed ? symptomSummary(source, worst) : shortSummary(worst),
      cause && briefStep(source, lead, cause),
    ])
    const symptom = withoutSubject(summary, worst)
    return {
      id,
      type: 'problem',
      severity: isOutage(worst) ? 'critical' : 'warning',
      since: timeOf(fromMs),
      subject: link(worst),
      incident: { text: title, href: incidentHref(cluster, id) },
      symptom: `${worst.unavailable ? 'Nothing is available. ' : worst.rolloutFailed ? 'The rollout failed. ' : ''}${symptom}`,
      cause:
        step === undefined
          ? null
          : {
              text: stepText(step),
              href: objectHref(cluster, step, { to: step.revision }),
              confirmed: isProven,
              step: {
                object: objectName(step),
                summary: step.summary,
                isChange: step.change !== null,
                ...(step.change && { op: step.change.op }),
                author: stepAuthor(step),
                reverted: step.reverted,
              },
            },
      related: episodes.filter((one) => one !== worst).map(link),
    }
  })
}
