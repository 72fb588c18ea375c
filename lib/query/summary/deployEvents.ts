import { operationHref, workloadHref } from '../../contract/plain'
import { helmReleaseOf } from '../../format/helmRelease'
import { operationName } from '../../format/operationName'
import { syncedParts } from '../../format/operationText'
import { changeIdOf } from '../../history/changes/changeWithId'
import { operationAround } from '../../history/changes/operationAround'
import { syncOf } from '../operations/operationHeading'
import { outcomeOf, rolloutOutcome } from '../operations/outcomeOf'
import { leadFirst, workloadOf } from '../operations/rolloutsOf'
import { objectsTitle, summaryOf, wordsOf, writerOf } from './changeTexts'
import { type Happening, rangeAround, type Source } from './happening'
import { idOfChange, startOf, type Work } from './readWork'

/** A run of Helm or a sync has a name, and its writes certainly belong together. */
export const isNamed = ({ changes: [newest] }: Work): boolean =>
  ['helm', 'sync'].includes(newest?.grouping?.operation?.tool ?? '')

/** The summary has only some writes of a run or a sync, and Helm's verdict can be in another. */
export async function wholeOutcome({ scope, cluster }: Source, work: Work) {
  const [newest] = work.changes
  if (newest === undefined || !isNamed(work)) return null
  return outcomeOf(scope, cluster, (await operationAround(scope, cluster, newest.row)).writes, work.rollouts)
}

export function deployTitle(source: Source, deploy: Work): string {
  if (isNamed(deploy)) return wordsOf(source, operationName(deploy.changes))
  const objects = objectsTitle(leadFirst(deploy.rollouts).map(({ object }) => object))
  return `${deploy.rollouts.every(({ cause }) => cause === 'rollback') ? 'Rollback' : 'Deploy'} of ${objects}`
}

/** A deploy that has caused an incident is shown by that incident instead. */
export function deployEvent(source: Source, deploy: Work): Happening | [] {
  const { scope, cluster } = source
  const { rollouts, changes } = deploy
  const [lead] = leadFirst(rollouts)
  if (lead === undefined) return []
  const [fromMs, toMs] = [Math.min(...rollouts.map(({ startedMs }) => startedMs)), lead.endedMs]
  const change = changes.find((one) => idOfChange(one) === startOf(lead))
  return {
    kind: 'deploy',
    cluster: cluster.name,
    fromMs,
    toMs,
    severity: 'info',
    isOpen: false,
    get title() {
      return deployTitle(source, deploy)
    },
    outcome: rolloutOutcome(rollouts, scope.nowMs)?.text ?? '',
    get href() {
      const range = `${new URLSearchParams(rangeAround(fromMs, toMs, scope.nowMs))}`
      return change !== undefined && (deploy.kind === 'operation' || isNamed(deploy))
        ? operationHref(cluster.name, changeIdOf(change.row))
        : workloadHref(cluster.name, workloadOf(lead), range)
    },
    covers: ({ changeId }) => changes.some(({ row }) => changeIdOf(row) === changeId),
    async describe() {
      const starts = new Set(rollouts.map(startOf))
      const others = changes.filter((one) => !starts.has(idOfChange(one)) && helmReleaseOf(one) === null)
      const rolledOut = isNamed(deploy) ? `${objectsTitle(leadFirst(rollouts).map(({ object }) => object))}: ` : ''
      const release = change?.grouping?.operation?.release
      const sync = await syncOf(scope, cluster, changes)
      const parts = [
        change && `${rolledOut}${await summaryOf(source, change.row)}`,
        release && `Helm revision ${release.version}`,
        sync && wordsOf(source, `Synced at ${syncedParts(sync).noun} ${syncedParts(sync).short}`),
        others.length > 0 &&
          `Also changed: ${objectsTitle(
            others.map(({ row }) => row),
            2,
          )}`,
      ]
      const outcome = await wholeOutcome(source, deploy)
      return {
        ...(outcome && { outcome: outcome.text }),
        detail: parts.filter(Boolean).join('. '),
        author: change ? writerOf(source, change) : null,
      }
    },
  }
}
