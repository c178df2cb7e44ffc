{{- if and .Release.IsInstall (lt (int .Values.replicas) (int .Values.initialMembers)) }}
{{- fail "replicas must be at least initialMembers, because a new cluster waits for all initial members" }}
{{- end }}
{{- $scheme := empty .Values.tls.secretName | ternary "HTTP" "HTTPS" }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ .Release.Name }}
  labels: {{ include "dt.labels" . }}
spec:
  serviceName: {{ .Release.Name }}
  replicas: {{ .Values.replicas }}
  # A new cluster needs all initial members to bootstrap, so the pods must start in parallel.
  podManagementPolicy: Parallel
  selector:
    matchLabels: {{ include "dt.labels" . }}
  template:
    metadata:
      labels: {{ include "dt.labels" . }}
      annotations:
        # A changed configuration restarts the pods, one at a time.
        checksum/config: {{ include (print .Template.BasePath "/configmap.yaml") . | sha256sum }}
        {{- range $name, $value := .Values.podAnnotations }}
        {{ $name }}: {{ quote $value }}
        {{- end }}
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      imagePullSecrets: {{ toJson .Values.imagePullSecrets }}
      nodeSelector: {{ toJson .Values.nodeSelector }}
      tolerations: {{ toJson .Values.tolerations }}
      terminationGracePeriodSeconds: 60
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        fsGroup: 1000
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: { type: RuntimeDefault }
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: {{ .Values.zones.label }}
          whenUnsatisfiable: {{ .Values.zones.required | ternary "DoNotSchedule" "ScheduleAnyway" }}
          labelSelector:
            matchLabels: {{ include "dt.labels" . }}
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: {{ include "dt.labels" . }}
      containers:
        - name: dt
          image: {{ required "set image to the image that you built from deploy/Dockerfile" .Values.image | quote }}
          env:
            - name: POD_NAME
              valueFrom:
                fieldRef: { fieldPath: metadata.name }
            - name: DT_ZONE
              valueFrom:
                fieldRef: { fieldPath: "metadata.labels['{{ .Values.zones.label }}']" }
            - name: DT_MACHINE
              valueFrom:
                fieldRef: { fieldPath: spec.nodeName }
            # These variables configure the dt command, for preStop and `kubectl exec`.
            - { name: DT_ENDPOINTS, value: "$(POD_NAME).{{ include "dt.domain" . }}:7001" }
            {{- if .Values.tls.secretName }}
            - { name: DT_TLS_CA, value: /etc/dt-tls/ca.crt }
            {{- end }}
            {{- if .Values.auth.secretName }}
            - { name: DT_USER, value: node }
            - { name: DT_PASSWORD_FILE, value: /etc/dt-auth/node.password }
            {{- end }}
          ports:
            - { name: dt, containerPort: 7001 }
            - { name: http, containerPort: 9101 }
          # Passes while a long log is read, but not while the initial members wait for each other.
          startupProbe:
            httpGet: { path: /livez, port: http, scheme: {{ $scheme }} }
            periodSeconds: 5
            failureThreshold: 720
          livenessProbe:
            httpGet: { path: /livez, port: http, scheme: {{ $scheme }} }
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: { path: /readyz, port: http, scheme: {{ $scheme }} }
            periodSeconds: 5
          lifecycle:
            preStop:
              exec:
                command:
                  - sh
                  - -c
                  - dt cluster drain --yes --timeout 20000 --endpoints "$DT_ENDPOINTS" || true
          resources: {{ toJson .Values.resources }}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: data, mountPath: /var/lib/dt }
            - { name: config, mountPath: /etc/dt }
            - { name: tmp, mountPath: /tmp }
            {{- with .Values.tls.secretName }}
            - { name: tls, mountPath: /etc/dt-tls, readOnly: true }
            {{- end }}
            {{- with .Values.auth.secretName }}
            - { name: auth, mountPath: /etc/dt-auth, readOnly: true }
            {{- end }}
      volumes:
        - name: config
          configMap: { name: {{ .Release.Name }} }
        - name: tmp
          emptyDir: {}
        {{- with .Values.tls.secretName }}
        - name: tls
          secret: { secretName: {{ quote . }} }
        {{- end }}
        {{- with .Values.auth.secretName }}
        - name: auth
          secret: { secretName: {{ quote . }} }
        {{- end }}
  volumeClaimTemplates:
    - metadata: { name: data }
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.storage.className }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests: { storage: {{ .Values.storage.size }} }
