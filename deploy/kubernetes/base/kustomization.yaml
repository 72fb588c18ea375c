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
# The environment variables of docs/reference/environment.md. An overlay adds its own with `behavior: merge`.
configMapGenerator:
  - name: etcdscope
    literals:
      - HOST=0.0.0.0
      - DATABASE_URL=file:/data/etcdscope.db
      - ETCDSCOPE_CLUSTER=kubernetes
      - ETCDSCOPE_IN_CLUSTER=1
