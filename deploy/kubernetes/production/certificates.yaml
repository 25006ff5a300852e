apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: capstan-node
spec:
  commonName: node
  secretName: capstan-tls
  renewBefore: 1080h # 45 of 90 days, ahead of the expiry alert
  usages: [digital signature, key encipherment, server auth, client auth]
  # kustomization.yaml replaces NAMESPACE, by the position of each name.
  dnsNames:
    - "*.capstan.NAMESPACE.svc"
    - capstan.NAMESPACE
    - capstan.NAMESPACE.svc
    - capstan.NAMESPACE.svc.cluster.local
    - capstan-http.NAMESPACE
    - capstan-http.NAMESPACE.svc
    - capstan-http.NAMESPACE.svc.cluster.local
    - capstan
    - capstan-http
  ipAddresses: [127.0.0.1] # for kv in `kubectl exec`
  issuerRef: { name: capstan }
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: capstan-admin
spec:
  commonName: admin
  secretName: capstan-admin-tls
  usages: [digital signature, key encipherment, client auth]
  issuerRef: { name: capstan }
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: capstan-backup
spec:
  commonName: backup
  secretName: capstan-backup-tls
  usages: [digital signature, key encipherment, client auth]
  issuerRef: { name: capstan }
