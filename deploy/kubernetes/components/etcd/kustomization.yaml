# Records directly from etcd, using the configuration file in the ConfigMap `etcdscope-file`. The Secret
# `etcdscope-etcd` must contain ca.crt, client.crt and client.key. The API server is used only for discovery,
# which needs no extra permissions.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
configMapGenerator:
  - name: etcdscope
    behavior: merge
    literals:
      - ETCDSCOPE_CONFIG=/config/etcdscope.yaml
      - ETCDSCOPE_IN_CLUSTER=
patches:
  - patch: |
      apiVersion: rbac.authorization.k8s.io/v1
      kind: ClusterRole
      metadata:
        name: etcdscope
      $patch: delete
  - patch: |
      apiVersion: rbac.authorization.k8s.io/v1
      kind: ClusterRoleBinding
      metadata:
        name: etcdscope
      $patch: delete
  - patch: |
      apiVersion: apps/v1
      kind: StatefulSet
      metadata:
        name: etcdscope
      spec:
        template:
          spec:
            containers:
              - name: etcdscope
                volumeMounts:
                  - name: config
                    mountPath: /config
                  - name: etcd
                    mountPath: /etcd
                    readOnly: true
            volumes:
              - name: config
                configMap:
                  name: etcdscope-file
              - name: etcd
                secret:
                  secretName: etcdscope-etcd
                  defaultMode: 0440
