import { selects } from '../kubernetes/decode/identity'
import type { ObjectFacts } from '../kubernetes/kinds/facts'
import { listingOf, ownsWorkloads } from '../kubernetes/kinds/kinds'
import type { PodProblem } from '../kubernetes/kinds/podState'
import { KeyedSets } from './keyedSets'

/**
 * The objects of one cluster at one revision, linked by controller, selector, node, claim and scale target. Invariant:
 * the same objects produce the same model, regardless of the order of changes.
 */
export interface Entry {
  readonly keyId: number
  readonly resource: string
  readonly namespace: string
  readonly name: string
  readonly createRevision: bigint
  facts: ObjectFacts
  /** The controlling owner, if it is in the model. */
  parent: Entry | null
  /** Null until the first child is added, because an empty Set would use more memory than the entry. */
  children: Set<Entry> | null
  /** For a Pod, the workload that it belongs to: the nearest of the Pod and its owners that passes `isListed`. */
  workload: Entry | null
  /** For a workload, its Pods that have a problem. Null until the first one is added. */
  podProblems: Map<Entry, PodProblem> | null
}

export type EntryIdentity = Pick<Entry, 'keyId' | 'resource' | 'namespace' | 'name' | 'createRevision'>

export class WorkloadModel {
  readonly entries = new Map<number, Entry>()
  /** Entries whose owner was added after them. `Derivation` updates their owner links and then clears this set. */
  readonly adopted = new Set<Entry>()
  /** Resources that are currently not recorded, so their entries may be stale. */
  readonly unrecorded = new Set<string>()
  readonly #byUid = new Map<string, Entry>()
  /** Keyed by the UID of the missing controller. */
  readonly #orphans = new KeyedSets<string, Entry>()
  readonly #workloads = new KeyedSets<string, Entry>()
  readonly #services = new KeyedSets<string, Entry>()
  readonly #slices = new KeyedSets<string, Entry>()
  readonly #autoscalers = new KeyedSets<string, Entry>()
  readonly #podsOnNode = new KeyedSets<string, Entry>()
  readonly #podsOfClaim = new KeyedSets<string, Entry>()
  readonly #unboundClaims = new KeyedSets<string, Entry>()
  readonly #named = new Map<string, Entry>()

  /** Adds or replaces an object, and adds the workloads and Services that it may affect to `touched`. */
  put(identity: EntryIdentity, facts: ObjectFacts, touched: Set<Entry>): Entry {
    const known = this.entries.get(identity.keyId)
    // A different UID is a different object with the same name, so none of the old state applies.
    if (known !== undefined && known.facts.uid !== facts.uid) this.remove(identity.keyId, touched)
    const kept = this.entries.get(identity.keyId)
    if (kept !== undefined) {
      this.#replace(kept, facts, touched)
      return kept
    }
    // V8 stores the fields of a literal more compactly than those of a spread object.
    const { keyId, resource, namespace, name, createRevision } = identity
    const entry: Entry = {
      keyId,
      resource,
      namespace,
      name,
      createRevision,
      facts,
      parent: null,
      children: null,
      workload: null,
      podProblems: null,
    }
    this.entries.set(identity.keyId, entry)
    this.#byUid.set(facts.uid, entry)
    this.#index(entry)
    for (const orphan of [...this.#orphans.of(facts.uid)]) {
      this.adopted.add(orphan)
      this.#touch(orphan, touched)
      this.#unindex(orphan)
      this.#index(orphan)
      this.#touch(orphan, touched)
    }
    this.#touch(entry, touched)
    return entry
  }

  #replace(entry: Entry, facts: ObjectFacts, touched: Set<Entry>): void {
    // A node affects its Pods only if the node's readiness changes.
    if (facts.nodeReady !== null && facts.nodeReady === entry.facts.nodeReady) {
      entry.facts = facts
      touched.add(entry)
      return
    }
    const reparent = facts.pod !== null || facts.owner?.uid !== entry.facts.owner?.uid
    this.#touch(entry, touched)
    this.#unindex(entry, reparent)
    entry.facts = facts
    this.#index(entry, reparent)
    this.#touch(entry, touched)
  }

