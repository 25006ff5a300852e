# The base deployment with TLS and users: kubectl apply -k deploy/kubernetes/tls
#
# The Secrets capstan-tls (common name node) and capstan-admin-tls (common name admin) each have
# ca.crt, tls.crt and tls.key. ../production has cert-manager create them.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - ../base
patches:
  - path: nodes.yaml
