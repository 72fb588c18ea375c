import { maxBigInt } from '../../core/int64'
import { bytesOfText } from '../../core/text/keyBytes'
import type { JsonObject } from '../../kubernetes/decode/decodeObject'
import { isGone, labelsOf, objectIn, objectsIn, textIn, valuesAt } from '../../kubernetes/dependencies/paths'
import { podSpecOf, replicasOf, templateOf } from '../../kubernetes/dependencies/podSpec'
import { hasLabels } from '../../kubernetes/dependencies/selectors'
import { type Chain, chainTo, firstRooted, noCause, type ObjectFinding, problem, rootOf } from '../chain'
import { deletionOf, originOf, podsProblemOf } from '../follow'
import { editsOf, firstSeen, lastBreak, type Objects, readObjectChange, specOf, specsUnder } from '../lastBreak'
import type { ObjectHistory } from '../objectHistory'
import { createdAt, templateSourceOf, workloadOf, workloadResources } from '../ownership'
import type { ObjectVersion } from '../version'
import { podFinding } from './pod'

/** Explains a Service that has no ready endpoints, or that sends traffic to a port that its Pods no longer have. */

const selectorOf = (service: JsonObject | null) => objectIn(service, 'spec.selector')
const targetPortsOf = (service: JsonObject | null) => valuesAt(service, 'spec.ports.targetPort')

function selects(service: JsonObject | null, labels: JsonObject): boolean {
  return Object.keys(selectorOf(service)).length > 0 && hasLabels(selectorOf(service), labels)
}

/** Whether the template has at least one of the named target ports. A numeric port needs no declaration. */
function hasTargetPort(service: JsonObject | null, workload: JsonObject | null): boolean {
  const [wanted, names] = [targetPortsOf(service), valuesAt(podSpecOf(workload), 'containers.ports.name')]
  return wanted.length === 0 || wanted.some((port) => typeof port !== 'string' || names.includes(port))
}

/** The problem of a Service that another object depends on, including its deletion. */
export async function backendFinding(
  history: ObjectHistory,
  namespace: string,
  name: string,
  at: bigint,
): Promise<ObjectFinding | null> {
  const key = history.keyOf('services', namespace, name)
  const service = await history.at(key, at)
  if (service !== null) return serviceFinding(history, service, at)
  if (!(await history.canSee('services', namespace))) return null
  const row = await history.rowAt(key, at)
  return problem({ key }, row?.revision ?? 0n, 'NotFound', 'does not exist', () => deletionOf(history, key, at))
}

export async function serviceFinding(
  history: ObjectHistory,
  service: ObjectVersion,
  at: bigint,
): Promise<ObjectFinding | null> {
  const { namespace, name } = service
  if (textIn(service.object, 'spec.type') === 'ExternalName' || !(await history.canSee('endpointslices', namespace)))
    return null
  const prefix = history.keyOf('endpointslices', namespace, `${name}-`)
  const hasPorts = targetPortsOf(service.object).length > 0
  const readyIn = (slices: readonly JsonObject[]) =>
    slices
      .filter((slice) => labelsOf(slice)['kubernetes.io/service-name'] === name)
      .filter((slice) => !hasPorts || objectsIn(slice, 'ports').length > 0)
      .flatMap((slice) => objectsIn(slice, 'endpoints'))
      .filter((endpoint) => objectIn(endpoint, 'conditions').ready !== false)
  const podsAt = async (revision: bigint) => {
    const endpoints = readyIn(((await history.list(prefix, revision)) ?? []).map(({ object }) => object))
    const names = endpoints.map((one) => textIn(one, 'targetRef.name')).slice(0, 10)
    const pods = await Promise.all(names.map((one) => history.lastAt(history.keyOf('pods', namespace, one), revision)))
    return { count: endpoints.length, pods: pods.filter((one) => one !== null) }
  }
  const present = await podsAt(at)
  if (present.count > 0) return portFinding(history, service, present.pods[0], at)

  const created = await createdAt(history, service)
  const loss = await firstSeen(
    history,
    [{ key: prefix, isPrefix: true }],
    at,
    ({ under }) => readyIn(under(prefix)).length === 0,
  )
  const hasSelector = Object.keys(selectorOf(service.object)).length > 0
  if (loss !== null && loss.revision > created) {
    const { pods } = await podsAt(loss.revision - 1n)
    const cause = () => (hasSelector ? lossCause(history, service, pods, loss.revision, at) : originOf(history, loss))
    return problem(service, loss.revision, 'NoEndpoints', 'has no ready endpoints', cause)
  }
  if (!hasSelector) return null

  // The Service had no endpoints at any recorded time.
  const workloads = (await Promise.all(workloadResources.map((one) => history.all(one, namespace, at)))).flat()
  const backend = workloads.find(({ object }) => selects(service.object, labelsOf(templateOf(object))))
  const finding = backend && (await podsProblemOf(history, backend, at))
  if (finding) {
    const since = maxBigInt(finding.since, created)
    return {
      ...problem(service, since, 'NoEndpoints', 'has no ready endpoints', () => chainTo(finding)),
      state: finding.state,
    }
  }
  return problem(service, created, 'NoEndpoints', 'has no ready endpoints', async () => {
    const pods = await history.list(history.keyOf('pods', namespace), at)
    if (backend !== undefined || pods === null || pods.some(({ object }) => selects(service.object, labelsOf(object))))
      return noCause
    // Whoever restores a deleted Service is not to blame if its workload is still missing.
    const prefixes = workloadResources.map((one) => history.keyOf(one, namespace))
    const lost = await lastBreak(history, prefixes.map(specsUnder), at, ({ under }) =>
      prefixes.flatMap(under).every((one) => !selects(service.object, labelsOf(templateOf(one)))),
    )
    if (lost !== null && (await history.rowAt(service.key, created - 1n)) !== null) return originOf(history, lost)
    return originOf(history, (await editsOf(history, service.key, created - 1n, created))[0])
  })
}

