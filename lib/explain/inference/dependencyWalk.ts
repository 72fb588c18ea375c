import type { JsonObject } from '../../kubernetes/decode/decodeObject'
import { controllerOf } from '../../kubernetes/decode/identity'
import { rulesFor } from '../../kubernetes/dependencies/networkPolicy'
import { labelsOf, objectIn, objectsIn, textIn, textsIn } from '../../kubernetes/dependencies/paths'
import { podSpecOf, replicasOf, serviceAccountOf, templateOf } from '../../kubernetes/dependencies/podSpec'
import { hasLabels } from '../../kubernetes/dependencies/selectors'
import type { ChangeFilter } from '../../store/store'
import { chainTo, type ObjectFinding, type Reason, reasonIf, type Suspicion, suspectsOf } from '../chain'
import { backendProblemOf, podsProblemOf } from '../follow'
import { keyTextOf, type ObjectHistory } from '../objectHistory'
import { derivedResources } from '../operation'
import { createdAt, healthStepsOf, podsOf, workloadResources } from '../ownership'
import { blockingChange, namedServices, tightenedPolicies, wordsIn } from '../rules/network'
import { nodeFailureCause } from '../rules/nodeState'
import { releaseIn } from '../rules/release'
import { netEdits, type Suspect } from '../suspects'
import type { ObjectChange, ObjectVersion } from '../version'
import { exposedEdits } from './exposure'
import { type Failure, timed } from './failure'
import { changedText, fieldReasons } from './fieldEvidence'

const maxHops = 3
const maxVisited = 120
const maxRows = 300
const maxNodes = 10
const clusterNetwork = /^(.*coredns.*|kube-dns|node-?local-?dns|kube-proxy)$/

/** Everything that configures an object, except a Pod template, for which exposure decides. */
const settingsOf = (object: JsonObject | null) => ({
  ...object,
  status: null,
  spec: { ...objectIn(object, 'spec'), ...unimportant },
  // Ingress controllers, load balancers and cloud identities take their options from annotations.
  metadata: Object.fromEntries(
    Object.entries(objectIn(object, 'metadata.annotations')).filter(([name]) =>
      /ingress\.|^service\.|role-arn$|gcp-service-account$|^azure\.workload/.test(name),
    ),
  ),
})
const unimportant = { template: null, jobTemplate: null, revisionHistoryLimit: null, progressDeadlineSeconds: null }

const versionsOf = ({ before, after }: ObjectChange) =>
  [before, after].flatMap((one) => (one === null ? [] : [one.object]))
const selects = (selector: JsonObject, { object }: ObjectVersion) =>
  Object.keys(selector).length > 0 && hasLabels(selector, labelsOf(templateOf(object)))

/** Collects the changes around a failure along the dependencies of the failing object. */
export class DependencyWalk {
  readonly suspects: Suspicion[] = []
  /** The fewest calls that lead from the failing object to each visited one. */
  readonly #hops = new Map<string, number>()
  readonly #names = new Set<string>()

  constructor(
    readonly history: ObjectHistory,
    readonly failure: Failure,
  ) {}

