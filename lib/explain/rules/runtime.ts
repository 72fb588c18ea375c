import { groupBy } from '../../core/groupBy'
import { minBigInt } from '../../core/int64'
import type { JsonObject } from '../../kubernetes/decode/decodeObject'
import { isSame, labelsOf, objectsIn, textIn, textsIn } from '../../kubernetes/dependencies/paths'
import {
  containersOf,
  entriesOf,
  podSpecOf,
  referencesOf,
  serviceAccountOf,
} from '../../kubernetes/dependencies/podSpec'
import { deniedRequestIn } from '../../kubernetes/dependencies/rbac'
import { type Difference, differences } from '../../kubernetes/describe/differences'
import { type Chain, chainTo, firstRooted, noCause } from '../chain'
import { originOf } from '../follow'
import { editsOf, lastBreakOf, specOf } from '../lastBreak'
import type { ObjectHistory } from '../objectHistory'
import { createdAt, type PodLifetime, podsOf, templateSourceOf, workloadOf, workloadResources } from '../ownership'
import { soleCause, suspectsIn, unreverted } from '../suspects'
import type { ObjectChange, ObjectVersion } from '../version'
import { latentMs } from './demand'
import { injectionCause } from './mutation'
import { calledServiceCause, isConnectionFailure, tightenedPolicies } from './network'
import { denialFinding, permissionCause } from './permissions'
import { releaseOf } from './release'

/**
 * Explains containers that cannot be pulled, crash or are not ready. Kubernetes cannot say why a program fails, so
 * these rules compare the Pod with the last one that worked, and blame a change only if it stands out.
 */

/** A Pod counts as working if it stays ready this long. A Pod without a probe is briefly ready even before a crash. */
const provenMs = 30_000
const programFields =
  /^(containers|initContainers|volumes|securityContext|serviceAccountName|hostNetwork|dnsPolicy|dnsConfig|hostAliases|automountServiceAccountToken|activeDeadlineSeconds)$/
/** Pairs a pattern of failure messages with a pattern of the field paths that typically cause that failure. */
const suspectFields: readonly (readonly [RegExp, RegExp])[] = [
  [/OOMKilled/, /resources\.(limits|requests)(\.memory)?$|resources$/],
  [/[Rr]eadiness probe/, /readinessProbe/],
  [/[Ll]iveness probe/, /livenessProbe/],
  [/[Ss]tartup probe/, /startupProbe/],
  [/runAsNonRoot|permission denied|[Rr]ead-only file/, /securityContext/],
  [/executable file not found|exec format|StartError/, /\.(command|image)/],
]

export const templateDifferences = ({ before, after }: ObjectChange): Difference[] =>
  before === null ? [] : differences(podSpecOf(before.object), podSpecOf(after?.object ?? null), [], 50)

/** Whether a message names the changed field or its new value. */
export function mentions(message: string, { path, after }: Difference): boolean {
  const added = typeof after === 'object' && after !== null ? Object.keys(after) : [after]
  return [path.findLast((part) => part !== 'value')?.replace(/^\[|\]$/g, ''), ...added].some(
    (word) =>
      typeof word === 'string' && word.length >= 4 && word !== 'name' && word !== 'true' && message.includes(word),
  )
}

const workedAt = ({ steps }: PodLifetime) => steps.find(({ phase }) => phase === 'ready' || phase === 'succeeded')
const isFailure = ({ phase, reason }: PodLifetime['steps'][number]) =>
  phase === 'waiting' || (phase === 'failed' && reason !== 'Evicted')

/** Returns the newest Pod that worked before `at`, in the version in which it started to work. */
async function lastWorkingPod(history: ObjectHistory, pods: readonly PodLifetime[], at: bigint, proofMs: number) {
  const life = pods.findLast((one) => {
    const worked = workedAt(one)
    if (worked === undefined || worked.revision >= at) return false
    const later = one.steps.filter(({ revision }) => revision > worked.revision)
    const end = later.findIndex(({ phase }) => phase === 'terminating')
    const failed = (end < 0 ? later : later.slice(0, end)).find((step) => isFailure(step) || step.phase === 'notReady')
    return failed === undefined || failed.atMs - worked.atMs >= proofMs
  })
  return life === undefined ? null : history.at(life.key, workedAt(life)?.revision ?? at)
}

