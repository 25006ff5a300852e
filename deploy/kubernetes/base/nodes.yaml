apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: capstan
spec:
  serviceName: capstan
  replicas: 3
  # No node is ready until a majority runs, so Pods must not wait for each other to start.
  podManagementPolicy: Parallel
  # With Parallel, a rolling update can stop a Pod while another is down. ../roll replaces the Pods.
  updateStrategy:
    type: OnDelete
    rollingUpdate: null # clears the default of a StatefulSet that was created without OnDelete
  # A new Pod has a new IP address. This gives DNS caches time to expire before the next one stops.
  minReadySeconds: 30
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
          imagePullPolicy: IfNotPresent
          env:
            - name: CAPSTAN_NODE_ID
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            - name: NAMESPACE
              valueFrom:
                fieldRef:
                  fieldPath: metadata.namespace
            - name: SERVICE
              value: capstan.$(NAMESPACE).svc
            - name: CAPSTAN_ADVERTISE
              value: $(CAPSTAN_NODE_ID).$(SERVICE)
            # A Pod whose volume was lost fetches its data from the others.
            - name: CAPSTAN_REJOIN
              value: "true"
            - name: CAPSTAN_CLUSTER_ID
              value: capstan
            # These three form the cluster. Further Pods join it, so the list never changes.
            - name: CAPSTAN_INITIAL_NODES
              value: capstan-0=capstan-0.$(SERVICE):7400,capstan-1=capstan-1.$(SERVICE):7400,capstan-2=capstan-2.$(SERVICE):7400
            - name: CAPSTAN_DISCOVERY
              value: $(SERVICE):7400
            # Once the cluster has formed: kubectl create configmap capstan --from-literal bootstrap=false
            - name: CAPSTAN_BOOTSTRAP
              valueFrom:
                configMapKeyRef: { name: capstan, key: bootstrap, optional: true }
            # By default, the JVM and gRPC each cache a replaced Pod's address for 30 s.
            - name: KV_JAVA_OPTS
              value: -Dsun.net.inetaddr.ttl=2 -Dsun.net.inetaddr.negative.ttl=1 -Dnetworkaddress.cache.ttl=0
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
            timeoutSeconds: 5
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
