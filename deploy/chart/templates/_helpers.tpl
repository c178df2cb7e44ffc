{{/* `helm upgrade --reuse-values` from 0.3.0 does not apply the defaults of the values that were added since. */}}
{{- define "dt.defaults" -}}
{{- if not (and .Values.service .Values.etcd .Values.kafka .Values.serviceAccount .Values.serviceMonitor .Values.backup) }}
{{- /* Unlike merge, this keeps a value that is false. */}}
{{- range $name, $value := mergeOverwrite (include "dt.addedValues" . | fromYaml) .Values }}
{{- $_ := set $.Values $name $value }}
{{- end }}
{{- end }}
{{- end }}

{{- define "dt.addedValues" -}}
commonLabels: {}
podLabels: {}
service: { type: ClusterIP, annotations: {} }
etcd: { port: 2379 }
kafka: { port: 9092 }
serviceAccount: { create: false, annotations: {} }
serviceMonitor: { labels: {}, interval: 30s }
backup: { schedule: "0 3 * * *", messages: all, keepDays: 14, resources: { requests: { cpu: 100m, memory: 256Mi } } }
storage: { whenScaled: Retain }
podSecurityContext: { runAsNonRoot: true, runAsUser: 1000, fsGroup: 1000, fsGroupChangePolicy: OnRootMismatch, seccompProfile: { type: RuntimeDefault } }
securityContext: { allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: { drop: [ALL] } }
{{- end }}

{{- define "dt.name" -}}
{{ .Values.fullnameOverride | default .Release.Name }}
{{- end }}

{{/* The labels that select the nodes' pods, as JSON. */}}
{{- define "dt.selector" -}}
{{- $own := dict "app.kubernetes.io/name" (.Values.nameOverride | default "dt") "app.kubernetes.io/instance" .Release.Name }}
{{- .Values.selectorLabels | default $own | toJson }}
{{- end }}

{{- define "dt.labels" -}}
{{ merge (include "dt.selector" . | fromJson) .Values.commonLabels | toJson }}
{{- end }}

{{/* The domain of the pods. By default, it resolves from every namespace. */}}
{{- define "dt.domain" -}}
{{ .Values.domain | default (printf "%s.%s.svc" (include "dt.name" .) .Release.Namespace) }}
{{- end }}

{{/* The number of each port by its name, as JSON. */}}
{{- define "dt.ports" -}}
{{- $ports := dict "dt" 7001 "http" 9101 }}
{{- range $name := list "etcd" "kafka" }}
{{- $value := index $.Values $name }}
{{- if $value.enabled }}
{{- $_ := set $ports $name $value.port }}
{{- end }}
{{- end }}
{{- toJson $ports }}
{{- end }}

{{/* Each Service has its own name for the HTTP port, so that a ServiceMonitor scrapes a pod once. */}}
{{- define "dt.servicePorts" -}}
{{- range $name, $port := include "dt.ports" .root | fromJson }}
    - { name: {{ eq $name "http" | ternary $.http $name }}, port: {{ int $port }} }
{{- end }}
{{- end }}

{{/* The fields that the pods of the nodes and of backups share. */}}
{{- define "dt.pod" -}}
automountServiceAccountToken: false
enableServiceLinks: false
{{- with .Values.serviceAccount.name | default (ternary (include "dt.name" .) "" .Values.serviceAccount.create) }}
serviceAccountName: {{ quote . }}
{{- end }}
{{- with .Values.priorityClassName }}
priorityClassName: {{ quote . }}
{{- end }}
imagePullSecrets: {{ toJson .Values.imagePullSecrets }}
nodeSelector: {{ toJson .Values.nodeSelector }}
tolerations: {{ toJson .Values.tolerations }}
securityContext: {{- toYaml .Values.podSecurityContext | nindent 2 }}
{{- end }}

{{/* The variables with which the dt command logs in as a node. */}}
{{- define "dt.login" -}}
{{- if .Values.tls.secretName }}
- { name: DT_TLS_CA, value: /etc/dt-tls/ca.crt }
{{- end }}
{{- if .Values.auth.secretName }}
- { name: DT_USER, value: node }
- { name: DT_PASSWORD_FILE, value: /etc/dt-auth/node.password }
{{- end }}
{{- end }}

{{- define "dt.secretMounts" -}}
{{- range $name := list "tls" "auth" }}
{{- if (index $.Values $name).secretName }}
- { name: {{ $name }}, mountPath: /etc/dt-{{ $name }}, readOnly: true }
{{- end }}
{{- end }}
{{- end }}

{{- define "dt.secretVolumes" -}}
{{- range $name := list "tls" "auth" }}
{{- with (index $.Values $name).secretName }}
- { name: {{ $name }}, secret: { secretName: {{ quote . }} } }
{{- end }}
{{- end }}
{{- end }}

{{/* The server's configuration, before the value `config` is applied. */}}
{{- define "dt.config" -}}
{{- $domain := include "dt.domain" . }}
{{- $name := include "dt.name" . }}
cluster:
  id: {{ quote .Release.Name }}
  members:
    {{- range until (int .Values.initialMembers) }}
    - { id: {{ add1 . }}, host: {{ $name }}-{{ . }}.{{ $domain }}, port: 7001 }
    {{- end }}
node: { id: auto, rejoin: true }
advertise: { host: "${POD_NAME}.{{ $domain }}", port: 7001 }
listen: { host: "::", port: 7001 }
dataDir: /var/lib/dt/data
http:
  listen: { host: "::", port: 9101 }
  api: {{ or .Values.http.api .Values.http.console }}
  console: {{ .Values.http.console }}
  allowedHosts:
    {{- range $service := list "client" "all" }}
    - {{ $name }}-{{ $service }}
    {{- range list "" ".svc" ".svc.cluster.local" }}
    - {{ $name }}-{{ $service }}.{{ $.Release.Namespace }}{{ . }}
    {{- end }}
    {{- end }}
    {{- range .Values.http.allowedHosts }}
    - {{ quote . }}
    {{- end }}
{{- range $protocol := list "etcd" "kafka" }}
{{- $value := index $.Values $protocol }}
{{- if $value.enabled }}
{{ $protocol }}:
  listen: { host: "::", port: {{ $value.port }} }
{{- end }}
{{- end }}
{{- if .Values.tls.secretName }}
tls:
  certFile: /etc/dt-tls/tls.crt
  keyFile: /etc/dt-tls/tls.key
  caFile: /etc/dt-tls/ca.crt
{{- end }}
{{- if .Values.auth.secretName }}
auth:
  usersFile: /etc/dt-auth/users
  {{- if .Values.auth.tokens }}
  tokensFile: /etc/dt-auth/tokens
  {{- end }}
  self: { user: node, passwordFile: /etc/dt-auth/node.password }
  members: ["scram:node"]
  admins: {{ append .Values.auth.admins "scram:node" | uniq | toJson }}
{{- end }}
{{- end }}
