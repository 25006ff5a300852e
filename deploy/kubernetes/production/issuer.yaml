# A CA for this cluster only: anyone who can obtain its certificates can become an administrator.
apiVersion: cert-manager.io/v1
kind: Issuer
metadata:
  name: capstan-self-signed
spec:
  selfSigned: {}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: capstan-ca
spec:
  isCA: true
  commonName: capstan-ca
  secretName: capstan-ca
  duration: 87600h
  privateKey:
    rotationPolicy: Never # keeps issued certificates valid when the CA is renewed
  issuerRef: { name: capstan-self-signed }
---
apiVersion: cert-manager.io/v1
kind: Issuer
metadata:
  name: capstan
spec:
  ca: { secretName: capstan-ca }
