# See docs/reference/configuration.md for all keys.
externalUrl: https://etcdscope.example
clusters:
  - name: prod-eu-1
    endpoints: [https://10.0.0.1:2379, https://10.0.0.2:2379, https://10.0.0.3:2379]
    tls: { caFile: /etcd/ca.crt, certFile: /etcd/client.crt, keyFile: /etcd/client.key }
    kubernetes: { inCluster: true }
