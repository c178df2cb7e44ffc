# Generated from deploy/chart. Three dt nodes, one in each pod. Replace the image, and set a storage class if the default does not fit.
# The pods need the Secret dt-auth; see docs/operations/deploy.md. Clients in the same namespace connect to dt:7001. For TLS, use the chart.
# Source: dt/templates/disruption-budget.yaml
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: dt
  labels: {"app":"dt"}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {"app":"dt"}
---
# Source: dt/templates/configmap.yaml
apiVersion: v1
kind: ConfigMap
metadata:
  name: dt
  labels: {"app":"dt"}
data:
  server.yaml: |
    advertise:
      host: ${POD_NAME}.dt
      port: 7001
    auth:
      admins:
      - scram:admin
      - scram:node
      members:
      - scram:node
      self:
        passwordFile: /etc/dt-auth/node.password
        user: node
      usersFile: /etc/dt-auth/users
    cluster:
      id: dt
      members:
      - host: dt-0.dt
        id: 1
        port: 7001
      - host: dt-1.dt
        id: 2
        port: 7001
      - host: dt-2.dt
        id: 3
        port: 7001
    dataDir: /var/lib/dt/data
    http:
      allowedHosts:
      - dt
      - dt-client
      - dt-all
      api: false
      console: false
      listen:
        host: '::'
        port: 9101
    listen:
      host: '::'
      port: 7001
    node:
      id: auto
      rejoin: true
---
# Source: dt/templates/services.yaml
apiVersion: v1
kind: Service
metadata:
  name: dt
  labels: {"app":"dt"}
spec:
  clusterIP: None
  # Nodes must reach each other in order to become ready.
  publishNotReadyAddresses: true
  selector: {"app":"dt"}
  ports:
    - { name: dt, port: 7001 }
    - { name: http, port: 9101 }
---
# Source: dt/templates/services.yaml
apiVersion: v1
kind: Service
metadata:
  name: dt-client
  labels: {"app":"dt"}
  annotations: {}
spec:
  type: ClusterIP
  selector: {"app":"dt"}
  ports:
    - { name: dt, port: 7001 }
    - { name: http-client, port: 9101 }
---
# Source: dt/templates/services.yaml
apiVersion: v1
kind: Service
metadata:
  name: dt-all
  labels: {"app":"dt","app.kubernetes.io/component":"all"}
spec:
  # No pod is ready without a quorum, but each still serves stale reads and metrics.
  publishNotReadyAddresses: true
  selector: {"app":"dt"}
  ports:
    - { name: dt, port: 7001 }
    - { name: http-all, port: 9101 }
---
# Source: dt/templates/statefulset.yaml
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: dt
  labels: {"app":"dt"}
spec:
  serviceName: dt
  replicas: 3
  # A new cluster needs all initial members to bootstrap, so the pods must start in parallel.
  podManagementPolicy: Parallel
  selector:
    matchLabels: {"app":"dt"}
  template:
    metadata:
      labels: {"app":"dt"}
      annotations:
        # A changed configuration restarts the pods, one at a time.
        checksum/config: da353b8052bd6857c7c6d7dbe3846c96e0d15747852ffe0551c7eabdb50852ca
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      imagePullSecrets: []
      nodeSelector: {}
      tolerations: []
      securityContext:
        fsGroup: 1000
        fsGroupChangePolicy: OnRootMismatch
        runAsNonRoot: true
        runAsUser: 1000
        seccompProfile:
          type: RuntimeDefault
      terminationGracePeriodSeconds: 60
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {"app":"dt"}
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: {"app":"dt"}
      containers:
        - name: dt
          image: "dt"
          env:
            - name: POD_NAME
              valueFrom:
                fieldRef: { fieldPath: metadata.name }
            - name: DT_ZONE
              valueFrom:
                fieldRef: { fieldPath: "metadata.labels['topology.kubernetes.io/zone']" }
            - name: DT_MACHINE
              valueFrom:
                fieldRef: { fieldPath: spec.nodeName }
            - name: DT_CLUSTER_SEED
              value: dt-all:7001
            # These variables configure the dt command, for preStop and `kubectl exec`.
            - { name: DT_ENDPOINTS, value: "$(POD_NAME).dt:7001" }
            - { name: DT_USER, value: node }
            - { name: DT_PASSWORD_FILE, value: /etc/dt-auth/node.password }
          ports:
            - { name: dt, containerPort: 7001 }
            - { name: http, containerPort: 9101 }
          # Passes while a long log is read, but not while a new pod waits for its id.
          startupProbe:
            httpGet: { path: /livez, port: http, scheme: HTTP }
            periodSeconds: 5
            failureThreshold: 720
          livenessProbe:
            httpGet: { path: /livez, port: http, scheme: HTTP }
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: { path: /readyz, port: http, scheme: HTTP }
            periodSeconds: 5
          lifecycle:
            preStop:
              exec:
                command:
                  - sh
                  - -c
                  - dt cluster drain --no-require-quorum --yes --timeout 20000 --endpoints "$DT_ENDPOINTS" || true
          resources: {"limits":{"memory":"2Gi"},"requests":{"cpu":"500m","memory":"1Gi"}}
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop:
              - ALL
            readOnlyRootFilesystem: true
          volumeMounts:
            - { name: data, mountPath: /var/lib/dt }
            - { name: config, mountPath: /etc/dt }
            - { name: tmp, mountPath: /tmp }
            - { name: auth, mountPath: /etc/dt-auth, readOnly: true }
      volumes:
        - name: config
          configMap: { name: dt }
        - name: tmp
          emptyDir: {}
        - { name: auth, secret: { secretName: "dt-auth" } }
  volumeClaimTemplates:
    - metadata: { name: data }
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: { storage: 20Gi }
