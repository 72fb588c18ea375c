# OpenShift assigns UID and GID ranges to each namespace and rejects Pods that request other IDs.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
patches:
  - target:
      kind: StatefulSet
      name: etcdscope
    patch: |
      - op: remove
        path: /spec/template/spec/securityContext/fsGroup
