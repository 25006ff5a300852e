# Gives each node a name, such as capstan-0.capstan.NAMESPACE.svc. Clients use
# capstan.NAMESPACE.svc:7400 as their seed.
apiVersion: v1
kind: Service
metadata:
  name: capstan
spec:
  clusterIP: None
  # Nodes must find each other before any of them is ready.
  publishNotReadyAddresses: true
  ports:
    - { name: data, port: 7400 }
    - { name: raft, port: 7500 }
    - { name: admin, port: 7600 }
