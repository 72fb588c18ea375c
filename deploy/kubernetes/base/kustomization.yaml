apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: etcdscope
labels:
  - pairs:
      app.kubernetes.io/name: etcdscope
    includeSelectors: true
resources:
  - namespace.yaml
  - access.yaml
  - statefulset.yaml
  - service.yaml
  - networkpolicy.yaml
# See docs/reference/environment.md for the variables. Overlays can add more with `behavior: merge`.
configMapGenerator:
  - name: etcdscope
    literals:
      - "HOST=::"
      - DATABASE_URL=file:/data/etcdscope.db
      - ETCDSCOPE_CLUSTER=kubernetes
      - ETCDSCOPE_IN_CLUSTER=1
