import { workloadHref } from '../../contract/plain'
import { helmReleaseOf } from '../../format/helmRelease'
import { formatSpan } from '../../format/units'
import { changeIdOf } from '../../history/changes/changeWithId'
import { objectsTitle, summaryOf, writerOf } from './changeTexts'
import { sittingsOf } from './editEvents'
import { type Happening, rangeAround, type Source } from './happening'
import { commandMs, type Rollout } from './readDeploys'
import type { Edit } from './readEdits'

export interface Deploy {
  readonly rollouts: readonly Rollout[]
  /** The changes of the command that started them. */
  readonly edits: Edit[]
}

export const revisionId = (epoch: number, revision: bigint | string) => `${epoch} ${revision}`

/** Gives each deploy its edits, and returns those that belong to none. */
export function withEdits(groups: readonly Rollout[][], edits: readonly Edit[]) {
  const deploys = groups.map((rollouts): Deploy => ({ rollouts, edits: [] }))
  const startedBy = new Map(
    deploys.flatMap((deploy) =>
      deploy.rollouts.map(({ epoch, fromRevision }) => [revisionId(epoch, fromRevision), deploy]),
    ),
  )
  const taken = new Set<Edit>()
  for (const command of sittingsOf(edits, commandMs)) {
    const starts = command.filter(({ row }) => startedBy.has(revisionId(row.epoch, row.revision)))
    for (const edit of command) {
      const [nearest] = starts.toSorted((a, b) => Math.abs(a.fromMs - edit.fromMs) - Math.abs(b.fromMs - edit.fromMs))
      if (nearest === undefined || Math.abs(nearest.fromMs - edit.fromMs) > commandMs) continue
      startedBy.get(revisionId(nearest.row.epoch, nearest.row.revision))?.edits.push(edit)
      taken.add(edit)
    }
  }
  return { deploys, otherEdits: edits.filter((edit) => !taken.has(edit)) }
}

const rankOf = ({ outcome }: Rollout) => (outcome === 'in-progress' ? 0 : outcome === 'converged' ? 2 : 1)
const leadFirst = (rollouts: readonly Rollout[]) =>
  rollouts.toSorted((a, b) => rankOf(a) - rankOf(b) || b.startedMs - a.startedMs)

export function deployTitle({ rollouts, edits }: Deploy): string {
  const release = edits.find(({ row }) => row.op === 'create' && helmReleaseOf(row) !== null)
  const objects = release ? [release.row] : leadFirst(rollouts).map(({ object }) => object)
  return `${rollouts[0]?.cause === 'rollback' ? 'Rollback' : 'Deploy'} of ${objectsTitle(objects)}`
}

const outcomes = {
  converged: 'Rolled out',
  superseded: 'Replaced',
  'rolled-back': 'Rolled back',
  deleted: 'Deleted',
  failed: 'Did not finish',
}

/** A deploy that has caused an incident is shown by that incident instead. */
export function deployEvent(source: Source, deploy: Deploy): Happening | [] {
  const { scope, cluster } = source
  const { rollouts, edits } = deploy
  const [lead] = leadFirst(rollouts)
  if (lead === undefined) return []
  const fromMs = Math.min(...rollouts.map(({ startedMs }) => startedMs))
  const { outcome, startedMs, endedMs: toMs } = lead
  const { resource, namespace, name } = lead.object
  const workload = {
    kind: lead.kind,
    group: resource?.split('.').slice(1).join('.') ?? '',
    namespace,
    name: name ?? '',
  }
  return {
    kind: 'deploy',
    cluster: cluster.name,
    fromMs,
    toMs,
    severity: 'info',
    isOpen: false,
    title: deployTitle(deploy),
    outcome:
      outcome === 'in-progress'
        ? `In progress for ${formatSpan(Math.max(0, scope.nowMs - startedMs))}`
        : outcomes[outcome],
    href: workloadHref(cluster.name, workload, `${new URLSearchParams(rangeAround(fromMs, toMs, scope.nowMs))}`),
    covers: ({ changeId }) => edits.some(({ row }) => changeIdOf(row) === changeId),
    async describe() {
      const { epoch, fromRevision } = lead
      const filter = { key: lead.object.key, epoch, fromRevision, toRevision: fromRevision }
      const [change] = await scope.reader.changes(cluster, filter, { order: 'desc', limit: 1, after: null })
      const keys = rollouts.map(({ object }) => object.key)
      const others = edits
        .map(({ row }) => row)
        .filter((row) => keys.every((key) => Buffer.compare(key, row.key) !== 0))
      const release = others.find((row) => row.op === 'create' && helmReleaseOf(row) !== null)
      const objects = others.filter((row) => helmReleaseOf(row) === null)
      const rolledOut = release ? `${objectsTitle(leadFirst(rollouts).map(({ object }) => object))}: ` : ''
      const parts = [
        change && `${rolledOut}${await summaryOf(source, change)}`,
        release && (await summaryOf(source, release)),
        objects.length > 0 && `Also changed: ${objectsTitle(objects, 2)}`,
      ]
      return { detail: parts.filter(Boolean).join('. '), author: writerOf(source, lead.user, change?.manager) }
    },
  }
}
