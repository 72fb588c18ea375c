/** Explains what each well-known finalizer waits for. */

const explanations: Readonly<Record<string, string>> = {
  'batch.kubernetes.io/job-tracking': 'waiting for the Job controller to count the Pod',
  'customresourcecleanup.apiextensions.k8s.io': 'waiting for all objects of this kind to be deleted',
  foregroundDeletion: 'waiting for dependent objects to be deleted',
  kubernetes: 'waiting for all objects in the namespace to be deleted',
  'kubernetes.io/pv-protection': 'a claim is still bound to the volume',
  'kubernetes.io/pvc-protection': 'a Pod still uses the claim',
  orphan: 'waiting for the garbage collector to orphan dependent objects',
  'resources-finalizer.argocd.argoproj.io': "waiting for Argo CD to delete the application's resources",
  'service.kubernetes.io/load-balancer-cleanup': 'waiting for the cloud provider to delete the load balancer',
}

export function explainFinalizer(finalizer: string): string {
  const explanation = Object.hasOwn(explanations, finalizer) ? explanations[finalizer] : undefined
  if (explanation !== undefined) return explanation
  const attacher = /^external-attacher\/(.+)$/.exec(finalizer)?.[1]
  if (attacher !== undefined) return `waiting for the CSI driver ${attacher} to detach the volume`
  const [domain = '', name] = finalizer.split('/')
  return name === undefined && !domain.includes('.')
    ? 'the client that added this finalizer must remove it'
    : `the ${domain} controller must remove this finalizer: check that it is running`
}