  async workload(workload: ObjectVersion, hops = 0): Promise<void> {
    if (!this.#enter(workload.key, hops)) return
    const { history, failure } = this
    const { pod, ...reported } = failure
    const { name, namespace } = workload
    const failing = hops === 0 ? pod : undefined
    const exposed = await exposedEdits(history, workload, failing ? failure : { ...reported, message: '' })
    // The first creation of a dependency takes nothing away from its callers.
    const earlier = await Promise.all(exposed.map(({ step }) => history.rowAt(step.key, step.revision - 1n)))
    this.#add(
      hops,
      exposed.filter((_one, index) => hops === 0 || earlier[index] !== null),
    )
    const edits = await this.editsIn({ namespaces: [namespace ?? ''] })
    for (const edit of edits) this.#suspect(hops, edit, await this.#relation(edit, workload, failing))
    if (hops === 0) await this.#platform(workload)
    if (pod === undefined) {
      const present = await history.at(workload.key, failure.through)
      await this.#broken(hops, name, present && (await podsProblemOf(history, present, failure.through)))
      for (const service of await this.#existing(['services'], namespace))
        if (selects(objectIn(service.object, 'spec.selector'), workload)) await this.service(service, hops)
    }
    if (hops >= maxHops) return
    const caller = { ...(failing ?? workload), revision: failure.through }
    for (const service of await namedServices(history, caller, failing ? failure.message : '', failure.after)) {
      await this.service(service, hops + 1)
      const block = await blockingChange(history, caller, service)
      if (block !== null && block.revision > failure.after)
        this.#add(hops, [
          timed(failure, block, [[6, `It blocked the traffic from ${name} to Service ${service.name}.`]]),
        ])
    }
  }

  async service({ key, name, namespace, object }: ObjectVersion, hops = 0): Promise<void> {
    if (!this.#enter(key, hops)) return
    this.#names.add(name).add(namespace ?? '')
    const { history, failure } = this
    for (const edit of await this.editsIn({ namespaces: [namespace ?? ''] })) {
      const { change } = edit
      const isRoute = /^ingresses$|route|virtualservice|destinationrule|httpprox/.test(change.row.resource ?? '')
      const isNamed = isRoute && versionsOf(change).some(({ spec }) => wordsIn(JSON.stringify(spec ?? '')).has(name))
      this.#suspect(hops, edit, [
        ...reasonIf(change.key === key && change.before, 4, `It changed where Service ${name} sends traffic.`),
        ...reasonIf(isNamed, 3, `It changed a route to Service ${name}.`),
        ...reasonIf(isNamed && !change.before && change.row.resource === 'ingresses', -3, 'It only added a route.'),
      ])
    }
    await this.#broken(hops, `Service ${name}`, await backendProblemOf(history, namespace ?? '', name, failure.through))
    for (const backend of await this.#existing(workloadResources, namespace))
      if (selects(objectIn(object, 'spec.selector'), backend)) await this.workload(backend, hops)
  }

  /** Visits everything in a namespace, because a program can call a Service that none of its settings name. */
  async namespace(namespace: string, isSubject: boolean): Promise<void> {
    const hops = isSubject ? 0 : maxHops + 1
    const edits = await this.editsIn({ namespaces: [namespace] })
    for (const one of await this.#existing([...workloadResources, 'cronjobs'], namespace))
      await this.workload(one, hops)
    for (const edit of edits) {
      // Exposure has already decided about the configuration that containers read.
      const isConfig = /^(configmaps|secrets)$/.test(edit.change.row.resource ?? '')
      this.#suspect(hops, edit, reasonIf(!isConfig && edit.change.before, 0, `It changed an object in ${namespace}.`))
    }
  }

  /** Call this last, because a change that names one of the visited Services weighs more. */
  async clusterNetwork(namespace: string | null): Promise<void> {
    const names = [namespace ?? '', ...this.#names]
    const isLookup = /no such host|resolve|ENOTFOUND|EAI_AGAIN|lookup /i.test(this.failure.message)
    const resources = ['configmaps', 'services', ...workloadResources]
    for (const edit of await this.editsIn({ namespaces: ['kube-system'], resources })) {
      const { row, before } = edit.change
      if (!clusterNetwork.test(row.name ?? '') || (before === null && !row.name?.endsWith('-custom'))) continue
      // In a qualified name only the namespace counts, because Services elsewhere can have the same name.
      const words = wordsIn(
        edit.found
          .map(changedText)
          .join(' ')
          .replace(/(?<![\w-])[\w-]+(?=\.[\w-]+\.svc)/g, ''),
      )
      this.#suspect(0, edit, [
        [2, 'It changed cluster DNS or the Service proxy, which all Pods use.'],
        ...reasonIf(
          names.some((one) => words.has(one)),
          3,
          'The changed lines name this namespace or a Service that it uses.',
        ),
        ...reasonIf(isLookup, 3, 'The error is a failed name lookup.'),
      ])
    }
    for (const one of await this.#existing(workloadResources, 'kube-system'))
      if (clusterNetwork.test(one.name)) await this.workload(one, maxHops)
  }

  /** The edits around the failure to the settings of the matching objects. */
  editsIn(filter: ChangeFilter): Promise<Suspect[]> {
    const { history } = this
    const { after, through, onset } = this.failure
    return history.cached(`edits ${after} ${through} ${JSON.stringify(filter)}`, async () => {
      const wanted = { ...filter, notResources: derivedResources, significances: ['spec', 'metadata'] as const }
      const sides = await Promise.all([
        history.changes({ ...wanted, fromRevision: after + 1n, toRevision: onset.revision }, maxRows),
        history.changes({ ...wanted, fromRevision: onset.revision + 1n, toRevision: through }, maxRows, 'asc'),
      ])
      if (sides.some(({ length }) => length === maxRows)) history.isIncomplete = true
      const keys = new Set(
        sides
          .flat()
          .filter((row) => releaseIn(row) === null && !history.isRelisted(row))
          .map(keyTextOf),
      )
      const ends = [...new Set([onset.revision, through])]
      const edits = await Promise.all(
        [...keys].flatMap((key) => ends.map((end) => netEdits(history, key, after, end, settingsOf))),
      )
      return edits
        .flat()
        .filter(({ change }) => change.row.resource !== 'jobs' || !versionsOf(change).some(controllerOf))
    })
  }

  /** Says how an edit in a workload's namespace concerns the workload. Empty if it does not. */
  async #relation({ change, found }: Suspect, workload: ObjectVersion, failing?: ObjectVersion): Promise<Reason[]> {
    const { name } = workload
    const { before, after, revision, row } = change
    const versions = versionsOf(change)
    if (change.key === workload.key) {
      if (failing !== undefined || before === null) return []
      const [had, has] = [replicasOf(before.object), replicasOf(after?.object ?? null)]
      if (has < had) return [has === 0 ? [5, `It left ${name} without Pods.`] : [1, `It scaled ${name} down.`]]
      return [[1, `It changed ${name}.`], ...reasonIf(has > had && found.length === 1, -3, 'It only added replicas.')]
    }
    if (row.resource === 'networkpolicies') {
      const labels = labelsOf(templateOf((failing ?? workload).object))
      const directions = (['Egress', 'Ingress'] as const).filter((way) =>
        versions.some((one) => rulesFor(one, labels, way)),
      )
      for (const way of directions) {
        if (
          (await tightenedPolicies(this.history, row.namespace ?? '', labels, way, revision - 1n, revision)).length > 0
        )
          return [
            [4, `It restricted the traffic ${way === 'Egress' ? 'from' : 'to'} the Pods of ${name}.`],
            ...reasonIf(failing && way === 'Ingress', -3, 'Incoming traffic rarely decides whether a Pod is ready.'),
          ]
      }
      return directions.length === 0
        ? []
        : [
            [1, `The policy selects the Pods of ${name}.`],
            [-3, 'It removed no allowed traffic.'],
          ]
    }
    const spec = podSpecOf((failing ?? workload).object)
    // A Pod gets its token and the variables of Services when it is created.
    const isOlder = failing !== undefined && revision < (await createdAt(this.history, failing))
    if (row.resource === 'serviceaccounts') {
      const isOwn = before && isOlder && row.name === serviceAccountOf(spec)
      const matters = found.some(({ path }) => !/secrets$/i.test(path[0] ?? ''))
      return reasonIf(isOwn && matters, 3, `It changed the ServiceAccount with which Pods of ${name} start.`)
    }
    if (row.resource === 'services' && before === null && isOlder && spec.enableServiceLinks !== false) {
      const isNamesake = [name, ...textsIn(spec, 'containers.name')].includes(row.name ?? '')
      const steps = isNamesake ? await healthStepsOf(this.history, workload, revision) : []
      const variable = `${row.name?.toUpperCase().replaceAll('-', '_')}_PORT`
      const text = `New Pods get ${variable} from this Service, which can replace a setting of the same name.`
      return reasonIf(steps.at(-1)?.health === 'Healthy', 1, text)
    }
    const claims = textsIn(spec, 'volumes.persistentVolumeClaim.claimName')
    if (row.resource === 'persistentvolumeclaims')
      return reasonIf(before && claims.includes(row.name ?? ''), 2, `Pods of ${name} mount this claim.`)
    // The policies of service meshes and network plugins select Pods by labels, or apply to their whole namespace.
    const selectors = [
      'selector.matchLabels',
      'endpointSelector.matchLabels',
      'workloadSelector.labels',
      'selector.labelSelectors',
    ].flatMap((path) => versions.flatMap((one) => objectsIn(one, `spec.${path}`)))
    const applies =
      selectors.length === 0
        ? /(policies|authentications)\./.test(row.resource ?? '')
        : selectors.some((one) => selects(one, workload))
    return [
      ...reasonIf(row.resource?.includes('.') && applies, 3, `It applies to the Pods of ${name}.`),
      ...reasonIf(
        !failing && versions.some((one) => textIn(one, 'spec.scaleTargetRef.name') === name),
        1,
        `It scales ${name}.`,
      ),
    ]
  }

  /** Examines a workload's Nodes and permissions. */
  async #platform(workload: ObjectVersion): Promise<void> {
    const { history, failure } = this
    const { pod, after, through } = failure
    const lives = await podsOf(history, workload, after, through)
    const nodes = new Set(pod ? textsIn(pod.object, 'spec.nodeName') : lives.flatMap(({ node }) => node ?? []))
    for (const name of [...nodes].slice(-maxNodes)) {
      const key = history.keyOf('nodes', null, name)
      const text = `Pods of ${workload.name} ran on this Node.`
      this.#add(0, suspectsOf(await nodeFailureCause(history, await history.at(key, through)), text))
      // A cordon or a taint cannot make a running program fail, but it can take Pods away.
      for (const edit of pod ? [] : await netEdits(history, key, after, through, settingsOf))
        this.#suspect(
          0,
          edit,
          reasonIf(edit.change.before && lives.some(({ created }) => created < edit.change.revision), 0, text),
        )
    }
    const account = serviceAccountOf(podSpecOf(workload.object))
    const binds = (binding: JsonObject) =>
      objectsIn(binding, 'subjects').some(
        (one) =>
          one.name === account && (one.namespace || textIn(binding, 'metadata.namespace')) === workload.namespace,
      )
    for (const edit of await this.editsIn({
      resources: ['roles', 'rolebindings', 'clusterroles', 'clusterrolebindings'],
    })) {
      const { before, row } = edit.change
      if (before === null) continue
      const lists = row.resource?.endsWith('roles')
        ? [
            await history.all('rolebindings', row.namespace ?? workload.namespace, through),
            await history.all('clusterrolebindings', null, through),
          ]
        : []
      const bindings = lists.flat().filter(({ object }) => textIn(object, 'roleRef.name') === row.name)
      this.#suspect(
        0,
        edit,
        reasonIf(
          [before, ...bindings].some(({ object }) => binds(object)),
          2,
          `It changed the permissions of ${workload.name}.`,
        ),
      )
    }
  }

  async #broken(hops: number, name: string, finding: ObjectFinding | null): Promise<void> {
    if (finding?.state !== 'problem' || finding.since <= this.failure.after) return
    const suspects = suspectsOf(await chainTo(finding), `After it, ${name} ${finding.summary.split(': ')[0]}.`)
    const isEarlier = finding.since <= this.failure.onset.revision
    this.#add(hops, suspects, reasonIf(isEarlier, 2, 'That problem existed when the failure began.'))
  }

  /** The objects that existed at the start, the onset or the end of the range, in their newest version. */
  async #existing(resources: readonly string[], namespace: string | null): Promise<ObjectVersion[]> {
    const { after, onset, through } = this.failure
    const lists = [after, onset.revision, through].flatMap((at) =>
      resources.map((one) => this.history.all(one, namespace, at)),
    )
    return [...new Map((await Promise.all(lists)).flat().map((one) => [one.key, one])).values()]
  }

  #enter(key: string, hops: number): boolean {
    if (this.#hops.size >= maxVisited) this.history.isIncomplete = true
    if (this.#hops.size >= maxVisited || (this.#hops.get(key) ?? hops + 1) <= hops) return false
    this.#hops.set(key, hops)
    return true
  }

  #suspect(hops: number, { change, found }: Suspect, reasons: readonly Reason[]): void {
    if (reasons.length === 0) return
    // The direction of a policy's change has been evaluated, which says more than its fields.
    const fields = change.row.resource === 'networkpolicies' ? [] : fieldReasons(found, '')
    this.#add(hops, [timed(this.failure, change, [...reasons, ...fields])])
  }

  #add(hops: number, suspects: readonly Suspicion[], more: readonly Reason[] = []): void {
    const distance: Reason[] =
      hops > maxHops
        ? [[-2.5, 'No recorded dependency leads to this object.']]
        : reasonIf(hops > 0, -hops / 4, 'It concerns a dependency, and calls to it are not recorded.')
    this.suspects.push(...suspects.map((one) => ({ ...one, reasons: [...one.reasons, ...more, ...distance] })))
  }
}
