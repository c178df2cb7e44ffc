# Three dt nodes, one in each pod. Replace the image, and set a storage class if the default does not fit.
# Clients in the same namespace connect to dt:7001. For TLS and logins, use the Helm chart in deploy/chart.
apiVersion: v1
kind: Service
metadata:
  name: dt
  labels: { app: dt }
spec:
  clusterIP: None
  # Nodes must reach each other in order to become ready.
  publishNotReadyAddresses: true
  selector: { app: dt }
  ports:
    - { name: dt, port: 7001 }
    - { name: http, port: 9101 }
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: dt
  labels: { app: dt }
data:
  server.yaml: |
    cluster:
      id: dt
      # The initial members. Further pods join automatically, so this list never changes.
      members:
        - { id: 1, host: dt-0.dt, port: 7001 }
        - { id: 2, host: dt-1.dt, port: 7001 }
        - { id: 3, host: dt-2.dt, port: 7001 }
    node: { id: auto }
    advertise: { host: "${POD_NAME}.dt", port: 7001 }
    listen: { host: 0.0.0.0, port: 7001 }
    http:
      listen: { host: 0.0.0.0, port: 9101 }
    dataDir: /var/lib/dt/data
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: dt
  labels: { app: dt }
spec:
  maxUnavailable: 1
  selector:
    matchLabels: { app: dt }
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: dt
  labels: { app: dt }
spec:
  serviceName: dt
  replicas: 3
  # A new cluster needs all initial members to bootstrap, so the pods must start in parallel.
  podManagementPolicy: Parallel
  selector:
    matchLabels: { app: dt }
  template:
    metadata:
      labels: { app: dt }
    spec:
      terminationGracePeriodSeconds: 60
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        fsGroup: 1000
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: { type: RuntimeDefault }
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          # DoNotSchedule enforces the spread, but requires every host to have a zone label.
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: { app: dt }
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: { app: dt }
      containers:
        - name: dt
          image: dt
          env:
            - name: POD_NAME
              valueFrom:
                fieldRef: { fieldPath: metadata.name }
            # Empty before Kubernetes 1.35, which copies this label from the host. Set it yourself there.
            - name: DT_ZONE
              valueFrom:
                fieldRef: { fieldPath: "metadata.labels['topology.kubernetes.io/zone']" }
            - name: DT_MACHINE
              valueFrom:
                fieldRef: { fieldPath: spec.nodeName }
          ports:
            - { name: dt, containerPort: 7001 }
            - { name: http, containerPort: 9101 }
          # Passes while a long log is read, but not while the initial members wait for each other.
          startupProbe:
            httpGet: { path: /livez, port: http }
            periodSeconds: 5
            failureThreshold: 720
          livenessProbe:
            httpGet: { path: /livez, port: http }
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: { path: /readyz, port: http }
            periodSeconds: 5
          lifecycle:
            preStop:
              exec:
                command:
                  - sh
                  - -c
                  - dt cluster drain --yes --timeout 20000 --endpoints "$POD_NAME.dt:7001" || true
          resources:
            requests: { cpu: 500m, memory: 1Gi }
            # The memory budget for clients is an eighth of this limit.
            limits: { memory: 2Gi }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: data, mountPath: /var/lib/dt }
            - { name: config, mountPath: /etc/dt }
            - { name: tmp, mountPath: /tmp }
      volumes:
        - name: config
          configMap: { name: dt }
        - name: tmp
          emptyDir: {}
  volumeClaimTemplates:
    - metadata: { name: data }
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: { storage: 20Gi }
