import type { Change, Explanation, ExplanationStep, InputOf } from '../../contract'
import { AppError } from '../../core/errors'
import { maxBigInt } from '../../core/int64'
import { bytesOfText } from '../../core/text/keyBytes'
import { timeOf } from '../../core/time/instant'
import { type CausalStep, type Chain, chainTo, noCause, type ObjectFinding, rootOf } from '../../explain/chain'
import { diagnose } from '../../explain/diagnose'
import { type ExplainPoint, ObjectHistory } from '../../explain/objectHistory'
import { traceChange } from '../../explain/origin'
import { deniedRequestCause } from '../../explain/rules/permissions'
import { releaseOf } from '../../explain/rules/release'
import { backendFinding } from '../../explain/rules/service'
import { podsFinding } from '../../explain/rules/workload'
import { isReverted } from '../../explain/suspects'
import { keyPrefixes } from '../../kubernetes/decode/parseKey'
import { textIn } from '../../kubernetes/dependencies/paths'
import type { AuditRequest } from '../../store'
import type { ChangeRow, ClusterRow } from '../../store/store'
import { authorsOf } from '../audit/auditItem'
import { changeItem } from '../common/changeItem'
import { kubernetesPrefixesOf } from '../common/kubernetesPrefixes'
import { clusterOf, type Scope } from '../common/scope'
import { resolveTimedPoint } from '../workloads/span'

/** Explains an object's problem or deletion. README.md in this directory describes the method. */

const recentMs = 3_600_000
const maxRecentChanges = 10
const maxRecentKeys = 20
const maxSummaryLength = 600

export async function explain(scope: Scope, input: InputOf<'explain'>): Promise<Explanation> {
  const cluster = await clusterOf(scope, input.cluster)
  const point = await resolveTimedPoint(scope, cluster, input.at, { epoch: input.epoch })
  return explainAt(scope, cluster, point, input.key)
}

export function historyFor(scope: Scope, cluster: ClusterRow, point: ExplainPoint, key: string): ObjectHistory {
  const prefixes = keyPrefixes(kubernetesPrefixesOf(scope, cluster))
  const root = prefixes.find((one) => key.startsWith(one)) ?? prefixes[0] ?? ''
  return new ObjectHistory(scope, cluster, point, root, { traceChange, backendFinding, podsFinding })
}

/** Rejects with NOT_FOUND if the key was not recorded by that point. */
export async function explainAt(
  scope: Scope,
  cluster: ClusterRow,
  point: ExplainPoint,
  key: string,
): Promise<Explanation> {
  const history = historyFor(scope, cluster, point, key)
  const row = await history.rowAt(key, point.revision)
  if (row === null)
    throw new AppError('NOT_FOUND', 'No version of this key is recorded at that time.', { subject: 'key' })
  const subject = await subjectOf(history, key, point.revision)
  const finding = await diagnose(history, key)
  const chain = finding === null ? noCause : await unrevertedChainTo(history, finding)
  const isReadable = (await history.at(key, point.revision))?.object.kind !== undefined
  return {
    ...subject,
    epoch: point.epoch,
    revision: String(point.revision),
    state: finding?.state ?? (isReadable ? 'healthy' : 'unknown'),
    symptom: finding && (await symptomOf(history, finding)),
    ...(await stepsOf(history, chain)),
    recentChanges: finding === null || chain.isRooted ? [] : await recentChanges(history, finding),
    incomplete: history.isIncomplete,
  }
}

/** Like `chainTo`, but drops a root cause that was since reverted, unless the finding is a deletion. */
async function unrevertedChainTo(history: ObjectHistory, finding: ObjectFinding): Promise<Chain> {
  const chain = await chainTo(finding)
  const root = rootOf(chain)
  if (root === undefined || finding.state === 'deleted' || !(await isReverted(history, root))) return chain
  history.suspects.push(...(await history.changes({ key: bytesOfText(root.key), toRevision: root.revision }, 1)))
  history.examined.add(root.key)
  return { steps: chain.steps.slice(-1), isRooted: false }
}

/** Explains a request that RBAC denied, for any user. */
export async function explainDenial(scope: Scope, cluster: ClusterRow, point: ExplainPoint, request: AuditRequest) {
  const history = historyFor(scope, cluster, point, '')
  return stepsOf(history, await deniedRequestCause(history, request))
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

export async function symptomOf(history: ObjectHistory, { subject, reason, summary, since }: ObjectFinding) {
  const { kind, name } = await subjectOf(history, subject.key, history.now.revision)
  const sentence = shortened(`${kind} ${name} ${summary}`)
  return { reason, summary: sentence, revision: String(since), since: await timeAt(history, since) }
}

async function stepsOf(
  history: ObjectHistory,
  chain: Chain,
): Promise<Pick<Explanation, 'causes' | 'evidence' | 'suspects'>> {
  const isDeletionOf = async (step: CausalStep, earlier: CausalStep | undefined) =>
    earlier?.key === step.key && earlier.state === undefined && (await history.at(step.key, step.revision)) === null
  const distinct: CausalStep[] = []
  for (const step of chain.steps) {
    const isRepeated = distinct.some(
      ({ key, revision, state }) => key === step.key && revision === step.revision && state === step.state,
    )
    // "Deleted" followed by "does not exist" would say the same twice.
    if (!isRepeated && !(await isDeletionOf(step, distinct.at(-1)))) distinct.push(step)
  }
  const steps = await Promise.all(distinct.map((step) => stepItem(history, step)))
  return chain.isRooted ? { causes: steps, evidence: [], suspects: [] } : { causes: [], evidence: steps, suspects: [] }
}

async function stepItem(history: ObjectHistory, { key, revision, state }: CausalStep): Promise<ExplanationStep> {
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
    release: row && (await releaseOf(history, key, revision)),
  }
}

async function recentChanges(history: ObjectHistory, { subject, since }: ObjectFinding): Promise<Change[]> {
  const fromMs = Date.parse(await timeAt(history, since)) - recentMs
  const keys = [...new Set([subject.key, ...history.examined])].slice(0, maxRecentKeys)
  const filter = { significances: ['spec', 'metadata'] as const, fromMs }
  const lists = await Promise.all(
    keys.map((key) => history.changes({ ...filter, key: bytesOfText(key) }, maxRecentChanges)),
  )
  const newestFirst = (a: ChangeRow, b: ChangeRow) => Number(b.revision - a.revision)
  // Put the probable causes first, so that `maxRecentChanges` cuts off other changes instead, even newer ones.
  const all = [...history.suspects, ...lists.flat().sort(newestFirst)].filter((row) => !history.isRelisted(row))
  const rows = [...new Map(all.map((row) => [row.revision, row])).values()].slice(0, maxRecentChanges).sort(newestFirst)
  const byOf = await authorsOf(history.scope, history.cluster, rows)
  return rows.map((row) => changeItem(row, undefined, byOf(row)))
}
