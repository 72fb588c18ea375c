/** Says what an audit log needs, and how to get there. */
export const auditSteps =
  "An audit log needs a recorded cluster, because it adds the users to that cluster's changes. " +
  'Record the cluster with `etcdscope connect`, or import its etcd snapshot with `etcdscope import-snapshot SNAPSHOT --cluster NAME`. ' +
  'Then run `etcdscope import-audit FILE --cluster NAME`.'
