import { isEqualJson, ownField } from '../../../core/json/isEqualJson'
import type { Field } from './fieldTree'

/**
 * The values that the API server gives to absent fields of built-in kinds. A client-side write owns them like those that
 * it has sent, so they may or may not be in a chart. An entry that fits too often only makes a field unknown.
 */

const defaults = new Map<string, readonly unknown[]>(
  Object.entries({
    allocateLoadBalancerNodePorts: [true],
    backoffLimit: [6],
    completionMode: ['NonIndexed'],
    completions: [1],
    concurrencyPolicy: ['Allow'],
    defaultMode: [0o644],
    divisor: ['0'],
    dnsPolicy: ['ClusterFirst'],
    enableServiceLinks: [true],
    expirationSeconds: [3600],
    externalTrafficPolicy: ['Cluster'],
    failedJobsHistoryLimit: [1],
    failurePolicy: ['Fail'],
    failureThreshold: [3],
    imagePullPolicy: ['Always', 'IfNotPresent'],
    internalTrafficPolicy: ['Cluster'],
    manualSelector: [false],
    matchPolicy: ['Equivalent'],
    maxSurge: ['25%', 0],
    maxUnavailable: ['25%', 1],
    minReplicas: [1],
    parallelism: [1],
    partition: [0],
    path: ['/'],
    periodSeconds: [10],
    persistentVolumeReclaimPolicy: ['Retain'],
    podManagementPolicy: ['OrderedReady'],
    podReplacementPolicy: ['TerminatingOrFailed'],
    policyTypes: [['Ingress'], ['Ingress', 'Egress']],
    preemptionPolicy: ['PreemptLowerPriority'],
    progressDeadlineSeconds: [600],
    protocol: ['TCP'],
    reclaimPolicy: ['Delete'],
    reinvocationPolicy: ['Never'],
    replicas: [1],
    restartPolicy: ['Always'],
    revisionHistoryLimit: [10],
    schedulerName: ['default-scheduler'],
    scheme: ['HTTP'],
    sessionAffinity: ['None'],
    successfulJobsHistoryLimit: [3],
    successThreshold: [1],
    suspend: [false],
    terminationGracePeriodSeconds: [30],
    terminationMessagePath: ['/dev/termination-log'],
    terminationMessagePolicy: ['File'],
    timeoutSeconds: [1, 10, 10_800],
    type: ['RollingUpdate', 'ClusterIP', ''],
    volumeBindingMode: ['Immediate'],
    volumeMode: ['Filesystem'],
    whenDeleted: ['Retain'],
    whenScaled: ['Retain'],
  }),
)
/** These default to the value of a field beside them. */
const copies = new Map([
  ['targetPort', 'port'],
  ['serviceAccount', 'serviceAccountName'],
])
/** The user names the entries of these maps. */
const freeMaps = /^(data|binaryData|labels|annotations|matchLabels|selector|nodeSelector|parameters)$/

const nameOf = ({ path }: Field) => (freeMaps.test(path.at(-2) ?? '') ? '' : (path.at(-1) ?? ''))

export const hasDefault = (field: Field): boolean => defaults.has(nameOf(field)) || copies.has(nameOf(field))

export function mayBeDefault(field: Field): boolean {
  const source = copies.get(nameOf(field))
  const values = source === undefined ? (defaults.get(nameOf(field)) ?? []) : [ownField(field.parent, source)]
  // The server adds empty structures, such as `resources: {}`.
  return !field.isElement && [...values, {}].some((value) => isEqualJson(value, field.value))
}

/** The server picks a free value for these each time. */
export const isAssigned = (field: Field): boolean => /^(clusterIPs?|nodePort|healthCheckNodePort)$/.test(nameOf(field))
