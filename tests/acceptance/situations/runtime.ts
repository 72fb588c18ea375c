import type { Cluster } from './cluster'

/** Decides what happens when a kubelet starts the container of a Pod. Reasons and messages are those of the kubelet. */

export interface Outcome {
  /** `Ready`, `NotReady`, `Completed`, or the reason why the container is waiting. */
  readonly reason: string
  readonly message?: string
  /** If set, the other containers of the Pod are ready. */
  readonly container?: string
  /** How the container last ended, if it keeps exiting. */
  readonly exit?: { readonly exitCode: number; readonly reason: string }
  readonly warnings?: readonly (readonly [reason: string, message: string])[]
}

/** What a container read when it started. `files` has the entries of its ConfigMap and Secret volumes. */
export interface Inputs {
  readonly env: Record<string, string>
  readonly files: Record<string, string>
}

/** Decides how a started container behaves. It is asked repeatedly, and returns nothing while the container works. */
export type Program = (inputs: Inputs, pod) => Outcome | undefined

const neededMemoryMiB = 64
const listeningPort = 8080

export function createRuntime(cluster: Cluster) {
  const stores = { configmap: cluster.mirror('/api/v1/configmaps'), secret: cluster.mirror('/api/v1/secrets') }
  /**
   * Simulates database logins. The first Pod of a namespace determines the valid values of the `DB_*` variables. A
   * later Pod with other values crashes.
   */
  const databases = new Map<string, string>()
  const programs = new Map<string, Program>()
  const inputsByPod = new Map<string, Inputs>()

  function inputsOf({ metadata, spec }): Inputs {
    const dataOf = (configMap?: string, secret?: string) => {
      const { data = {} } =
        stores[configMap ? 'configmap' : 'secret'].get(`${metadata.namespace}/${configMap ?? secret}`) ?? {}
      return Object.fromEntries(Object.entries(data).map(([key, value]) => [key, configMap ? value : atob(value)]))
    }
    const [{ env = [], envFrom = [] }] = spec.containers
    const variables = env.map(({ name, value, valueFrom: { configMapKeyRef, secretKeyRef } = {} }) => ({
      [name]: value ?? dataOf(configMapKeyRef?.name, secretKeyRef?.name)[(configMapKeyRef ?? secretKeyRef)?.key],
    }))
    return {
      env: Object.assign(
        {},
        ...envFrom.map((one) => dataOf(one.configMapRef?.name, one.secretRef?.name)),
        ...variables,
      ),
      files: Object.assign(
        {},
        ...(spec.volumes ?? []).map((one) => dataOf(one.configMap?.name, one.secret?.secretName)),
      ),
    }
  }

  function start(pod): Outcome {
    const { namespace } = pod.metadata
    const { containers, volumes = [], imagePullSecrets = [] } = pod.spec
    const [{ image, env = [], resources, readinessProbe }] = containers
    const find = (kind: string, name: string) => stores[kind].get(`${namespace}/${name}`)

    for (const { name, configMap, secret } of volumes) {
      const [kind, source] = configMap ? ['configmap', configMap.name] : ['secret', secret?.secretName]
      if (source === undefined || find(kind, source)) continue
      const message = `MountVolume.SetUp failed for volume "${name}" : ${kind} "${source}" not found`
      return { reason: 'ContainerCreating', warnings: [['FailedMount', message]] }
    }

    const missing = imagePullSecrets.map(({ name }) => name).filter((name) => !find('secret', name))
    if (missing.length > 0) {
      const warning = `Unable to retrieve some image pull secrets (${missing.join(', ')}); attempting to pull the image may not succeed.`
      return pullFailure(image, 'pull access denied, authorization failed', [
        'FailedToRetrieveImagePullSecret',
        warning,
      ])
    }
    // The simulated registry has only tags of the form `1.2.3`.
    if (!/:\d+\.\d+\.\d+$/.test(image)) return pullFailure(image, `${image}: not found`)

    const settings: string[] = []
    for (const { name, value, valueFrom = {} } of env) {
      const [kind, type] = valueFrom.secretKeyRef ? ['secret', 'Secret'] : ['configmap', 'ConfigMap']
      const reference = valueFrom.secretKeyRef ?? valueFrom.configMapKeyRef
      const source = reference && find(kind, reference.name)
      const resolved = value ?? source?.data?.[reference.key]
      if (resolved === undefined) {
        const message = source
          ? `couldn't find key ${reference.key} in ${type} ${namespace}/${reference.name}`
          : `${kind} "${reference.name}" not found`
        return { reason: 'CreateContainerConfigError', message, warnings: [['Failed', `Error: ${message}`]] }
      }
      if (name.startsWith('DB_')) settings.push(resolved)
    }

    if (Number.parseInt(resources.limits?.memory, 10) < neededMemoryMiB) return crashLoop(pod, 137, 'OOMKilled')
    if (!databases.has(namespace)) databases.set(namespace, settings.join())
    if (settings.length > 0 && databases.get(namespace) !== settings.join()) return crashLoop(pod, 1, 'Error')
    const port = readinessProbe?.httpGet?.port ?? listeningPort
    if (port === listeningPort) return { reason: 'Ready' }
    const refused = `Get "http://10.244.0.1:${port}/ready": dial tcp 10.244.0.1:${port}: connect: connection refused`
    return { reason: 'NotReady', warnings: [['Unhealthy', `Readiness probe failed: ${refused}`]] }
  }

  return {
    /** A container that is ready keeps running when its configuration changes. */
    run(pod, before: Outcome | null): Outcome {
      const { uid, namespace } = pod.metadata
      if (before === null) return { reason: 'ContainerCreating' }
      if (!inputsByPod.has(uid) || !['Ready', 'NotReady'].includes(before.reason)) {
        const outcome = start(pod)
        if (outcome.reason !== 'Ready') return outcome
        inputsByPod.set(uid, inputsOf(pod))
      }
      return programs.get(namespace)?.(inputsByPod.get(uid), pod) ?? { reason: 'Ready' }
    },
    /** The program that the containers of a namespace run, by namespace. */
    programs,
  }
}

export const notReady: Outcome = {
  reason: 'NotReady',
  warnings: [['Unhealthy', 'Readiness probe failed: HTTP probe failed with statuscode: 503']],
}

export function pullFailure(image: string, why: string, ...warnings: [string, string][]): Outcome {
  const error = `failed to pull and unpack image "${image}": failed to resolve reference "${image}": ${why}`
  return {
    reason: 'ImagePullBackOff',
    message: `Back-off pulling image "${image}": ErrImagePull: ${error}`,
    warnings: [...warnings, ['Failed', `Failed to pull image "${image}": ${error}`]],
  }
}

export function crashLoop(
  { metadata, spec },
  exitCode = 1,
  reason = 'Error',
  container = spec.containers[0].name,
): Outcome {
  const pod = `${metadata.name}_${metadata.namespace}(${metadata.uid})`
  return {
    reason: 'CrashLoopBackOff',
    message: `back-off 10s restarting failed container=${container} pod=${pod}`,
    container,
    exit: { exitCode, reason },
    warnings: [['BackOff', `Back-off restarting failed container ${container} in pod ${pod}`]],
  }
}