/** `pods` were the last ready endpoints before revision `since`. */
async function lossCause(
  history: ObjectHistory,
  service: ObjectVersion,
  pods: readonly ObjectVersion[],
  since: bigint,
  at: bigint,
): Promise<Chain> {
  const [pod] = pods
  if (pod === undefined) return noCause
  const workload = await workloadOf(history, pod, since)
  const source = await templateSourceOf(history, pod)
  const original = labelsOf(templateOf((await history.at(source.key, source.until))?.object ?? null))
  // Controllers and operators add labels that the template does not have.
  const added = Object.fromEntries(Object.entries(labelsOf(pod.object)).filter(([name]) => !(name in original)))
  const detached = (key: string, extra: JsonObject) => async () => {
    const isBroken = ({ get }: Objects) => {
      const [selecting, object] = [get(service.key), get(key)]
      if (selecting === null) return false
      if (key === pod.key && key !== workload.key && isGone(object)) return false
      const isServing = !isGone(object) && replicasOf(object) > 0 && hasTargetPort(selecting, object)
      return !isServing || !selects(selecting, { ...extra, ...labelsOf(templateOf(object)) })
    }
    const change = await lastBreak(
      history,
      [specOf(service), key === pod.key ? { key } : specOf({ key })],
      since,
      isBroken,
    )
    return change?.before ? originOf(history, change) : noCause
  }
  const failure = async (revision: bigint) => {
    const current = await history.at(workload.key, revision)
    return current && (current.resource === 'pods' ? podFinding : podsProblemOf)(history, current, revision)
  }
  return firstRooted(detached(workload.key, added), detached(pod.key, {}), async () => {
    // Check the current state too, because replacement Pods may fail only after the last endpoint is gone.
    const findings = [await failure(at), await failure(since)].filter((one) => one?.state === 'problem')
    const chains = await Promise.all(findings.map((one) => (one ? chainTo(one) : noCause)))
    const inOrder = chains.find((chain) => (rootOf(chain)?.revision ?? since + 1n) <= since)
    return inOrder ?? chains.find(({ isRooted }) => !isRooted) ?? deletionOf(history, pod.key, since)
  })
}

/** Reports a target port that the Pods used to declare but no longer do. Pods need not declare their ports at all. */
async function portFinding(
  history: ObjectHistory,
  service: ObjectVersion,
  pod: ObjectVersion | undefined,
  at: bigint,
): Promise<ObjectFinding | null> {
  const mismatches = (selecting: JsonObject | null, workload: JsonObject | null) => {
    const declared = objectsIn(podSpecOf(workload), 'containers.ports').flatMap(({ name, containerPort }) => [
      name,
      containerPort,
    ])
    const wanted = targetPortsOf(selecting)
    return declared.length > 0 && wanted.length > 0 && !wanted.some((port) => declared.includes(port))
  }
  if (pod === undefined || !mismatches(service.object, pod.object)) return null
  const template = await templateSourceOf(history, pod)
  const change = await lastBreak(history, [specOf(service), template], at, ({ get }) =>
    mismatches(get(service.key), get(template.key)),
  )
  if (
    !change?.before ||
    (change.key === template.key && objectsIn(podSpecOf(change.before.object), 'containers.ports').length === 0)
  )
    return null
  const summary = `sends traffic to port ${targetPortsOf(service.object).join(', ')}, which its Pods do not declare`
  return problem(service, change.revision, 'TargetPortMismatch', summary, () => originOf(history, change))
}

/** Reports a workload whose Pods are all ready, but whose edit left a Service without endpoints. */
export async function detachedFinding(
  history: ObjectHistory,
  workload: ObjectVersion,
  at: bigint,
): Promise<ObjectFinding | null> {
  if (templateOf(workload.object) === null) return null
  const filter = { key: bytesOfText(workload.key), significances: ['spec'] as const, toRevision: at }
  const edits = await Promise.all((await history.changes(filter, 20)).map((row) => readObjectChange(history, row)))
  const interfaceOf = (version: ObjectVersion | null) =>
    JSON.stringify([
      replicasOf(version?.object ?? null) === 0,
      labelsOf(templateOf(version?.object ?? null)),
      valuesAt(podSpecOf(version?.object ?? null), 'containers.ports'),
    ])
  const earlier = edits.flatMap(({ before }) =>
    before && interfaceOf(before) !== interfaceOf(workload) ? [before] : [],
  )
  if (earlier.length === 0) return null
  for (const service of await history.all('services', workload.namespace, at)) {
    if (!earlier.some(({ object }) => selects(service.object, labelsOf(templateOf(object))))) continue
    const finding = await serviceFinding(history, service, at)
    const chain = finding && (await chainTo(finding))
    if (finding && chain?.isRooted && chain.steps.some(({ key, state }) => key === workload.key && state === undefined))
      return problem(
        workload,
        finding.since,
        'ServiceDetached',
        `no longer serves Service ${service.name}`,
        async () => chain,
      )
  }
  return null
}
