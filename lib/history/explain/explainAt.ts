import { type Change, commandTargetOf, type Explanation, type ExplanationStep } from '../../contract'
import { AppError } from '../../core/errors'
import { maxBigInt } from '../../core/int64'
import { bytesOfText } from '../../core/text/keyBytes'
import { timeOf } from '../../core/time/instant'
import {
  type CausalStep,
  type Chain,
  chainTo,
  noCause,
  type ObjectFinding,
  rootOf,
  suspectsOf,
} from '../../explain/chain'
import { diagnose } from '../../explain/diagnose'
import type { Moment } from '../../explain/inference/failure'
import { reportedSuspects } from '../../explain/inference/reportedFailure'
import { readObjectChange } from '../../explain/lastBreak'
import { leadingWithCause } from '../../explain/leadingField'
import { type ExplainPoint, ObjectHistory } from '../../explain/objectHistory'
import { changeAt, derivedResources, operationOf, writerOf } from '../../explain/operation'
import { describeRemedy } from '../../explain/remedy'
import { deniedRequestCause } from '../../explain/rules/permissions'
import { releaseIn, releaseOf } from '../../explain/rules/release'
import { isReverted, ranked } from '../../explain/suspects'
import { isGone, isSame, textIn } from '../../kubernetes/dependencies/paths'
import { describeObjects } from '../../kubernetes/describe/netSummary'
import type { AuditRequest } from '../../store'
import type { ChangeRow, ClusterRow } from '../../store/store'
import { authorsOf } from '../audit/auditItem'
import { addCaveat } from '../common/caveats'
import { changeItem } from '../common/changeItem'
import { historyFor } from '../common/historyFor'
import type { Scope } from '../common/scope'
import { canRollBack } from '../restore/canRollBack'

/** Explains an object's problem or deletion. lib/explain/README.md describes the method. */

const recentMs = 3_600_000
/** Controllers and kubelets retry within this time. */
const retryMs = 1_200_000
const maxRecentChanges = 10
const maxRecentKeys = 20
const maxSummaryLength = 600

/** Rejects with NOT_FOUND if the key was not recorded by that point. */
export async function explainAt(
  scope: Scope,
  cluster: ClusterRow,
  point: ExplainPoint,
  key: string,
  since?: Moment,
): Promise<Explanation> {
  const history = historyFor(scope, cluster, point, key)
  const row = await history.rowAt(key, point.revision)
  if (row === null)
    throw new AppError('NOT_FOUND', 'No version of this key is recorded at that time.', { subject: 'key' })
  const subject = await subjectOf(history, key, point.revision)
  const finding = await diagnose(history, key)
  const chain = finding === null ? noCause : await unrevertedChainTo(history, finding)
  if (since?.revision === 0n) history.isIncomplete = true
  const suspects = [
    ...(chain.suspects ?? []),
    ...(since === undefined ? [] : await reportedSuspects(history, key, since)),
  ]
  const steps = await stepsOf(history, { ...chain, suspects }, finding?.state === 'problem')
  const onset = since?.revision ?? finding?.since
  const isReadable = (await history.at(key, point.revision))?.object.kind !== undefined
  const explanation: Explanation = {
    ...subject,
    epoch: point.epoch,
    revision: String(point.revision),
    state: finding?.state ?? (isReadable ? 'healthy' : 'unknown'),
    symptom: finding && (await symptomOf(history, finding)),
    ...steps,
    recentChanges: onset === undefined || chain.isRooted ? [] : await recentChanges(history, subject, onset),
  }
  // A proven root cause needs no more history.
  if (history.isIncomplete && !chain.isRooted)
    addCaveat(scope, 'limit', 'Part of the history is not recorded or not accessible, so the cause can be missing.')
  return explanation
}

/** Like `chainTo`, but a cause becomes a suspect if the problem outlasts its rollback and the retries after it. */
async function unrevertedChainTo(history: ObjectHistory, finding: ObjectFinding): Promise<Chain> {
  const chain = await chainTo(finding)
  const root = rootOf(chain)
  const retried = await history.revisionBefore(history.now, retryMs)
  // A Pod that is kept explains why the rollback has not helped.
  if (chain.steps.some(({ remedy }) => remedy)) return chain
  if (root === undefined || finding.state === 'deleted' || !(await isReverted(history, root, retried))) return chain
  return { steps: chain.steps.slice(-1), isRooted: false, suspects: suspectsOf(chain, 'It started the problem.') }
}

