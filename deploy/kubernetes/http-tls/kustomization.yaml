# TLS, users and the HTTP API: kubectl apply -k deploy/kubernetes/http-tls
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - ../tls
components:
  - ../components/http-api
