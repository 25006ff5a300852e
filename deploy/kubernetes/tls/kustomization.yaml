# The base deployment with TLS and users: kubectl apply -k deploy/kubernetes/tls
#
# The Secret capstan-tls has ca.crt, tls.crt and tls.key, as cert-manager creates them from a Certificate with
# commonName: node and privateKey.encoding: PKCS8.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - ../base
patches:
  - path: nodes.yaml