/** Explains a request that RBAC denied, for any user. */
export async function explainDenial(scope: Scope, cluster: ClusterRow, point: ExplainPoint, request: AuditRequest) {
  const history = historyFor(scope, cluster, point, '')
  return stepsOf(history, await deniedRequestCause(history, request), true)
}

export async function subjectOf(history: ObjectHistory, key: string, revision: bigint) {
  // Fall back to the latest version. If a workload was found by listing all objects, its Pod can be recorded first.
  const row = (await history.rowAt(key, revision)) ?? (await history.rowAt(key, history.now.revision))
  const version =
    row && (await history.at(key, row.op === 'delete' ? row.revision - 1n : maxBigInt(revision, row.revision)))
  const [name = key, namespace = null] = row === null ? key.split('/').reverse() : [row.name ?? key, row.namespace]
  // `row` is null only for a Service that never existed.
  return {
    key,
    kind: textIn(version?.object, 'kind') || (row === null ? 'Service' : (row.resource ?? '')),
    namespace,
    name,
  }
}

async function timeAt({ scope, cluster, now }: ObjectHistory, revision: bigint): Promise<string> {
  return timeOf((await scope.reader.timeOf(cluster, now.epoch, revision)) ?? now.atMs)
}

const shortened = (text: string) => (text.length > maxSummaryLength ? `${text.slice(0, maxSummaryLength - 1)}…` : text)

export async function symptomOf(history: ObjectHistory, finding: ObjectFinding) {
  const { subject, reason, summary, since, sinceMs } = finding
  const { kind, name } = await subjectOf(history, subject.key, history.now.revision)
  const sentence = shortened(`${kind} ${name} ${summary}`)
  const began = sinceMs === undefined ? await timeAt(history, since) : timeOf(sinceMs)
  return { reason, summary: sentence, revision: String(since), since: began }
}

async function stepsOf(
  history: ObjectHistory,
  chain: Chain,
  isFailing: boolean,
): Promise<Pick<Explanation, 'causes' | 'evidence' | 'suspects'>> {
  const isDeletionOf = async (step: CausalStep, earlier: CausalStep | undefined) =>
    earlier?.key === step.key &&
    earlier.state === undefined &&
    isGone((await history.at(step.key, earlier.revision))?.object ?? null) &&
    (await history.at(step.key, step.revision)) === null
  const blocked = chain.steps.find((step) => step.remedy)
  const remedy = blocked?.remedy
  // No retry follows a revert while the controller is blocked.
  const isRetried = isFailing && remedy === undefined
  const symptom = chain.steps.map(({ state }) => state ?? '').join('\n')
  const distinct: CausalStep[] = []
  for (const step of chain.steps) {
    const isRepeated = distinct.some(
      ({ key, revision, state }) => key === step.key && revision === step.revision && state === step.state,
    )
    // "Deleted" followed by "does not exist" would say the same twice.
    if (!isRepeated && !(await isDeletionOf(step, distinct.at(-1)))) distinct.push(step)
  }
  const steps = await Promise.all(
    distinct.map((step) =>
      step === rootOf(chain) ? blamedItem(history, step, isRetried, symptom) : stepItem(history, step),
    ),
  )
  if (steps[0] && remedy && (await isStillBlocked(history, blocked)))
    steps[0] = { ...steps[0], remedy: describeRemedy(remedy, commandTargetOf(history.cluster)) }
  const proven = chain.isRooted
    ? steps.flatMap((step) => [step, ...step.operation]).map(({ revision }) => revision)
    : []
  const others = (await ranked(history, chain.suspects ?? [])).filter(
    ({ step }) => !proven.includes(String(step.revision)),
  )
  const suspects = await Promise.all(
    others.map(async ({ step, reasons }) => {
      const item = await blamedItem(history, step, isRetried, symptom)
      const texts = (isFor: boolean) => [
        ...new Set(reasons.filter(([weight]) => weight >= 0 === isFor).map(([, text]) => text)),
      ]
      const undone = !item.reverted && (await isReverted(history, step)) ? ['It has since been reverted.'] : []
      return { ...item, reasonsFor: texts(true), reasonsAgainst: [...texts(false), ...undone] }
    }),
  )
  return chain.isRooted ? { causes: steps, evidence: [], suspects } : { causes: [], evidence: steps, suspects }
}

