# TLS with certificates from cert-manager, and nightly backups:
# kubectl apply -k deploy/kubernetes/production
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
# Set the namespace here, not in an enclosing overlay: the nodes' certificate contains it.
namespace: capstan
resources:
  - ../tls # or ../http-tls, for the HTTP API
  - ../backup-tls
  - issuer.yaml
  - certificates.yaml
# Drain nodes before you lower this number: see docs/operations/kubernetes.md.
replicas:
  - { name: capstan, count: 3 }
images:
  - name: capstan
    newName: capstan
    newTag: 0.1.0-SNAPSHOT
replacements:
  - source: { kind: StatefulSet, name: capstan, fieldPath: metadata.namespace }
    targets:
      - select: { kind: Certificate, name: capstan-node }
        fieldPaths: [spec.dnsNames.0]
        options: { delimiter: ".", index: 2 }
      - select: { kind: Certificate, name: capstan-node }
        fieldPaths: [spec.dnsNames.1, spec.dnsNames.2, spec.dnsNames.3, spec.dnsNames.4, spec.dnsNames.5, spec.dnsNames.6]
        options: { delimiter: ".", index: 1 }
