# Lets the Prometheus Operator scrape /metrics, including the ALERTS series. The Secret `etcdscope-metrics` must
# contain an API token under the key `token`.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources:
  - servicemonitor.yaml
