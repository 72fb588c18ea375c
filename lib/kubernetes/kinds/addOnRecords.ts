/** Add-ons describe each Pod or Node in one of these. They report a state, but nothing runs because of them. */
const addOnRecords = [
  /^cilium(endpoints|endpointslices|identities|nodes)\.cilium\.io$/,
  /^(blockaffinities|caliconodestatuses)\.crd\.projectcalico\.org$/,
  /^spiderendpoints\.spiderpool\.spidernet\.io$/,
  /^secretproviderclasspodstatuses\.secrets-store\.csi\.x-k8s\.io$/,
  /^\w+podstatuses\.status\.gatekeeper\.sh$/,
]

export const isAddOnRecord = (resource: string): boolean => addOnRecords.some((pattern) => pattern.test(resource))
