apiVersion: v1
kind: ServiceAccount
metadata:
  name: etcdscope
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: etcdscope
rules:
  # The wildcard covers future custom resources. It includes Secrets so that their changes are recorded, but Secret
  # values are never stored. Do not add `get`: it would allow running commands through `nodes/proxy`.
  - apiGroups: ["*"]
    resources: ["*"]
    verbs: [list, watch]
  # The UID of this namespace identifies the cluster.
  - apiGroups: [""]
    resources: [namespaces]
    resourceNames: [kube-system]
    verbs: [get]
  # The API server's metrics contain the size and the latency of etcd.
  - nonResourceURLs: [/metrics]
    verbs: [get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: etcdscope
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: etcdscope
subjects:
  - kind: ServiceAccount
    name: etcdscope
