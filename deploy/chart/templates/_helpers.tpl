{{- define "dt.labels" -}}
{ app.kubernetes.io/name: dt, app.kubernetes.io/instance: {{ quote .Release.Name }} }
{{- end }}

{{/* The domain of the pods. It resolves from every namespace. */}}
{{- define "dt.domain" -}}
{{ .Release.Name }}.{{ .Release.Namespace }}.svc
{{- end }}

{{/* The server's configuration, before the value `config` is applied. */}}
{{- define "dt.config" -}}
{{- $domain := include "dt.domain" . }}
cluster:
  id: {{ quote .Release.Name }}
  members:
    {{- range until (int .Values.initialMembers) }}
    - { id: {{ add1 . }}, host: {{ $.Release.Name }}-{{ . }}.{{ $domain }}, port: 7001 }
    {{- end }}
node: { id: auto }
advertise: { host: "${POD_NAME}.{{ $domain }}", port: 7001 }
listen: { host: 0.0.0.0, port: 7001 }
dataDir: /var/lib/dt/data
http:
  listen: { host: 0.0.0.0, port: 9101 }
  api: {{ or .Values.http.api .Values.http.console }}
  console: {{ .Values.http.console }}
  allowedHosts:
    - {{ .Release.Name }}-client
    {{- range list "" ".svc" ".svc.cluster.local" }}
    - {{ $.Release.Name }}-client.{{ $.Release.Namespace }}{{ . }}
    {{- end }}
    {{- range .Values.http.allowedHosts }}
    - {{ quote . }}
    {{- end }}
reload: { everySeconds: 10 }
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
