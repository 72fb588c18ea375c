# Example overlay that records directly from etcd and is scraped by Prometheus. Copy this directory, then set your
# image registry, etcd endpoints and external URL.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: etcdscope
resources:
  - ../base
components:
  - ../components/etcd
  - ../components/monitoring
images:
  - name: etcdscope
    newName: registry.example/etcdscope
    newTag: 2.0.0
configMapGenerator:
  - name: etcdscope-file
    files: [etcdscope.yaml]
