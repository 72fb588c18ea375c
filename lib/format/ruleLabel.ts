const spellings = new Map([
  ['GRPC', 'gRPC'],
  ['Id', 'ID'],
  ['Apiserver', 'API server'],
  ['OpenShift', '(OpenShift)'],
])

/** Turns `etcdUnexplainedLeaderChurn` into "Unexplained leader churn". A name in any other style is kept. */
export function ruleLabel(name: string): string {
  const identifier = /^(?:etcdscope|etcd)?([A-Z][A-Za-z]+)$/.exec(name)?.[1]
  const words = identifier?.match(/OpenShift|[A-Z]+(?![a-z])|[A-Z][a-z]+/g) ?? [name]
  return words
    .map((word, at) => spellings.get(word) ?? (at === 0 || word === word.toUpperCase() ? word : word.toLowerCase()))
    .join(' ')
}
