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
  # OpenShift's DNS Pods listen on port 5353.
  - target:
      kind: NetworkPolicy
      name: etcdscope
    patch: |
      - op: add
        path: /spec/egress/-
        value:
          ports:
            - port: 5353
              protocol: UDP
            - port: 5353
