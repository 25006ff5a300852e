# The base deployment with the HTTP API: kubectl apply -k deploy/kubernetes/http
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - ../base
components:
  - ../components/http-api
patches:
  # Without users, anyone who can read the metrics can also write every row. Only clients may.
  - target: { kind: NetworkPolicy, name: capstan }
    patch: |-
      - { op: test, path: /spec/ingress/2/from/0/namespaceSelector/matchLabels/capstan-monitoring, value: "true" }
      - { op: remove, path: /spec/ingress/2 }
