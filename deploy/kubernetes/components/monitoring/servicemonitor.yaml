apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: etcdscope
spec:
  selector:
    matchLabels:
      app.kubernetes.io/name: etcdscope
  endpoints:
    - port: http
      path: /metrics
      # Keeps the `namespace` label of a workload's alert, which the target's label would replace.
      honorLabels: true
      authorization:
        credentials:
          name: etcdscope-metrics
          key: token
