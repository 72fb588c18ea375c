import type { ExplanationStep } from '../../contract'
import { incidentHref } from '../../contract/plain'
import { minuteMs } from '../../core/time/lengths'
import { keyTextOf } from '../../explain/objectHistory'
import { stepAuthor, stepText } from '../../format/explanation'
import { helmReleaseOf } from '../../format/helmRelease'
import { fixHeading, problemCauseText } from '../../format/problem'
import { formatSpan } from '../../format/units'
import { changeIdOf } from '../../history/changes/changeWithId'
import { stepsForMessage } from '../../history/explain/stepsForMessage'
import { outlineOf, type ProblemOutline } from '../../history/problems/read/problemOutline'
import { briefStep } from '../../history/problems/read/problemWords'
import type { ProblemRecord, StoredStep } from '../../store/interfaces/problems'
import { isAboutProblem } from '../incidents/alertsOfIncident'
import { type Deploy, deployTitle, revisionId } from './deployEvents'
import type { Happening, Source } from './happening'
import type { Rollout } from './readDeploys'
import type { Edit } from './readEdits'

/**
 * Returns an event for each Kubernetes incident, and the deploys and edits that keep an event of their own. An incident
 * takes only the changes that its record names, and never one that is merely near it.
 */
export function problemEvents(
  source: Source,
  records: readonly ProblemRecord[],
  { deploys, otherEdits }: { readonly deploys: readonly Deploy[]; readonly otherEdits: readonly Edit[] },
) {
  const edits = new Map(otherEdits.map((edit) => [idOf(edit), edit]))
  const byRevision = new Map(
    deploys.flatMap((deploy) => [...deploy.rollouts.map(startOf), ...deploy.edits.map(idOf)].map((id) => [id, deploy])),
  )
  const taken = new Set<Rollout | Edit>()
  const events = records.map((record) => {
    const outline = outlineOf(record)
    const { lead, cause, fix } = outline
    const [causeId = '', fixId = ''] = [cause, fix].map((step) =>
      step === undefined || step.state !== undefined ? '' : revisionId(lead.epoch, step.revision),
    )
    const [deploy, repair] = [causeId, fixId].map((id) => involvedPart(byRevision.get(id), id, record))
    // Any other deploy that has ended an incident has brought more than its repair.
    const rollback = repair?.rollouts[0]?.cause === 'rollback' ? repair : undefined
    const own = [
      deploy?.edits,
      rollback?.edits,
      edits.get(causeId),
      fix?.isProven ? edits.get(fixId) : undefined,
    ].flatMap((one) => one ?? [])
    for (const one of [...own, ...(deploy?.rollouts ?? []), ...(rollback?.rollouts ?? [])]) taken.add(one)
    const changes = new Set(own.map(({ row }) => changeIdOf(row)))
    const failed = deploy?.rollouts.length ? deploy : undefined
    return problemEvent(source, record, outline, { deploy: failed, isRolledBack: rollback !== undefined, changes })
  })
  const left = <T extends Rollout | Edit>(all: readonly T[]) => all.filter((one) => !taken.has(one))
  const rest = deploys.map((one) => ({ rollouts: left(one.rollouts), edits: left(one.edits) }))
  return {
    events,
    deploys: rest.filter(({ rollouts }) => rollouts.length > 0),
    edits: [...left(otherEdits), ...rest.flatMap((one) => (one.rollouts.length > 0 ? [] : one.edits))].sort(
      (a, b) => b.fromMs - a.fromMs,
    ),
  }
}

const idOf = ({ row }: Edit) => revisionId(row.epoch, row.revision)
const startOf = ({ epoch, fromRevision }: Rollout) => revisionId(epoch, fromRevision)

/** A deploy is only a guess from times. Unless it is one run of Helm, an incident takes just its own objects from it. */
function involvedPart(deploy: Deploy | undefined, changeId: string, { episodes }: ProblemRecord): Deploy | undefined {
  if (deploy === undefined) return undefined
  const change = deploy.edits.find((edit) => idOf(edit) === changeId)
  const hasRelease = deploy.edits.some(({ row }) => helmReleaseOf(row) !== null)
  if (hasRelease && /helm/i.test(change?.row.manager ?? '')) return deploy
  const keys = new Set(episodes.map(({ key }) => key))
  const rollouts = deploy.rollouts.filter((one) => startOf(one) === changeId || keys.has(keyTextOf(one.object)))
  if (rollouts.length === deploy.rollouts.length) return deploy
  const ids = new Set([changeId, ...rollouts.map(startOf)])
  return { rollouts, edits: deploy.edits.filter((edit) => ids.has(idOf(edit))) }
}

/** After a restart, an alert is held for over a minute. */
const alertLagMs = 3 * minuteMs

interface Taken {
  readonly deploy: Deploy | undefined
  readonly isRolledBack: boolean
  /** The IDs of the changes that have no other event. */
  readonly changes: ReadonlySet<string>
}

function problemEvent(source: Source, record: ProblemRecord, outline: ProblemOutline, taken: Taken): Happening {
  const { scope, cluster, withValues } = source
  const { id, title, severity, fromMs, toMs, lead, cause, isProven, fix, isStartUnseen, isEndUnseen, isReplaced } =
    outline
  const { deploy, isRolledBack, changes } = taken
  const length = `${isStartUnseen ? 'at least ' : ''}${formatSpan(Math.max(0, (toMs ?? scope.nowMs) - fromMs))}`
  const over = isRolledBack ? 'Rolled back, over after' : 'Over after'
  const ended = isReplaced ? 'Followed by another failure after' : isEndUnseen ? 'End not seen, after' : over
  async function shown(step: StoredStep | undefined): Promise<ExplanationStep | undefined> {
    const brief = step && (await briefStep(source, lead, step))
    if (brief === undefined || withValues) return brief
    return (await stepsForMessage(scope, cluster, { causes: [brief], evidence: [], suspects: [] })).causes[0]
  }
  return {
    kind: deploy === undefined ? 'problem' : 'deploy',
    cluster: cluster.name,
    ...{ fromMs, toMs, severity, title },
    isOpen: toMs === null,
    hasFailed: deploy !== undefined,
    outcome: `${toMs === null ? 'Open for' : ended} ${length}`,
    href: incidentHref(cluster.name, id),
    leadsAlerts: true,
    // An alert that outlasts its incident for long still needs someone, so it gets a row of its own.
    covers: (alert) =>
      (alert.endsMs !== null || toMs === null || scope.nowMs - toMs < alertLagMs) &&
      (changes.has(alert.changeId ?? '') || isAboutProblem(alert, record)),
    async describe() {
      const [blamed, repair] = await Promise.all([shown(cause), shown(fix)])
      const parts = [
        problemCauseText({ cause: blamed ?? null, isProven }).replace(/\.$/, ''),
        deploy && `Part of: ${deployTitle(deploy)}`,
        repair && `${fixHeading(fix?.isProven ?? false)}: ${stepText(repair)}`,
      ]
      // A suspect's author is named in the detail only, with that doubt.
      const author = isProven && blamed?.change ? stepAuthor({ ...blamed, release: null }) : null
      return { detail: parts.filter(Boolean).join('. '), author }
    },
  }
}
