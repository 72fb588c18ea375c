apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: etcdscope
spec:
  podSelector: {}
  policyTypes: [Ingress, Egress]
  ingress:
    # `kubectl port-forward` and probes need no rule. To allow an ingress controller or Prometheus, label its
    # namespace: kubectl label namespace traefik etcdscope/client=true
    - from:
        - podSelector: {}
        - namespaceSelector:
            matchLabels:
              etcdscope/client: "true"
      ports:
        - port: http
  egress:
    # A policy applies to the port of a Pod, not of its Service. Add other ports in an overlay.
    - ports:
        - port: 53
          protocol: UDP
        - port: 53
        # API servers, notification receivers and identity providers. Dex listens on 5556.
        - port: 80
        - port: 443
        - port: 5556
        - port: 6443
        - port: 8080
        - port: 8443
        # etcd and its metrics.
        - port: 2379
        - port: 2381
        # SMTP.
        - port: 25
        - port: 465
        - port: 587
        # PostgreSQL and PgBouncer.
        - port: 5432
        - port: 6432
        # Alertmanager.
        - port: 9093
        # OTLP.
        - port: 4317
        - port: 4318
        # Squid and Tinyproxy.
        - port: 3128
        - port: 8888