  remove(keyId: number, touched: Set<Entry>): Entry | null {
    const entry = this.entries.get(keyId)
    if (entry === undefined) return null
    this.#touch(entry, touched)
    const children = [...(entry.children ?? [])]
    this.#unindex(entry)
    this.entries.delete(keyId)
    if (this.#byUid.get(entry.facts.uid) === entry) this.#byUid.delete(entry.facts.uid)
    for (const child of children) {
      this.#unindex(child)
      this.#index(child)
      this.#touch(child, touched)
    }
    touched.delete(entry)
    return entry
  }

  /**
   * Whether the object is listed as a workload. ReplicaSets, Jobs and Pods are listed only if no workload owns them.
   * Other workload kinds are always listed.
   */
  isListed(entry: Entry): boolean {
    const listing = listingOf(entry.resource)
    if (listing !== 'bare') return listing !== 'never'
    const { owner } = entry.facts
    // Static Pods, such as etcd's, are owned by the node that runs them.
    if (owner?.kind === 'Node' && owner.group === '') return true
    return owner === null || (entry.parent === null && !ownsWorkloads(owner.group, owner.kind))
  }

  /** Returns the nearest listed workload among the object and its owners. */
  workloadOf(entry: Entry): Entry | null {
    let at: Entry | null = entry
    // Ownership should be a tree, but stored references can form a cycle.
    for (let hops = 0; at !== null && hops < maxHops; hops++) {
      if (this.isListed(at)) return at
      at = at.parent
    }
    return null
  }

  servicesOf(workload: Entry): Entry[] {
    const labels = workload.facts.desired?.podLabels ?? {}
    return [...this.#services.of(workload.namespace)].filter((service) =>
      selects(service.facts.service?.selector ?? {}, labels),
    )
  }

  /** Counts a Service's endpoints. Null if EndpointSlices are not recorded, which is assumed if the model has none. */
  endpointsOf(service: Entry): { ready: number; notReady: number } | null {
    if (this.#slices.isEmpty || this.unrecorded.has('endpointslices')) return null
    // Count each Pod once per address family. A Pod can appear in several slices if ports differ between Pods.
    const families = new Map<string, Map<string, boolean>>()
    for (const { keyId, facts } of this.#slices.of(`${service.namespace}/${service.name}`)) {
      if (facts.slice === null) continue
      const { family, endpoints } = facts.slice
      const targets = families.get(family) ?? new Map<string, boolean>()
      families.set(family, targets)
      for (const [at, { target, ready }] of endpoints.entries()) {
        const id = target ?? `${keyId} ${at}`
        targets.set(id, ready || targets.get(id) === true)
      }
    }
    const largest = [...families.values()].reduce((a, b) => (b.size > a.size ? b : a), new Map<string, boolean>())
    const ready = [...largest.values()].filter(Boolean).length
    return { ready, notReady: largest.size - ready }
  }

  autoscalersOf({ namespace, name, facts }: Entry): ReadonlySet<Entry> {
    return this.#autoscalers.of(`${namespace}/${facts.kind}/${name}`)
  }

  /** Returns the distinct unbound claims that the workload's Pods mount. */
  pendingClaimsOf(workload: Entry): Entry[] {
    if (this.#unboundClaims.of(workload.namespace).size === 0) return []
    const found = new Set<Entry>()
    for (const pod of podsUnder(workload)) {
      for (const name of pod.facts.pod?.claims ?? []) {
        const claim = this.#named.get(nameKey('persistentvolumeclaims', pod.namespace, name))
        if (claim?.facts.claim?.bound === false) found.add(claim)
      }
    }
    return [...found]
  }

  /** Returns a custom resource's scale paths. Its CustomResourceDefinition has the same name as the resource. */
  scaleOf(resource: string): ObjectFacts['scale'] {
    return this.#named.get(nameKey('customresourcedefinitions', '', resource))?.facts.scale ?? null
  }

  nodeOf(pod: Entry): Entry | null {
    return this.#named.get(nameKey('nodes', '', pod.facts.pod?.node ?? '')) ?? null
  }

  /** `reparent` is false if the owner is unchanged, so that the entry's Pods need no update. */
  #index(entry: Entry, reparent = true): void {
    const { facts, namespace, name, resource } = entry
    if (reparent && facts.owner !== null) {
      const parent = this.#byUid.get(facts.owner.uid) ?? null
      entry.parent = parent === entry ? null : parent
      if (entry.parent === null) this.#orphans.add(facts.owner.uid, entry)
      else entry.parent.children = (entry.parent.children ?? new Set<Entry>()).add(entry)
    }
    if (facts.desired !== null && this.isListed(entry)) this.#workloads.add(namespace, entry)
    if (facts.service !== null) {
      this.#services.add(namespace, entry)
      this.#named.set(nameKey(resource, namespace, name), entry)
    }
    if (facts.claim?.bound === false) this.#unboundClaims.add(namespace, entry)
    if (facts.slice !== null) this.#slices.add(`${namespace}/${facts.slice.service}`, entry)
    if (facts.autoscaler !== null) {
      this.#autoscalers.add(`${namespace}/${facts.autoscaler.targetKind}/${facts.autoscaler.targetName}`, entry)
    }
    if (facts.claim !== null || facts.nodeReady !== null || facts.scale !== null)
      this.#named.set(nameKey(resource, namespace, name), entry)
    if (facts.pod !== null) {
      if (facts.pod.node !== null) this.#podsOnNode.add(facts.pod.node, entry)
      for (const claim of facts.pod.claims) this.#podsOfClaim.add(`${namespace}/${claim}`, entry)
    }
    if (reparent) this.#reassignPods(entry)
    if (facts.nodeReady !== null) for (const pod of this.#podsOnNode.of(name)) this.#reassignPods(pod)
  }

  #unindex(entry: Entry, reparent = true): void {
    const { facts, namespace, name, resource } = entry
    if (reparent) {
      for (const pod of podsUnder(entry)) detachFromWorkload(pod)
      entry.parent?.children?.delete(entry)
      if (facts.owner !== null) this.#orphans.delete(facts.owner.uid, entry)
      entry.parent = null
    }
    this.#workloads.delete(namespace, entry)
    if (facts.service !== null) this.#services.delete(namespace, entry)
    if (facts.claim !== null) this.#unboundClaims.delete(namespace, entry)
    if (facts.slice !== null) this.#slices.delete(`${namespace}/${facts.slice.service}`, entry)
    if (facts.autoscaler !== null) {
      this.#autoscalers.delete(`${namespace}/${facts.autoscaler.targetKind}/${facts.autoscaler.targetName}`, entry)
    }
    if (facts.service !== null || facts.claim !== null || facts.nodeReady !== null || facts.scale !== null) {
      this.#named.delete(nameKey(resource, namespace, name))
    }
    if (facts.pod !== null) {
      if (facts.pod.node !== null) this.#podsOnNode.delete(facts.pod.node, entry)
      for (const claim of facts.pod.claims) this.#podsOfClaim.delete(`${namespace}/${claim}`, entry)
    }
    if (facts.nodeReady !== null) for (const pod of this.#podsOnNode.of(name)) this.#reassignPods(pod)
  }

  /** Recomputes the workload and problem of every Pod under an object. */
  #reassignPods(entry: Entry): void {
    for (const pod of podsUnder(entry)) {
      detachFromWorkload(pod)
      pod.workload = this.workloadOf(pod)
      const problem = this.#problemOf(pod)
      if (problem === null || pod.workload === null) continue
      pod.workload.podProblems ??= new Map()
      pod.workload.podProblems.set(pod, problem)
    }
  }

  #problemOf(pod: Entry): PodProblem | null {
    const facts = pod.facts.pod
    if (facts === null || facts.state.phase === 'succeeded' || facts.state.phase === 'failed') {
      return facts?.state.problem ?? null
    }
    const node = this.nodeOf(pod)
    const { problem } = facts.state
    // Keep an image or crash problem. A Node that is down reports nothing, so that problem is older than the outage.
    if (node?.facts.nodeReady !== false || problem?.kind === 'PodsImage' || problem?.kind === 'PodsCrashing')
      return problem
    return { kind: 'NodeNotReady', reason: 'NodeNotReady', detail: node.name, fromMs: null }
  }

  #touch(entry: Entry, touched: Set<Entry>): void {
    const { facts, namespace, name } = entry
    const workload = this.workloadOf(entry)
    if (workload !== null) touched.add(workload)
    if (facts.service !== null) {
      touched.add(entry)
      this.#touchSelected(entry, touched)
    }
    if (facts.nodeReady !== null) {
      touched.add(entry)
      for (const pod of this.#podsOnNode.of(name)) if (pod.workload !== null) touched.add(pod.workload)
    }
    if (facts.slice !== null) {
      const service = this.#named.get(nameKey('services', namespace, facts.slice.service))
      if (service !== undefined) {
        touched.add(service)
        this.#touchSelected(service, touched)
      }
    }
    if (facts.autoscaler !== null) {
      const { targetKind, targetName } = facts.autoscaler
      for (const workload of this.#workloads.of(namespace)) {
        if (workload.name === targetName && workload.facts.kind === targetKind) touched.add(workload)
      }
    }
    if (facts.claim !== null) {
      for (const pod of this.#podsOfClaim.of(`${namespace}/${name}`))
        if (pod.workload !== null) touched.add(pod.workload)
    }
  }

  #touchSelected(service: Entry, touched: Set<Entry>): void {
    const selector = service.facts.service?.selector ?? {}
    for (const workload of this.#workloads.of(service.namespace)) {
      if (selects(selector, workload.facts.desired?.podLabels ?? {})) touched.add(workload)
    }
  }
}

const maxHops = 8

function detachFromWorkload(pod: Entry): void {
  pod.workload?.podProblems?.delete(pod)
  pod.workload = null
}

/** Yields the object if it is a Pod, and all Pods that it owns directly or indirectly. */
export function* podsUnder(entry: Entry, hops = 0): Generator<Entry> {
  if (entry.facts.pod !== null) yield entry
  if (hops < maxHops) for (const child of entry.children ?? []) yield* podsUnder(child, hops + 1)
}

function nameKey(resource: string, namespace: string, name: string): string {
  return `${resource}/${namespace}/${name}`
}
