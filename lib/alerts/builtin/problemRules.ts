import type { AlertStateName, Runbook } from '../../contract'
import { helm, unknownContext } from '../../format/clusterCommands'
import { type BuiltInRule, rule, stateMeasure } from './build'

/** Rules for the problems of Kubernetes objects other than workloads. */

const problemRule = (
  name: string,
  state: AlertStateName,
  seconds: number,
  runbook: Runbook & { checksFirst?: true },
): BuiltInRule =>
  rule(name, stateMeasure(state), '>', [['warning', seconds, 0]], {
    summary: '{{ cluster }}: {{ labels.message }}',
    description: runbook.impact,
    ...runbook,
  })

const openProblems = 'Open Problems on the overview to see the change that caused it.'

export const problemRules: readonly BuiltInRule[] = [
  problemRule('ServiceLostEndpoints', 'problem-service-seconds', 300, {
    meaning: 'A Service that had ready endpoints has none.',
    impact: 'Connections to the Service fail.',
    diagnosis: [openProblems, 'Compare the selector of the Service with the labels and readiness of the Pods.'],
    mitigation: ['Restore the selector, the Pod labels or the workload. Delete the Service if it is no longer needed.'],
  }),
  problemRule('RouteUnavailable', 'problem-route-seconds', 300, {
    meaning: 'An Ingress, Gateway route, APIService or Service port has no usable target.',
    impact: 'Requests that take this route fail.',
    diagnosis: [openProblems],
    mitigation: ['Restore the Service, port or Secret, or correct the reference to it.'],
  }),
  problemRule('AutoscalerFailing', 'problem-autoscaler-seconds', 300, {
    meaning: 'A HorizontalPodAutoscaler cannot read its target or its metrics, or is held at a lowered maximum.',
    impact: 'The workload does not follow its load.',
    diagnosis: [openProblems],
    mitigation: ['Restore the target or the metrics API. Give every container a request, including injected ones.'],
  }),
  problemRule('VolumeClaimUnbound', 'problem-volume-seconds', 600, {
    meaning: 'A PersistentVolumeClaim gets no volume, or has lost it.',
    impact: 'Pods that mount the claim cannot start.',
    diagnosis: [openProblems],
    mitigation: ['Restore the StorageClass, or provide a volume that matches the claim.'],
  }),
  problemRule('AdmissionWebhookFailing', 'problem-webhook-seconds', 120, {
    meaning: 'The API server cannot call an admission webhook whose failure policy is `Fail`.',
    impact: 'Every request that the webhook applies to is rejected.',
    diagnosis: [openProblems, "Check the endpoints of the webhook's Service."],
    mitigation: ["Restore the webhook's backend. If it was uninstalled, delete its configuration."],
  }),
  problemRule('NodeDrainBlocked', 'problem-drain-seconds', 600, {
    meaning: 'A PodDisruptionBudget does not allow the eviction of Pods from a cordoned Node.',
    impact: 'The drain does not finish, which stalls upgrades and scale-downs.',
    diagnosis: [openProblems, 'Run `kubectl get pdb --all-namespaces` and look for budgets that allow 0 disruptions.'],
    mitigation: ['Add a replica, repair the Pods that are not ready, or relax the budget.'],
  }),
  problemRule('HelmOperationAbandoned', 'problem-release-seconds', 900, {
    meaning: 'A Helm release has stayed in a pending status, usually because the Helm process was killed.',
    impact: 'Helm rejects further upgrades of the release.',
    checksFirst: true,
    diagnosis: ['Open Helm releases to see what the operation changed. Check that it is no longer running.'],
    mitigation: [
      `Run \`${helm(unknownContext)} rollback RELEASE REVISION -n NAMESPACE\` with the last deployed revision. After a first installation, run \`${helm(unknownContext)} uninstall RELEASE -n NAMESPACE\`.`,
    ],
  }),
  problemRule('RunawayObjectCreation', 'problem-runaway-seconds', 60, {
    meaning: 'A controller or client keeps creating objects that are not deleted.',
    impact: 'The objects fill the etcd database and slow down list requests.',
    diagnosis: [openProblems, 'Open one of the objects in History to see who creates them.'],
    mitigation: ['Stop or repair the writer, or the webhook that alters its objects. Then delete the surplus objects.'],
  }),
  problemRule('ClientLostPermission', 'problem-client-seconds', 120, {
    meaning: 'The requests of a client are denied after a change to a role or binding. This rule needs the audit log.',
    impact: 'The client cannot do the work that needs this permission.',
    diagnosis: [openProblems, 'Open History > Requests to see the denied requests.'],
    mitigation: ['Restore the role or binding. If the permission was removed on purpose, stop the client.'],
  }),
]
