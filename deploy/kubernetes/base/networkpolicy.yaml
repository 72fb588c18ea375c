apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: etcdscope
spec:
  podSelector: {}
  policyTypes: [Ingress, Egress]
  ingress:
    # `kubectl port-forward` and probes need no rule. To allow an ingress controller or Prometheus, label its
    # namespace: kubectl label namespace ingress-nginx etcdscope/client=true
    - from:
        - podSelector: {}
        - namespaceSelector:
            matchLabels:
              etcdscope/client: "true"
      ports:
        - port: http
  egress:
    - ports:
        - port: 53
          protocol: UDP
        - port: 53
        # The API server (through its Service or directly) and notification receivers.
        - port: 443
        - port: 6443
        # etcd and its metrics.
        - port: 2379
        - port: 2381
