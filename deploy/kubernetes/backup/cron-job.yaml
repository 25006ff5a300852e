apiVersion: batch/v1
kind: CronJob
metadata:
  name: capstan-backup
spec:
  schedule: "0 1 * * *"
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      # A retry copies only the missing files.
      backoffLimit: 6
      # A stuck job must not block the next night's.
      activeDeadlineSeconds: 72000
      template:
        metadata:
          labels:
            # Not "capstan", which would make the Service and the disruption budget count it as a node.
            app.kubernetes.io/name: capstan-backup
        spec:
          restartPolicy: Never
          enableServiceLinks: false
          automountServiceAccountToken: false
          securityContext:
            runAsNonRoot: true
            runAsUser: 7400
            runAsGroup: 7400
            fsGroup: 7400
            seccompProfile:
              type: RuntimeDefault
          containers:
            - name: backup
              image: capstan
              imagePullPolicy: IfNotPresent
              command: [kv]
              args: [backup, create, $(BACKUP_LOCATION), --keep=7, --server=capstan, --timeout=30s]
              env:
                - name: BACKUP_LOCATION
                  valueFrom:
                    secretKeyRef: { name: capstan-backup, key: BACKUP_LOCATION }
              # The AWS_… variables of the object store.
              envFrom:
                - secretRef: { name: capstan-backup }
              resources:
                requests: { cpu: 250m, memory: 768Mi }
                limits: { memory: 768Mi }
              securityContext:
                allowPrivilegeEscalation: false
                readOnlyRootFilesystem: true
                capabilities:
                  drop: [ALL]
              volumeMounts:
                - { name: tmp, mountPath: /tmp }
          volumes:
            - name: tmp
              emptyDir: {}
