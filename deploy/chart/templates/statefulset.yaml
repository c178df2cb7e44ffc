{{- include "dt.defaults" . -}}
{{- if and .Release.IsInstall (lt (int .Values.replicas) (int .Values.initialMembers)) }}
{{- fail "replicas must be at least initialMembers, because a new cluster waits for all initial members" }}
{{- end }}
{{- if not (or .Values.auth.secretName .Values.insecure .Values.config.auth (eq (dig "tls" "clientCertificates" "" .Values.config) "required")) }}
{{- fail "set auth.secretName to enable logins, or insecure=true to let every pod read and change all data" }}
{{- end }}
{{- $scheme := empty .Values.tls.secretName | ternary "HTTP" "HTTPS" }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ include "dt.name" . }}
  labels: {{ include "dt.labels" . }}
spec:
  serviceName: {{ include "dt.name" . }}
  replicas: {{ .Values.replicas }}
  # A new cluster needs all initial members to bootstrap, so the pods must start in parallel.
  podManagementPolicy: Parallel
  {{- if eq .Values.storage.whenScaled "Delete" }}
  persistentVolumeClaimRetentionPolicy: { whenScaled: Delete }
  {{- end }}
  selector:
    matchLabels: {{ include "dt.selector" . }}
  template:
    metadata:
      labels: {{ merge (include "dt.selector" . | fromJson) .Values.podLabels .Values.commonLabels | toJson }}
      annotations:
        # A changed configuration restarts the pods, one at a time.
        checksum/config: {{ include (print .Template.BasePath "/configmap.yaml") . | sha256sum }}
        {{- range $name, $value := .Values.podAnnotations }}
        {{ $name }}: {{ quote $value }}
        {{- end }}
    spec:
      {{- include "dt.pod" . | nindent 6 }}
      terminationGracePeriodSeconds: {{ if .Values.maintenance }}1{{ else }}60{{ end }}
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: {{ .Values.zones.label }}
          whenUnsatisfiable: {{ .Values.zones.required | ternary "DoNotSchedule" "ScheduleAnyway" }}
          labelSelector:
            matchLabels: {{ include "dt.selector" . }}
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: {{ include "dt.selector" . }}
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
            - name: DT_CLUSTER_SEED
              value: {{ include "dt.name" . }}-all{{ regexFind "[.].*" (include "dt.domain" .) }}:7001
            {{- if .Values.insecure }}
            - { name: DT_INSECURE, value: "1" }
            {{- end }}
            # These variables configure the dt command, for preStop and `kubectl exec`.
            - { name: DT_ENDPOINTS, value: "$(POD_NAME).{{ include "dt.domain" . }}:7001" }
            {{- with include "dt.login" . | trim }}{{ nindent 12 . }}{{ end }}
            {{- with .Values.env }}{{ toYaml . | nindent 12 }}{{ end }}
          ports:
            {{- range $name, $port := include "dt.ports" . | fromJson }}
            - { name: {{ $name }}, containerPort: {{ int $port }} }
            {{- end }}
          {{- if .Values.maintenance }}
          command: [sleep, infinity]
          workingDir: /var/lib/dt
          {{- else }}
          # Passes while a long log is read, but not while a new pod waits for its id.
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
                  - dt cluster drain --no-require-quorum --yes --timeout 20000 --endpoints "$DT_ENDPOINTS" || true
          {{- end }}
          resources: {{ toJson .Values.resources }}
          securityContext: {{- toYaml .Values.securityContext | nindent 12 }}
          volumeMounts:
            - { name: data, mountPath: /var/lib/dt }
            - { name: config, mountPath: /etc/dt }
            - { name: tmp, mountPath: /tmp }
            {{- with include "dt.secretMounts" . | trim }}{{ nindent 12 . }}{{ end }}
      volumes:
        - name: config
          configMap: { name: {{ include "dt.name" . }} }
        - name: tmp
          emptyDir: {}
        {{- with include "dt.secretVolumes" . | trim }}{{ nindent 8 . }}{{ end }}
  volumeClaimTemplates:
    - metadata: { name: data }
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.storage.className }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests: { storage: {{ .Values.storage.size }} }
