# Restricts who can connect to the nodes. The kubelet's probes are not subject to network policies.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: capstan
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: capstan
  policyTypes: [Ingress]
  ingress:
    # Nodes, on all ports.
    - from:
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: capstan
    # Clients: this namespace, and namespaces with the label.
    - from:
        - podSelector: {}
        - namespaceSelector:
            matchLabels:
              capstan-client: "true"
      ports:
        - port: 7400
    # Metrics and the console, which require no authentication.
    - from:
        - namespaceSelector:
            matchLabels:
              capstan-monitoring: "true"
      ports:
        - port: 7600
