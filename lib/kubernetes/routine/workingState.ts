/** Add-ons keep their working state in these resources. Their objects have no owner, or a long-lived one. */
const workingState = [
  /^(ipamblocks|ipamhandles|blockaffinities)\.crd\.projectcalico\.org$/,
  /^cilium(identities|endpointslices)\.cilium\.io$/,
  /^\w*reports\.(aquasecurity\.github\.io|wgpolicyk8s\.io|openreports\.io|(reports\.)?kyverno\.io)$/,
  /^updaterequests\.kyverno\.io$/,
  /^(certificaterequests|(orders|challenges)\.acme)\.cert-manager\.io$/,
  /^verticalpodautoscalercheckpoints\.autoscaling\.k8s\.io$/,
  /^(volumeattachments|csistoragecapacities)$/,
]

export const isWorkingState = (resource: string): boolean => workingState.some((pattern) => pattern.test(resource))
