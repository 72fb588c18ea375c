apiVersion: v2
name: etcdscope
description: Records the revisions, member health and leader changes of etcd and Kubernetes clusters.
type: application
# Both versions are the version in package.json.
version: 2.0.0
appVersion: 2.0.0
kubeVersion: ">=1.25.0-0"
keywords: [etcd, observability, history]
