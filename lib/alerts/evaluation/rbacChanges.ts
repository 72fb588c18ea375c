import { createBoundedCache } from '../../core/boundedCache'
import { isEqualJson } from '../../core/json/isEqualJson'
import { hourMs } from '../../core/time/lengths'
import { authorExpectation } from '../../history/audit/auditedTimes'
import { authorsOf } from '../../history/audit/auditItem'
import { changeIdOf } from '../../history/changes/changeWithId'
import { perReader } from '../../history/common/readerCache'
import { isJsonObject, type JsonObject } from '../../kubernetes/decode/decodeObject'
import { AccessComparison } from '../../kubernetes/dependencies/rbacAccess'
import { type Role, rbacObjectOf, rbacResources } from '../../kubernetes/dependencies/rbacObjects'
import { mentionsLabel } from '../../kubernetes/dependencies/selectors'
import { comparePermissions } from '../../kubernetes/describe/permissions'
import type { ChangeRow, ClusterRef, StoreReader } from '../../store'
import { quoteOf } from '../rules/wording'
import { valuesBeforeAndAfter } from './changeInspection'
import { anUnknownAuthor, detailsOf } from './changeLabels'
import { clusterScopedAmong } from './clusterScopedAmong'
import { gainsText } from './gainsText'
import type { Details } from './measured'
import { isByApiServer, looksBuiltIn } from './rbacBootstrap'
import { coverageOf } from './rbacCoverage'
import { hasRedactedGrant, type RbacSource, withRbacAt } from './rbacHistory'
import { type Widening, wideningBy, widensAccess } from './rbacWidening'

/** Decides from the recorded history whether a write to a role or binding is reported, and says who gained what. */

interface Write extends RbacSource {
  readonly change: ChangeRow
  readonly id: string
  readonly before: JsonObject | null
  /** Null if the value cannot be read. */
  readonly after: JsonObject | null
}

interface Assessment extends Widening {
  /** Whether every object that matters was known. */
  readonly isExact: boolean
  /** Whether an unknown object can hide a gain. */
  readonly mayHideGain: boolean
  /** The ID of a binding's role, if it is known not to exist. */
  readonly missingRoleId?: string
}

const aggregationController = 'clusterrole-aggregation-controller'
/** How many earlier writes to ClusterRoles are searched for the cause of a copy. */
const maxCauses = 200
const unknown: Assessment = { widensRole: true, gains: [], extent: 'all', isExact: false, mayHideGain: true }

const maxRetries = 2
const retriesOf = perReader(() => createBoundedCache<string, number>(64 * 1024))

/**
 * Throws the error of a read, which makes the engine log it and evaluate the change again. The feed stops meanwhile, so
 * the changes of one hour share a few retries. A read that keeps failing must not block all later alerts.
 */
function throwToRetry(reader: StoreReader, cluster: ClusterRef, change: ChangeRow, error: unknown): void {
  const id = `${cluster.id} ${Math.floor(change.atMs / hourMs)}`
  const retries = retriesOf(reader).get(id) ?? 0
  if (retries === maxRetries) return
  retriesOf(reader).set(id, retries + 1, id.length)
  throw error
}

export async function isWidening(reader: StoreReader, cluster: ClusterRef, change: ChangeRow): Promise<boolean> {
  if (!rbacResources.some((resource) => resource === change.resource)) return false
  // RBAC has no rules that deny.
  if (change.op === 'delete' || change.significance === 'none') return false
  try {
    const write = await writeOf(reader, cluster, change)
    // Every write to an encrypted resource would be reported.
    if (write.after === null) return false
    if (await isByApiServer(write, change, write.after)) return false
    if (showsGrant(write)) {
      if (!looksBuiltIn(change, write.after)) return true
      // An upgrade of Kubernetes widens many roles that nobody has.
      const { gains, isExact } = await assess(write)
      return gains.length > 0 || !isExact
    }
    if (!mayWidenRole(write)) return false
    const { gains, mayHideGain } = await assess(write)
    return gains.length > 0 || mayHideGain
  } catch (error) {
    throwToRetry(reader, cluster, change, error)
    return true
  }
}

/** Returns the details `gains` and `qualifier`, and `author` if the write only carries out that of someone else. */
export async function explainWidening(reader: StoreReader, cluster: ClusterRef, change: ChangeRow): Promise<Details> {
  const gains = quoteOf({ type: 'gains', id: changeIdOf(change) }, 'Who gained what is not available.')
  let qualifier = 'possibly '
  try {
    const write = await writeOf(reader, cluster, change)
    if (showsGrant(write)) qualifier = ''
    return { ...(await explanationOf(write)), gains }
  } catch (error) {
    throwToRetry(reader, cluster, change, error)
    return { qualifier, gains }
  }
}

export const gainsOf = async (reader: StoreReader, cluster: ClusterRef, change: ChangeRow): Promise<string> =>
  (await explanationOf(await writeOf(reader, cluster, change))).gains

async function explanationOf(write: Write): Promise<{ qualifier: string; gains: string; author?: string }> {
  const { reader, cluster, change } = write
  const assessment = await assess(write)
  const { isExact, gains, widensRole, extent } = assessment
  const isCertain = showsGrant(write) || (isExact && gains.length > 0)
  const qualifier = isCertain ? '' : 'possibly '
  const text = gainsText(write.id, assessment)
  if (change.manager !== aggregationController) return { qualifier, gains: text }
  // A version that was read after a gap names only its last writer.
  if (change.origin !== 'watch') return { qualifier, gains: text, author: anUnknownAuthor }
  // Any client can use the controller's name, but a copy adds nothing to what the role selects.
  if (widensRole || extent !== 'all') return { qualifier, gains: text }
  const cause = assessment.mayHideGain ? null : await causeOfCopy(write)
  if (cause === null) return { qualifier, author: anUnknownAuthor, gains: 'Aggregation copied these rules.' }
  const by = (await authorsOf({ reader }, cluster, [cause]))(cause)
  const expectsAuthor = (await authorExpectation(reader, cluster))(cause)
  const { author = '' } = detailsOf({ ...cause, by, expectsAuthor, isUncertain: false, hasWaited: false })
  const origin = `the write to ClusterRole ${cause.name} at revision ${cause.revision}`
  return { qualifier, author, gains: `Aggregation copied these rules after ${origin}.` }
}

