# Limits evictions to one node at a time: losing two of three would leave no majority.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: capstan
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: capstan
