apiVersion: batch/v1
kind: CronJob
metadata:
  name: capstan-backup
spec:
  jobTemplate:
    spec:
      template:
        spec:
          containers:
            - name: backup
              env:
                - name: KV_TLS_CA
                  value: /etc/capstan/tls/ca.crt
                - name: KV_TLS_CERT
                  value: /etc/capstan/tls/tls.crt
                - name: KV_TLS_KEY
                  value: /etc/capstan/tls/tls.key
              volumeMounts:
                - { name: tls, mountPath: /etc/capstan/tls, readOnly: true }
          volumes:
            - name: tls
              secret:
                secretName: capstan-backup-tls
                defaultMode: 0440
