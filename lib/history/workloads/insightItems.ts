import type { Insight } from '../../contract'
import type { RecordedText } from '../../core/text/recordedText'
import { insightSeverity } from '../../format/insightSeverity'
import { formatUtc } from '../../format/units'
import { kindOfResource } from '../../kubernetes/kinds/kinds'
import type { StoredInsight, StoredKeyName } from '../../store/interfaces/workloads'

/** Converts stored insights (problems found in a workload) to messages, with the objects that they refer to. */

export function insightItem(stored: StoredInsight, names: ReadonlyMap<number, StoredKeyName>): Insight {
  return {
    kind: stored.kind,
    severity: insightSeverity(stored.kind),
    message: insightMessage(stored),
    objects: stored.keyIds.flatMap((keyId) => {
      const name = names.get(keyId)
      return name === undefined ? [] : [objectOf(name)]
    }),
  }
}

/** Returns the kind of a resource, or the resource name if the kind is unknown. */
export function kindNameOf(resource: string | null): string {
  return kindOfResource(resource ?? '')?.kind ?? resource ?? ''
}

function objectOf({ resource, namespace, name, key }: StoredKeyName): Insight['objects'][number] {
  return { kind: kindNameOf(resource), namespace, name: name ?? '', key: Buffer.from(key).toString('utf8') }
}

export function insightMessage({ kind, count, detail, fromMs }: StoredInsight): RecordedText {
  const pods = count === 1 ? '1 pod' : `${count} pods`
  const because = detail === '' ? '' : `: ${detail}`
  switch (kind) {
    case 'PodsImage':
      return `${pods} cannot pull the image${because}`
    case 'PodsCrashing':
      return `${pods} ${count === 1 ? 'keeps' : 'keep'} crashing${because}`
    case 'PodsUnschedulable':
      return `${pods} cannot be scheduled${because}`
    case 'PodsRefused':
      return `Its pods cannot be created${because}`
    case 'ComponentStopped':
      return `It waits for ${detail}, which does not renew its Lease`
    case 'PodsGated':
      return `${pods} held by scheduling gate ${detail}`
    case 'PodsNotReady':
      return `${pods} ${count === 1 ? 'does' : 'do'} not become ready${because}`
    case 'PodsFailed':
      return `${pods} failed${because}`
    case 'PodsEvicted':
      return `${pods}${count === 1 ? ' was' : ' in a row were'} evicted or rejected by the kubelet${because}`
    case 'PodsTerminating':
      return `${pods} ${count === 1 ? 'is' : 'are'} still terminating: ${detail.replace(/^\w+, /, '')}`
    case 'NodeNotReady':
      return `${pods} on a node that is not ready${because}`
    case 'HpaAtLimit':
      return `The autoscaler is at its limit${because}`
    case 'HpaBlind':
      return `The autoscaler cannot compute a replica count${because}`
    case 'LoadBalancerPending':
      return `The load balancer has no address${because}`
    case 'EndpointsEmpty':
      return `No endpoint is ready behind ${detail}`
    case 'VolumePending':
      return `${count === 1 ? 'A claim is' : `${count} claims are`} not bound${because}`
    case 'RolloutPaused':
      return 'The rollout is paused'
    case 'CronJobMissed':
      if (detail !== '') return detail
      return `A run is late: it should have started by ${fromMs === null ? 'now' : formatUtc(fromMs)}`
    case 'CronJobFailing':
      return `The last run has not succeeded${because}`
    case 'JobLong':
      return `A run takes far longer than the usual ${secondsOf(Number(detail))}`
    case 'JobOverdue':
      return `A run has not finished within ${secondsOf(Number(detail))}`
    case 'CronJobBlocked':
      return 'Runs are skipped, because an earlier one has not finished'
    case 'CertificateExpired':
      return `The certificate expired at ${formatUtc(fromMs ?? 0)}`
    case 'RenewalOverdue':
      return `The certificate was due for renewal at ${formatUtc(Number(detail))}`
    case 'Flapping':
      return `It lost its desired state at least ${count} times within 30 minutes`
    case 'HealthCheck':
      return detail
    case 'HealthCheckFailed':
      return `The Argo CD health check gave no result${because}`
    case 'StaleConfig':
      return `Pods run on configuration that has changed since they started${because}`
  }
}

function secondsOf(ms: number): string {
  if (ms >= 6 * 3_600_000) return `${Math.round(ms / 360_000) / 10} h`
  return ms < 120_000 ? `${Math.round(ms / 1000)} s` : `${Math.round(ms / 60_000)} min`
}