async function siblingsOf(history: ObjectHistory, pod: ObjectVersion): Promise<PodLifetime[]> {
  return podsOf(history, await workloadOf(history, pod, pod.revision), 0n, history.now.revision)
}

/** Returns the edits of the Pod's ConfigMaps and Secrets. `found` covers only the entries that the Pod reads. */
async function configEdits(history: ObjectHistory, pod: ObjectVersion, after: bigint) {
  const references = referencesOf(podSpecOf(pod.object)).filter(({ resource }) => resource !== 'persistentvolumeclaims')
  const byKey = groupBy(references, ({ resource, name }) => history.keyOf(resource, pod.namespace, name))
  const lists = await Promise.all(
    [...byKey].map(async ([key, used]) =>
      (await editsOf(history, key, after, pod.revision)).map((change) => ({
        change,
        found: differences(
          entriesOf(change.before?.object ?? null),
          entriesOf(change.after?.object ?? null),
          [],
          50,
        ).filter(({ path }) => used.some(({ entry }) => entry === null || entry === path[0])),
      })),
    ),
  )
  return lists.flat()
}

/** `pod` is the version in which the failure began. `message` has all that is known about the failure. */
export async function programCause(history: ObjectHistory, pod: ObjectVersion, message: string): Promise<Chain> {
  const pods = await siblingsOf(history, pod)
  const template = await templateSourceOf(history, pod)

  async function since(good: ObjectVersion | null): Promise<Chain> {
    if (good === null) return noCause
    // Look only up to the first Pod that failed. Later Pods and changes cannot be the cause.
    const failures = pods.flatMap(({ key, steps }) =>
      steps.filter(isFailure).map(({ revision }) => ({ key, revision })),
    )
    const created = await createdAt(history, good)
    const firstFailure = failures
      .filter(({ revision }) => revision > good.revision)
      .reduce((a, b) => minBigInt(a, b.revision), pod.revision)
    const edits = await editsOf(history, template.key, (await templateSourceOf(history, good)).until, template.until)
    const suspects = unreverted(
      [
        ...edits.map((change) => ({
          change,
          found: templateDifferences(change).filter(({ path }) => programFields.test(path[0] ?? '')),
        })),
        ...(await configEdits(history, pod, created)),
      ].filter(({ change }) => change.revision <= firstFailure),
    )
    const ranked = suspects.map(({ change, found }) => ({
      change,
      rank: Math.max(...found.map((one) => rankOf(one, message))),
    }))
    const top = ranked.filter(({ rank }) => ranked.every((other) => other.rank <= rank))
    if (top.length === 0)
      return isSame(programOf(good), programOf(pod)) ? noCause : injectionCause(history, pod, created, good)
    if (top.length === 1) return originOf(history, top[0]?.change)
    // Changes from one Helm operation count as one cause, so blame only the first. Template edits are listed first.
    const releases = await Promise.all(top.map(({ change }) => releaseOf(history, change.key, change.revision)))
    return releases.every((one) => one !== null && isSame(one, releases[0]))
      ? originOf(history, top[0]?.change)
      : soleCause(
          history,
          top.map(({ change }) => change),
        )
  }

  const denied = deniedRequestIn(message)
  return firstRooted(
    async () => (denied === null ? noCause : permissionCause(history, denied, pod.revision)),
    async () => {
      const denial = await denialFinding(history, pod, serviceAccountOf(podSpecOf(pod.object)), pod.revision)
      const good = await lastWorkingPod(history, pods, pod.revision, 0)
      return denial === null || denial.since < (good?.revision ?? 0n)
        ? noCause
        : chainTo({ ...denial, since: pod.revision })
    },
    async () => since(await lastWorkingPod(history, pods, pod.revision, 0)),
    async () => {
      const good = await lastWorkingPod(history, pods, pod.revision, 0)
      if (good === null) return noCause
      const blocked = async () =>
        isConnectionFailure(message)
          ? soleCause(
              history,
              await tightenedPolicies(
                history,
                pod.namespace ?? '',
                labelsOf(pod.object),
                'Egress',
                good.revision,
                pod.revision,
              ),
            )
          : noCause
      return firstRooted(() => calledServiceCause(history, pod, message, good.revision), blocked)
    },
    async () => since(await lastWorkingPod(history, pods, pod.revision, provenMs)),
    async () => (pods.some(workedAt) ? noCause : creationCause(history, pod, message)),
  )
}

