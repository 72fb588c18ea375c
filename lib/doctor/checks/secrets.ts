import { type Check, passed, unknown, warning } from '../check'

export const secrets: Check = {
  id: 'secrets',
  topic: 'Security',
  title: 'Encryption of Secrets',
  why: "Anyone who gets etcd's disk or a backup can read Secrets that are not encrypted at rest.",
  source: 'https://kubernetes.io/docs/tasks/administer-cluster/encrypt-data/',
  worksWithoutMembers: true,
  run({ isKubernetes, secrets: stored }) {
    if (!isKubernetes) return null
    if (stored === undefined) return unknown('No Secret was examined.')
    if (!stored.arePlain) return passed(stored.evidence)
    return warning(
      [stored.evidence],
      "Set `--encryption-provider-config` on every API server, or turn on the provider's encryption with a KMS key.",
      {
        text: 'Then write every Secret again.',
        command: 'kubectl get secrets --all-namespaces -o json | kubectl replace -f -',
      },
      'Through an API server, this warning ends only when that server has restarted afterwards.',
    )
  },
}
