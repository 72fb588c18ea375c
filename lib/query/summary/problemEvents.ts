import type { ExplanationStep } from '../../contract'
import { incidentHref } from '../../contract/plain'
import { stepAuthor, stepText } from '../../format/explanation'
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
  const idOf = ({ row }: Edit) => revisionId(row.epoch, row.revision)
  const edits = new Map(otherEdits.map((edit) => [idOf(edit), edit]))
  const byRevision = new Map(
    deploys.flatMap((deploy) =>
      [...deploy.rollouts.map((one) => revisionId(one.epoch, one.fromRevision)), ...deploy.edits.map(idOf)].map(
        (id) => [id, deploy],
      ),
    ),
  )
  const taken = new Set<Deploy | Edit>()
  const events = records.map((record) => {
    const outline = outlineOf(record)
    const { lead, cause, fix } = outline
    const [causeId = '', fixId = ''] = [cause, fix].map((step) =>
      step === undefined || step.state !== undefined ? '' : revisionId(lead.epoch, step.revision),
    )
    const [deploy, repair] = [byRevision.get(causeId), byRevision.get(fixId)]
    // Any other deploy that has ended an incident has brought more than its repair.
    const rollback = repair?.rollouts[0]?.cause === 'rollback' ? repair : undefined
    const own = [deploy, rollback, edits.get(causeId), fix?.isProven ? edits.get(fixId) : undefined].filter(
      (one) => one !== undefined,
    )
    for (const one of own) taken.add(one)
    const changes = new Set(own.flatMap((one) => ('edits' in one ? one.edits : one)).map(({ row }) => changeIdOf(row)))
    return problemEvent(source, record, outline, { deploy, isRolledBack: rollback !== undefined, changes })
  })
  return {
    events,
    deploys: deploys.filter((one) => !taken.has(one)),
    edits: otherEdits.filter((one) => !taken.has(one)),
  }
}

interface Taken {
  readonly deploy: Deploy | undefined
  readonly isRolledBack: boolean
  /** The IDs of the changes that have no other event. */
  readonly changes: ReadonlySet<string>
}

function problemEvent(source: Source, record: ProblemRecord, outline: ProblemOutline, taken: Taken): Happening {
  const { scope, cluster, withValues } = source
  const { id, title, severity, fromMs, toMs, lead, cause, isProven, fix, isStartUnseen, isEndUnseen } = outline
  const { deploy, isRolledBack, changes } = taken
  const length = `${isStartUnseen ? 'at least ' : ''}${formatSpan(Math.max(0, (toMs ?? scope.nowMs) - fromMs))}`
  const ended = isEndUnseen ? 'End not seen, after' : isRolledBack ? 'Rolled back, over after' : 'Over after'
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
    covers: (alert) => changes.has(alert.changeId ?? '') || isAboutProblem(alert, record),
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