/** A command acts on the cluster as it is now, also if an earlier time is being explained. */
async function isStillBlocked(history: ObjectHistory, { key, remedy }: CausalStep): Promise<boolean> {
  const { scope, cluster, now, root, rules, unreadable } = history
  const newest = cluster.epochs.at(-1)
  if (newest?.epoch !== now.epoch) return false
  if (newest.storedRevision <= now.revision) return true
  const point = { epoch: now.epoch, revision: newest.storedRevision, atMs: newest.lastMs ?? now.atMs }
  const present = new ObjectHistory(scope, cluster, point, root, rules, unreadable)
  return isSame((await diagnose(present, key))?.remedy, remedy)
}

/** Describes a root cause or a suspect, with its operation and the state of its rollback. */
export async function blamedItem(
  history: ObjectHistory,
  step: CausalStep,
  isFailing: boolean,
  symptom: string,
): Promise<ExplanationStep> {
  const [item, change] = await Promise.all([stepItem(history, step), changeAt(history, step)])
  if (change === null) return item
  const all = await operationOf(history, change)
  // An undo also covers the earlier attempts of a Helm run, but they are operations of their own.
  const [own, ...writers] = await Promise.all([change, ...all].map(async (one) => (await writerOf(history, one))?.id))
  const others = all
    .filter(({ revision }, at) => revision !== change.revision && writers[at] === own)
    .map(({ row }) => row)
  const byOf = await authorsOf(history.scope, history.cluster, others)
  const retried = await history.revisionBefore(history.now, retryMs)
  const { row, before, after } = change
  const isReplacement =
    row.op === 'create' && (row.fingerprint === null || row.isSealed) && before?.object.kind && after
  const summary = isReplacement ? describeObjects(after, before.object, after.object).summary : item.summary
  return {
    ...item,
    summary: row.op === 'update' ? leadingWithCause(summary, change, symptom) : summary,
    operation: others.map((one) => changeItem(one, undefined, byOf(one))),
    reverted: isFailing && (await isReverted(history, step)) && !(await isReverted(history, step, retried)),
    canRollBack: await canRollBack(history, change),
  }
}

export async function stepItem(history: ObjectHistory, { key, revision, state }: CausalStep): Promise<ExplanationStep> {
  const row = state === undefined ? await history.rowAt(key, revision) : null
  const by = row && (await authorsOf(history.scope, history.cluster, [row]))(row)
  const change = row && changeItem(row, undefined, by ?? undefined)
  return {
    ...(await subjectOf(history, key, revision)),
    revision: String(revision),
    at: await timeAt(history, revision),
    atIsBound: (await history.changes({ fromRevision: revision, toRevision: revision }, 1)).some((one) =>
      history.isRelisted(one),
    ),
    // If several users could have made the change, none is named.
    user: by && by.certainty !== 'oneOf' ? by.user : null,
    summary: shortened(change?.summary ?? state ?? ''),
    change,
    release: row && (await releaseOf(history, await readObjectChange(history, row))),
    operation: [],
    reverted: false,
    canRollBack: false,
  }
}

async function recentChanges(
  history: ObjectHistory,
  subject: Pick<Explanation, 'key' | 'namespace'>,
  onset: bigint,
): Promise<Change[]> {
  const fromMs = Date.parse(await timeAt(history, onset)) - recentMs
  const keys = [...new Set([subject.key, ...history.examined])].slice(0, maxRecentKeys)
  const filter = {
    significances: ['spec', 'metadata'] as const,
    notResources: derivedResources,
    fromMs,
    toRevision: onset,
  }
  const scopes = [
    ...keys.map((key) => ({ key: bytesOfText(key) })),
    ...(subject.namespace === null ? [] : [{ namespaces: [subject.namespace] }]),
  ]
  const lists = await Promise.all(scopes.map((one) => history.changes({ ...filter, ...one }, 2 * maxRecentChanges)))
  const newestFirst = (a: ChangeRow, b: ChangeRow) => Number(b.revision - a.revision)
  const all = lists
    .flat()
    .sort(newestFirst)
    .filter((row) => !history.isRelisted(row) && releaseIn(row) === null)
  const rows = [...new Map(all.map((row) => [row.revision, row])).values()].slice(0, maxRecentChanges)
  const byOf = await authorsOf(history.scope, history.cluster, rows)
  return rows.map((row) => changeItem(row, undefined, byOf(row)))
}
