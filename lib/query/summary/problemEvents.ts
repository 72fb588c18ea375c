import type { ExplanationStep } from '../../contract'
import { incidentHref } from '../../contract/plain'
import { minuteMs } from '../../core/time/lengths'
import { keyTextOf } from '../../explain/objectHistory'
import { stepAuthor, stepText } from '../../format/explanation'
import { fixHeading, problemCauseText } from '../../format/problem'
import { formatSpan } from '../../format/units'
import { changeIdOf } from '../../history/changes/changeWithId'
import type { GroupedChange } from '../../history/changes/groupedChanges'
import { stepsForMessage } from '../../history/explain/stepsForMessage'
import { outlineOf, type ProblemOutline } from '../../history/problems/read/problemOutline'
import { briefStep } from '../../history/problems/read/problemWords'
import type { ProblemRecord, StoredStep } from '../../store/interfaces/problems'
import { isAboutProblem } from '../incidents/alertsOfIncident'
import type { Rollout } from '../operations/rolloutsOf'
import { deployTitle, isNamed } from './deployEvents'
import type { Happening, Source } from './happening'
import { idOfChange, revisionId, startOf, type Work } from './readWork'

/** A step that describes a state is no change. */
const causeAndFixOf = ({ cause, fix, lead }: ProblemOutline) =>
  [cause, fix].map((step) => (step && step.state === undefined ? revisionId(lead.epoch, step.revision) : undefined))

export const revisionsNamedBy = (records: readonly ProblemRecord[]): Set<string> =>
  new Set(records.flatMap((record) => causeAndFixOf(outlineOf(record))).filter((id) => id !== undefined))

/**
 * Returns an event for each Kubernetes incident, and the work that keeps an event of its own. An incident takes only the
 * changes that its record names, and never one that is merely near it.
 */
export function problemEvents(source: Source, records: readonly ProblemRecord[], work: readonly Work[]) {
  const byRevision = new Map(
    work.flatMap((one) => [...one.rollouts.map(startOf), ...one.changes.map(idOfChange)].map((id) => [id, one])),
  )
  const taken = new Set<Rollout | GroupedChange>()
  const events = records.map((record) => {
    const outline = outlineOf(record)
    const [blamed, repair] = causeAndFixOf(outline).map((id) =>
      id === undefined ? undefined : involvedPart(byRevision.get(id), id, record),
    )
    const isRolledBack = repair?.rollouts[0]?.cause === 'rollback'
    // Any other deploy that has ended an incident has brought more than its repair.
    const isOnlyRepair = isRolledBack || (outline.fix?.isProven && repair?.rollouts.length === 0)
    const own = [blamed, isOnlyRepair ? repair : undefined].filter((one) => one !== undefined)
    for (const one of own.flatMap(({ rollouts, changes }) => [...rollouts, ...changes])) taken.add(one)
    const changes = new Set(own.flatMap((one) => one.changes.map(({ row }) => changeIdOf(row))))
    const deploy = blamed?.rollouts.length ? blamed : undefined
    return problemEvent(source, record, outline, { deploy, isRolledBack, changes })
  })
  const left = <T extends Rollout | GroupedChange>(all: readonly T[]) => all.filter((one) => !taken.has(one))
  return { events, work: work.map((one) => ({ ...one, rollouts: left(one.rollouts), changes: left(one.changes) })) }
}

/** Only their time ties the writes of a command together, so an incident takes just its own objects from it. */
function involvedPart(work: Work | undefined, changeId: string, { episodes }: ProblemRecord): Work | undefined {
  if (work === undefined || isNamed(work)) return work
  const keys = new Set(episodes.map(({ key }) => key))
  const rollouts = work.rollouts.filter((one) => startOf(one) === changeId || keys.has(keyTextOf(one.object)))
  if (rollouts.length > 0 && rollouts.length === work.rollouts.length) return work
  const ids = new Set([changeId, ...rollouts.map(startOf)])
  return { ...work, rollouts, changes: work.changes.filter((one) => ids.has(idOfChange(one))) }
}

/** After a restart, an alert is held for over a minute. */
const alertLagMs = 3 * minuteMs

interface Taken {
  readonly deploy: Work | undefined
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
        deploy && `Part of: ${deployTitle(source, deploy)}`,
        repair && `${fixHeading(fix?.isProven ?? false)}: ${stepText(repair)}`,
      ]
      // A suspect's author is named in the detail only, with that doubt.
      const author = isProven && blamed?.change ? stepAuthor({ ...blamed, release: null }) : null
      return { detail: parts.filter(Boolean).join('. '), author }
    },
  }
}