async function writeOf(reader: StoreReader, cluster: ClusterRef, change: ChangeRow): Promise<Write> {
  const [before, after] = await valuesBeforeAndAfter(reader, cluster, change)
  const parts = Buffer.from(change.key).toString().split('/')
  const idLength = change.namespace === null ? 2 : 3
  return {
    reader,
    cluster,
    change,
    epoch: change.epoch,
    root: parts.slice(0, -idLength).join('/'),
    id: parts.slice(-idLength).join('/'),
    before: isJsonObject(before) ? before : null,
    after: isJsonObject(after) ? after : null,
  }
}

const showsGrant = ({ before, after }: Write) => after !== null && widensAccess(before, after)

/** Rules out most writes without the other objects. A binding can only widen access if it shows the grant. */
function mayWidenRole({ id, before, after }: Write, labelMatters = (_label: string) => true): boolean {
  const old = rbacObjectOf(id, before ?? {})
  const role = rbacObjectOf(id, after ?? {})
  if (role.type !== 'role' || old.type !== 'role') return false
  if (role.rules.length + role.selectors.length === 0) return false
  const labels = Object.keys({ ...old.labels, ...role.labels })
  return (
    labels.some((label) => old.labels[label] !== role.labels[label] && labelMatters(label)) ||
    !isEqualJson(old.selectors, role.selectors) ||
    comparePermissions(before ?? {}, after ?? {})?.gained.length !== 0
  )
}

/** An unknown role could select any label, but tools such as Helm change a label of every role at each upgrade. */
const mayBeSelected = (label: string, roles: readonly Role[]) =>
  label.includes('aggregate-to-') ||
  roles.some(({ selectors }) => selectors.some((selector) => mentionsLabel(selector, label)))

/** Only the resources among the gains are looked up. Leaving some out can reveal further gains of a truncated list. */
async function assess(write: Write, customClusterScoped: ReadonlySet<string> = new Set()): Promise<Assessment> {
  const assessment = await assessWith(write, customClusterScoped)
  const granted = assessment.gains.flatMap(({ binding, permissions }) =>
    binding.namespace === null ? [] : permissions,
  )
  const known = new Set([...customClusterScoped, ...(await clusterScopedAmong(write, write.change.revision, granted))])
  return known.size === customClusterScoped.size ? assessment : assess(write, known)
}

async function assessWith(write: Write, customClusterScoped: ReadonlySet<string>): Promise<Assessment> {
  const { reader, cluster, change, id, after, root } = write
  const row = await reader.cluster(cluster.name)
  if (row === null || after === null || hasRedactedGrant(after)) return unknown
  const assessment = await withRbacAt(write, change.revision - 1n, ({ objects, unreadable }) => {
    const written = rbacObjectOf(id, after)
    const widening = wideningBy(objects, written, customClusterScoped)
    const coverage = new Map(
      rbacResources.map((resource) => [resource, coverageOf(row, change, { root, unreadable }, resource)]),
    )
    const lacks = (resource: (typeof rbacResources)[number]) => coverage.get(resource) !== 'complete'
    const isClusterRole = change.resource === 'clusterroles'
    const mayLackSubject = lacks('rolebindings') || (isClusterRole && lacks('clusterrolebindings'))
    const mayHideGain =
      widening.extent === 'too-large' ||
      (lacks(isClusterRole ? 'clusterroles' : 'roles') &&
        mayWidenRole(write, (label) => mayBeSelected(label, objects.clusterRoles()))) ||
      (widening.widensRole && (mayLackSubject || [...coverage.values()].includes('outdated')))
    const isExact = !rbacResources.some(lacks)
    if (written.type === 'role' || objects.role(written.roleId)) return { ...widening, mayHideGain, isExact }
    // To a viewer who is limited to namespaces, every ClusterRole looks absent.
    const mayExist = written.roleId.startsWith('clusterroles/')
      ? lacks('clusterroles') || objects.clusterRoles().length === 0
      : lacks('roles')
    return { ...widening, mayHideGain, ...(mayExist ? { isExact: false } : { isExact, missingRoleId: written.roleId }) }
  })
  return assessment ?? unknown
}

/** Finds the write since which the aggregated role has waited for the first permission that it now got. */
async function causeOfCopy(write: Write): Promise<ChangeRow | null> {
  const { reader, cluster, change, epoch, id, before, after } = write
  const [copied] = comparePermissions(before ?? {}, after ?? {})?.gained ?? []
  if (copied === undefined) return null
  const filter = { epoch, resources: ['clusterroles'], toRevision: change.revision - 1n }
  for (const earlier of await reader.changes(cluster, filter, { order: 'desc', limit: maxCauses, after: null })) {
    if (earlier.manager === aggregationController && earlier.origin === 'watch') continue
    const wasAwaited = await withRbacAt(write, earlier.revision - 1n, ({ objects }) => {
      const access = new AccessComparison(objects)
      const awaits = access.awaits(id, copied)
      return access.isExhausted ? null : awaits
    })
    // After a gap, a change can combine the writes of several authors.
    if (wasAwaited !== true) return wasAwaited === false && earlier.origin === 'watch' ? earlier : null
  }
  return null
}
