apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: capstan
spec:
  serviceName: capstan
  replicas: 3
  # A new cluster forms only when all of its nodes run. Updates still restart one node at a time, and
  # wait for it to be ready.
  podManagementPolicy: Parallel
  template:
    spec:
      terminationGracePeriodSeconds: 60
      # Otherwise the Service sets CAPSTAN_PORT and others, which a node would read as settings.
      enableServiceLinks: false
      automountServiceAccountToken: false
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels:
                  app.kubernetes.io/name: capstan
      securityContext:
        runAsNonRoot: true
        runAsUser: 7400
        runAsGroup: 7400
        fsGroup: 7400
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: capstan
          image: capstan
          env:
            - name: CAPSTAN_NODE_ID
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            - name: CAPSTAN_ADVERTISE
              value: $(CAPSTAN_NODE_ID).capstan
            # A Pod whose volume was lost fetches its data from the others.
            - name: CAPSTAN_REJOIN
              value: "true"
            - name: CAPSTAN_CLUSTER_ID
              value: capstan
            - name: CAPSTAN_INITIAL_NODES
              value: capstan-0=capstan-0.capstan:7400,capstan-1=capstan-1.capstan:7400,capstan-2=capstan-2.capstan:7400
            - name: CAPSTAN_LISTEN
              value: 0.0.0.0
            # Anyone who can reach the ports can read and write all data. The tls overlay prevents this.
            - name: CAPSTAN_INSECURE
              value: "true"
          ports:
            - { name: data, containerPort: 7400 }
            - { name: raft, containerPort: 7500 }
            - { name: admin, containerPort: 7600 }
          # Replaying the log after a crash can take a long time.
          startupProbe:
            httpGet: { path: /health, port: admin }
            periodSeconds: 5
            failureThreshold: 120
          livenessProbe:
            httpGet: { path: /health, port: admin }
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 3
          readinessProbe:
            httpGet: { path: /ready, port: admin }
            periodSeconds: 5
            timeoutSeconds: 5
          # The Java heap gets a quarter of the memory.
          resources:
            requests: { cpu: "1", memory: 3Gi }
            limits: { memory: 3Gi }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          volumeMounts:
            - { name: data, mountPath: /var/lib/capstan }
            # Java unpacks native libraries there.
            - { name: tmp, mountPath: /tmp }
      volumes:
        - name: tmp
          emptyDir: {}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests:
            storage: 20Gi
