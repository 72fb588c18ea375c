# Removes access to Secrets when recording through the API server, so Secret changes are not recorded. RBAC has no
# deny rules, so all other resources are listed explicitly. Add the API groups of your custom resources.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
patches:
  - target:
      kind: ClusterRole
      name: etcdscope
    patch: |
      - op: replace
        path: /rules/0
        value:
          apiGroups: ['']
          resources:
            - configmaps
            - endpoints
            - events
            - limitranges
            - namespaces
            - nodes
            - persistentvolumeclaims
            - persistentvolumes
            - pods
            - podtemplates
            - replicationcontrollers
            - resourcequotas
            - serviceaccounts
            - services
          verbs: [list, watch]
      - op: add
        path: /rules/-
        value:
          apiGroups:
            - admissionregistration.k8s.io
            - apiextensions.k8s.io
            - apiregistration.k8s.io
            - apps
            - autoscaling
            - batch
            - certificates.k8s.io
            - coordination.k8s.io
            - discovery.k8s.io
            - flowcontrol.apiserver.k8s.io
            - lifecycle.k8s.io
            - networking.k8s.io
            - node.k8s.io
            - policy
            - rbac.authorization.k8s.io
            - resource.k8s.io
            - scheduling.k8s.io
            - storage.k8s.io
            - storagemigration.k8s.io
          resources: ['*']
          verbs: [list, watch]
