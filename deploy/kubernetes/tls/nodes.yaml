apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: capstan
spec:
  template:
    spec:
      containers:
        - name: capstan
          env:
            - name: CAPSTAN_INSECURE
              $patch: delete
            - name: CAPSTAN_TLS_CA
              value: /etc/capstan/tls/ca.crt
            - name: CAPSTAN_TLS_CERT
              value: /etc/capstan/tls/tls.crt
            - name: CAPSTAN_TLS_KEY
              value: /etc/capstan/tls/tls.key
            - name: CAPSTAN_AUDIT_LOG
              value: both
            # In `kubectl exec`, kv runs as the first administrator.
            - name: KV_TLS_CA
              value: /etc/capstan/tls/ca.crt
            - name: KV_TLS_CERT
              value: /etc/capstan/admin/tls.crt
            - name: KV_TLS_KEY
              value: /etc/capstan/admin/tls.key
          startupProbe:
            httpGet: { scheme: HTTPS }
          livenessProbe:
            httpGet: { scheme: HTTPS }
          readinessProbe:
            httpGet: { scheme: HTTPS }
          volumeMounts:
            - { name: tls, mountPath: /etc/capstan/tls, readOnly: true }
            - { name: admin, mountPath: /etc/capstan/admin, readOnly: true }
      volumes:
        - name: admin
          secret:
            secretName: capstan-admin-tls
            defaultMode: 0440
            optional: true # the node itself does not use it
        - name: tls
          secret:
            secretName: capstan-tls
            defaultMode: 0440