/** Blames the recent creation of a long-running workload that never worked, unless its configuration just changed. */
async function creationCause(history: ObjectHistory, pod: ObjectVersion, message: string): Promise<Chain> {
  const workload = await workloadOf(history, pod, pod.revision)
  if (!workloadResources.some((one) => one === workload.resource) || isConnectionFailure(message)) return noCause
  const edits = await configEdits(history, pod, await history.revisionBefore(pod, latentMs))
  if (edits.some(({ change, found }) => change.before !== null && found.length > 0)) return noCause
  const creation = await lastBreakOf(history, specOf(workload), pod.revision, (object) => object !== null)
  return creation !== null && pod.atMs - creation.atMs <= latentMs ? originOf(history, creation) : noCause
}

const programOf = ({ object }: ObjectVersion) =>
  containersOf(podSpecOf(object)).map(({ name, image, resources, env }) => ({ name, image, resources, env }))

/** Ranks a changed field: 2 if it typically causes this failure, 1 if the message mentions it, and otherwise 0. */
function rankOf(difference: Difference, message: string): number {
  const path = difference.path.join('.')
  if (suspectFields.some(([symptom, field]) => symptom.test(message) && field.test(path))) return 2
  return mentions(message, difference) ? 1 : 0
}

/** Explains a failed image pull. Blames the image if it never worked, and otherwise the pull credentials. */
export async function imageCause(
  history: ObjectHistory,
  pod: ObjectVersion,
  container: string,
  message: string,
): Promise<Chain> {
  const at = pod.revision
  const containerIn = (object: JsonObject | null) =>
    containersOf(podSpecOf(object)).find(({ name }) => name === container)
  const image = containerIn(pod.object)?.image
  const template = await templateSourceOf(history, pod)
  const hasImage = (object: JsonObject | null) => containerIn(object)?.image === image
  const good = await lastWorkingPod(history, await siblingsOf(history, pod), at, 0)
  const after = good === null ? 0n : await createdAt(history, good)
  const isDenied = /unauthorized|401|403|authoriz|credentials/i.test(message)
  const credentials = async () => {
    if (good === null) return noCause
    const [had = [], has = []] = [good, pod].map(({ object }) => textsIn(object, 'spec.imagePullSecrets.name'))
    const names = new Set([...has, ...had])
    // The kubelet tries every pull Secret, so adding one cannot deny a pull. If any were removed, consider only those.
    const lost = isDenied ? had.filter((name) => !has.includes(name)) : []
    const listedIn = (parent: JsonObject | null) => {
      const listed = textsIn(parent, 'imagePullSecrets.name')
      return lost.length === 0 ? listed : lost.map((name) => listed.includes(name))
    }
    const account = history.keyOf('serviceaccounts', pod.namespace, serviceAccountOf(podSpecOf(pod.object)))
    const pullSettings = (object: JsonObject | null) => [
      ['.dockerconfigjson', '.dockercfg'].map((name) => entriesOf(object)[name]),
      listedIn(object),
      listedIn(podSpecOf(object)),
      // A Pod inherits the pull Secrets of its ServiceAccount only if its template lists none.
      objectsIn(podSpecOf(object), 'imagePullSecrets').length === 0,
      lost.length > 0 && serviceAccountOf(podSpecOf(object)),
      textIn(containerIn(object), 'imagePullPolicy'),
    ]
    const keys = [template.key, account, ...[...names].map((name) => history.keyOf('secrets', pod.namespace, name))]
    const edits = await Promise.all(keys.map((key) => suspectsIn(history, key, after, at, pullSettings)))
    return soleCause(history, edits.flat())
  }
  if (good !== null && hasImage(good.object)) return credentials()
  const isInjected = !hasImage((await history.at(template.key, template.until))?.object ?? null)
  return firstRooted(
    async () => (isDenied ? credentials() : noCause),
    async () => {
      const edit = await lastBreakOf(history, { key: pod.key }, at, hasImage)
      if (edit?.before) return originOf(history, edit)
      return isInjected
        ? injectionCause(history, pod, after)
        : originOf(history, await lastBreakOf(history, template, at, hasImage))
    },
  )
}
